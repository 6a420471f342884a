import NIOCore
package import ShoalCore

/// Collects what members have seen. No two clocks are compared: each member says how long ago something happened, and
/// the asker takes that from the middle of the question's round trip.
extension Mesh {
  /// Maximum number of members that are asked.
  private static let observerLimit = 200
  /// Number of members that are asked at once.
  private static let observerWidth = 32

  /// Asks the members what they have seen lately, and returns it as JSON for `shoal incident --file`. That command names
  /// the outage and its likely causes, on any machine. Members that do not answer within a few seconds are listed as
  /// missing.
  ///
  /// ```swift
  /// try await mesh.incidentRecord(ofLast: .seconds(3_600)).write(toFile: "incident.json", atomically: true, encoding: .utf8)
  /// ```
  /// - Parameter span: how far to look back. Values below one second or above one week count as those limits.
  public func incidentRecord(ofLast span: Duration = .seconds(3_600)) async -> String {
    let record = await collectRecord(seconds: min(max(1, span / .seconds(1)), Double(IncidentRecord.longestSpan)))
    return String(decoding: PeerQuestion.encoded(record) ?? [], as: UTF8.self)
  }

  package func collectRecord(seconds: Double) async -> IncidentRecord {
    let (end, settings) = (driver.runtime.now.wallMilliseconds, configuration.settings)
    let answers = await collectObservations(within: seconds)
    return driver.read {
      IncidentRecord(seconds: seconds, until: end, answers: answers, at: $0, configuration: settings)
    }
  }

  /// Asks members what they have seen in the last `seconds`. In a large cluster, the members that this one has
  /// suspected come first, because only they know of their stalls.
  ///
  /// - Returns: each asked member, with nil if it has not answered.
  private func collectObservations(within seconds: Double) async -> [(member: Member, history: ObservationHistory?)] {
    var generator = driver.runtime.generator
    let subjects = Set(await observations(within: seconds)?.observations.compactMap(\.id) ?? [])
    let start = driver.runtime.monotonic
    let all = members.shuffled(using: &generator)
    let first = all.filter { $0.id == id } + all.filter { subjects.contains($0.id) }
    let asked = Array((first + all.filter { $0.id != id && !subjects.contains($0.id) }).prefix(Self.observerLimit))
    let histories = await concurrently(asked.indices, limit: Self.observerWidth) { [self] place in
      let (member, sent) = (asked[place], driver.runtime.monotonic)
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
        within: min(max(0, seconds), 2 * Double(IncidentRecord.longestSpan)), at: driver.runtime.monotonic,
        of: driver.engine)
    }.get()
  }
}
