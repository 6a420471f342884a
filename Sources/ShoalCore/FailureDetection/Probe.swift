/// A probe that is under way: pings by which this member tests whether another one is alive.
///
/// ```
/// 0          1          2                       3                        verdict
/// ├─ ping ───┼─ ping ───┼─ pingRequest × k ─────┼─ ping, and once more ──┤ all nacks are in, or at
///                          ping, TCP ping          to silent helpers       2 + 5 · (1 + ⌊health/2⌋)
/// ```
///
/// The times are in round-trip timeouts. Helpers ping three times, one of their own timeouts apart, and then nack.
/// Without adaptive timeouts, a probe consists of a ping, requests to helpers after `probeTimeout`, and the decision at
/// the end of the period (SWIM §3.1).
struct Probe {
  enum Purpose: UInt8, BitwiseCopyable {
    /// The regular probe that a member makes in each probe period.
    case periodic
    /// A second probe with other helpers, because no helper answered in the first one. It comes before any accusation.
    case secondOpinion
    /// Another probe of a suspected member, before the cluster is told of the suspicion.
    case recheck
    /// The final probe of a suspected member, before it is declared dead.
    case final
    /// A probe that tests whether the target's region answers.
    case watch
    /// A probe in search of further victims of a mass failure.
    case sweep
  }

  let target: NodeID
  /// The target's region, if that is not this member's region.
  let region: UInt32?
  let purpose: Purpose
  /// The sequence number of the first ping. Further pings use the numbers that follow.
  let sequence: UInt32
  let startedAt: Instant
  /// How long each step of the probe waits for an answer. Fixed when the probe starts.
  let timeout: Nanoseconds
  /// The time at which the probe ends as failed, if no answer has come by then.
  private(set) var verdictAt: Instant
  /// The time by which stalls of this process have extended the probe.
  private(set) var excused: Nanoseconds = 0
  /// The number of steps taken after the first ping, such as another ping or a request to helpers.
  var steps = 0
  var lastPingAt: Instant
  var lastAttempt: UInt32 = 0
  /// Whether the probe consists of pings only, without helpers and TCP. Used for a process that is known to be paused.
  var isDirectOnly = false
  /// The helpers that were asked to ping the target.
  private(set) var helpers = HelperList()
  /// The helpers that the previous probe of this target asked in vain. This probe asks others.
  var excluded = HelperList()
  /// The helpers that got no answer from the target either: one bit for each, by its position in `helpers`.
  private(set) var nacks: UInt16 = 0
  var stream = StreamPing.none
  /// The helper in a third region that has reached a far target. The probe goes on, to test the direct way.
  var bypass: NodeID?

  /// The amount by which a failed probe raises Lifeguard's score: one for each missed nack, or one if there was no
  /// helper (§IV.A).
  var healthPenalty: Int { helpers.isEmpty ? 1 : helpers.count - nackCount }

  var nackCount: Int { nacks.nonzeroBitCount }

  /// Whether every helper has reported that it got no answer from the target, so that waiting longer tells nothing new.
  var isUnanimous: Bool { !helpers.isEmpty && nackCount == helpers.count }

  /// Extends the probe because this process did not run for a while, by at most `limit` in all.
  mutating func excuse(_ stall: Nanoseconds, limit: Nanoseconds) {
    let span = min(stall, limit - min(limit, excused))
    excused += span
    verdictAt = verdictAt + span
  }

  /// Lets the probe last until `instant` at least.
  mutating func wait(until instant: Instant) { verdictAt = max(verdictAt, instant) }

  func answers(_ sequence: UInt32) -> Bool { DatagramAttemptNumbering.number(of: sequence) == self.sequence }

  /// Whether a member can become a helper: it is not the target, and was not asked by this probe or the previous one.
  func mayAsk(_ id: NodeID) -> Bool { id != target && !helpers.contains(id) && !excluded.contains(id) }

  mutating func addHelper(_ id: NodeID) { helpers.append(id) }

  func hasNacked(_ helper: Int) -> Bool { nacks & 1 << UInt16(helper) != 0 }

  /// Records that a helper got no answer from the target either (a nack). Returns false when the sender was not asked,
  /// or has nacked before.
  mutating func nacked(by id: NodeID) -> Bool {
    guard let helper = helpers.firstIndex(of: id), !hasNacked(helper) else { return false }
    nacks |= 1 << UInt16(helper)
    return true
  }
}

typealias HelperList = NodeIDList<SixteenNodeIDs>

extension Evidence {
  /// Adds witnesses to the evidence: the helpers of a probe that got no answer from the target either.
  mutating func add(nacksOf probe: Probe) {
    for helper in probe.helpers.indices where probe.hasNacked(helper) { add(witness: probe.helpers[helper]) }
  }
}

/// The result, so far, of the TCP connection by which a probe tests its target.
enum StreamPing: BitwiseCopyable, Equatable {
  case none
  case dialling(StreamID)
  /// The target's kernel has accepted the connection, but its process has not answered the handshake.
  case connected(StreamID)
  /// The target has refused the connection once, and a second one is still to be tried.
  case refusedOnce
  case diallingAgain(StreamID)
  case refusedTwice
  /// The connection gave no evidence: the target was unreachable, this process was out of file descriptors, or another
  /// process answered.
  case inconclusive

  var stream: StreamID? {
    switch self {
    case .dialling(let id), .connected(let id), .diallingAgain(let id): id
    case .none, .refusedOnce, .refusedTwice, .inconclusive: nil
    }
  }

  /// Whether the TCP connection has brought no evidence against the target so far.
  var isSilent: Bool {
    switch self {
    case .none, .dialling, .inconclusive, .refusedOnce, .diallingAgain: true
    case .connected, .refusedTwice: false
    }
  }

  /// Whether the target has refused a first TCP connection, and the result of a second one is still to come.
  var isUndecided: Bool {
    switch self {
    case .refusedOnce, .diallingAgain: true
    case .none, .dialling, .connected, .refusedTwice, .inconclusive: false
    }
  }
}

/// The probes that this member is making: the periodic one, and those for suspicions. They are few, so look-ups walk
/// through them.
struct ProbeTable {
  /// The number of probes that may run at once. Beyond it, no probe starts, and suspicions wait for their turn.
  static let limit = 128

  private(set) var entries: [Probe] = []

  /// The usual number of probes, for which memory is reserved: the probe of this period, and a late one.
  private static let usualCount = 2

  init() { entries.reserveCapacity(Self.usualCount) }

  var isFull: Bool { entries.count >= Self.limit }

  mutating func add(_ probe: Probe) { entries.append(probe) }

  func position(answering sequence: UInt32) -> Int? {
    entries.firstIndex { $0.answers(sequence) }
  }

  func position(on stream: StreamID) -> Int? {
    entries.firstIndex { $0.stream.stream == stream }
  }

  func isProbing(_ target: NodeID) -> Bool { entries.contains { $0.target == target } }

  mutating func remove(at position: Int) -> Probe { entries.remove(at: position) }

  mutating func removeAll(of target: NodeID) { entries.removeAll { $0.target == target } }

  mutating func removeAll() { entries.removeAll(keepingCapacity: true) }

  /// Removes every probe whose time for an answer ends by `instant`.
  mutating func removeAll(dueBy instant: Instant) { entries.removeAll { $0.verdictAt <= instant } }

  mutating func postponeVerdicts(by span: Nanoseconds, limit: Nanoseconds) {
    for position in entries.indices { entries[position].excuse(span, limit: limit) }
  }

  subscript(position: Int) -> Probe {
    get { entries[position] }
    _modify { yield &entries[position] }
  }
}
