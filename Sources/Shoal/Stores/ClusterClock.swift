import Logging
import NIOCore
import ShoalCore
import Synchronization

/// A wall clock that one machine's wrong clock cannot move. It compares this process's clock with those of three members.
///
/// The middle of an even number of clocks is a range. The own clock counts as right if it is in that range, or near it.
final class ClusterClock: Sendable {
  /// Deviation up to which two clocks agree.
  private static let tolerance = Duration.seconds(2)
  /// Age of a comparison after which the members are asked again.
  private static let interval = Duration.seconds(60)
  /// Longest wait for a member's answer.
  private static let patience = Duration.seconds(1)

  /// Offsets are wall-clock time minus monotonic time, so they change only when a clock is set.
  private struct Comparison {
    /// The monotonic time at which the members are asked again.
    let due: Duration
    let ownOffset: Duration
    /// The middle offsets; nil if no member has answered.
    let middle: ClosedRange<Duration>?

    var isAgreed: Bool { middle.map { agree(ownOffset, $0.lowerBound) && agree(ownOffset, $0.upperBound) } ?? false }
  }

  private struct State {
    /// Nil while there is no member to ask.
    var latest: Comparison?
    var running: Task<Void, Never>?
  }

  private let reporter: Reporter
  private let gate: MessageGate
  private let state = Mutex(State())

  init(reporter: Reporter, gate: MessageGate) { (self.reporter, self.gate) = (reporter, gate) }

  /// The time since 1970, and a time that has certainly passed. That one is zero if no member has answered.
  var reading: (now: Duration, passed: Duration) {
    let (time, own) = ownReading
    guard let latest = state.withLock(\.latest) else { return (time + own, time + own) }
    guard let middle = latest.middle else { return (time + own, .zero) }
    func corrected(to offset: Duration) -> Duration { time + (Self.agree(own, offset) ? own : offset) }
    return (corrected(to: min(max(own, middle.lowerBound), middle.upperBound)), corrected(to: middle.lowerBound))
  }

  /// Asks members for their clocks, unless that was done lately and this machine's clock was not set since. While the
  /// clocks agree, only the first call waits for the answers.
  ///
  /// - Parameter others: returns the other living members.
  func compare(with others: () -> [Member]) async {
    let (time, own) = ownReading
    let latest = state.withLock(\.latest).flatMap { Self.agree(own, $0.ownOffset) ? $0 : nil }
    if let latest, time < latest.due { return }
    // Releases before 0.6 do not know the request.
    var members = others().filter { !$0.record.predatesRoles }
    guard !members.isEmpty else { return state.withLock { $0.latest = nil } }
    if latest?.isAgreed == false {
      var generator = reporter.runtime.generator
      members.shuffle(using: &generator)
    }
    let responsive = members.filter(\.isResponsive)
    let asked = (responsive.isEmpty ? members : responsive).prefix(3).map(\.id)
    let running = state.withLock { state in
      let task = state.running ?? reporter.runtime.detachedTask { await self.ask(asked) }
      state.running = task
      return task
    }
    if latest?.isAgreed != true { await running.value }
  }

  private var ownReading: (time: Duration, offset: Duration) {
    let now = reporter.runtime.now
    let time = Duration.nanoseconds(Int64(clamping: now.monotonic.nanoseconds))
    return (time, .milliseconds(Int64(clamping: now.wallMilliseconds)) - time)
  }

  private static func agree(_ offset: Duration, _ other: Duration) -> Bool {
    offset <= other + tolerance && other <= offset + tolerance
  }

  private func ask(_ members: [NodeID]) async {
    let answers = await concurrently(members.indices) { await self.offset(of: members[$0]) }.compactMap(\.self)
    let (time, own) = ownReading
    let all = (answers + [own]).sorted()
    let middle = answers.isEmpty ? nil : all[(all.count - 1) / 2]...all[all.count / 2]
    let comparison = Comparison(
      due: time + (middle == nil ? Self.patience * 5 : Self.interval), ownOffset: own, middle: middle)
    state.withLock { ($0.latest, $0.running) = (comparison, nil) }
    guard let middle, !comparison.isAgreed else { return }
    let other = Self.agree(own, middle.lowerBound) ? middle.upperBound : middle.lowerBound
    reporter.eventLoop.execute { [reporter] in
      reporter.complain(
        "this machine's clock differs from those of other members; synchronise the clocks",
        ["ahead": "\(Int64(((own - other) / .seconds(1)).rounded())) s"])
    }
  }

  private func offset(of member: NodeID) async -> Duration? {
    let request = MessageGate.Draft(kind: .request, peer: member, lane: .replies, name: Message.clockName, payload: [])
    guard let answer = try? await gate.ask(request, timeout: Self.patience),
      let milliseconds = Int64(String(decoding: answer, as: UTF8.self)), (0..<1 << 53).contains(milliseconds)
    else { return nil }
    return .milliseconds(milliseconds) - ownReading.time
  }
}

extension ByteStore {
  /// The time since 1970 by the clocks of most members, and a time that has certainly passed. Call `compareClocks` first.
  package var clusterTime: (now: Duration, passed: Duration) { driver.clusterClock.reading }

  package func compareClocks() async { await driver.clusterClock.compare { driver.otherMembers } }
}
