import NIOCore
package import ShoalCore

/// Collects what members have seen. No two clocks are compared: each member says how long ago something happened, and
/// the asker takes that from the middle of the question's round trip.
extension Mesh {
  /// Longest time that members are asked about, in seconds: one week.
  package static let longestObservation = 604_800
  /// Maximum number of members that are asked.
  private static let observerLimit = 200
  /// Number of members that are asked at once.
  private static let observerWidth = 32

  /// Asks members what they have seen in the last `seconds`. In a large cluster, the members that this one has
  /// suspected come first, because only they know of their stalls.
  ///
  /// - Returns: each asked member, with nil if it has not answered.
  package func collectObservations(within seconds: Double) async -> [(member: Member, history: ObservationHistory?)] {
    var generator = driver.runtime.generator
    let subjects = Set(await observations(within: seconds)?.observations.compactMap(\.id) ?? [])
    let start = driver.runtime.monotonic
    let all = members.shuffled(using: &generator)
    let first = all.filter { $0.id == id } + all.filter { subjects.contains($0.id) }
    let asked = Array((first + all.filter { $0.id != id && !subjects.contains($0.id) }).prefix(Self.observerLimit))
    let histories = await concurrently(asked.indices, limit: Self.observerWidth) { [self] place in
      let (member, sent) = (asked[place], driver.runtime.monotonic)
      guard member.recordsObservations else { return ObservationHistory?.none }
      // A later question asks for a longer time, so that all answers begin at one moment.
      let span = seconds + Double(sent.since(start)) / 1e9
      var history: ObservationHistory? =
        member.id == id ? await observations(within: span) : await ask(.observations(seconds: span), of: member)
      let halfTrip = Double(driver.runtime.monotonic.since(sent)) / 2e9
      history?.shift(by: halfTrip, within: span + 2 * halfTrip)
      history?.uncertainty = halfTrip
      history?.name = member.name
      return history
    }
    return Array(zip(asked, histories))
  }

  /// This member's own observations of the last `seconds`; nil once its event loop has stopped.
  func observations(within seconds: Double) async -> ObservationHistory? {
    try? await driver.eventLoop.submit { [driver] in
      driver.observations.history(
        within: min(max(0, seconds), 2 * Double(Self.longestObservation)), at: driver.runtime.monotonic,
        of: driver.engine)
    }.get()
  }
}

extension Member {
  /// Whether the member runs Shoal 0.5 or later, which keeps its observations.
  package var recordsObservations: Bool { measuresOnRequest && release?.hasPrefix("0.4.") == false }
}
