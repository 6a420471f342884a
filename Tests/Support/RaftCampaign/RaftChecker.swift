import Shoal
@_spi(Testing) import ShoalRaft

/// A state machine whose state depends on every command and on their order.
struct Chain: RaftStateMachine, Equatable {
  static let name = "chain"

  var count = 0
  var hash = 0
  /// The last 256 commands, for the checker. Not part of snapshots.
  var latest: [Int] = []

  mutating func apply(_ command: Int) -> Int {
    count += 1
    hash = hash &* 1_000_003 &+ command
    latest = latest.suffix(255) + [command]
    return count
  }

  func snapshot() throws -> [UInt8] { try JSONMessageSerializer().encode([count, hash]) }

  mutating func restore(_ snapshot: [UInt8]) throws {
    let numbers = try JSONMessageSerializer().decode([Int].self, from: snapshot)
    self = Chain(count: numbers[0], hash: numbers[1])
  }
}

/// Checks the five safety properties of Raft (figure 3.2 of Ongaro's dissertation) after each step of each replica.
/// Used on the simulator's one thread.
final class RaftChecker: @unchecked Sendable {
  /// A moment at which a fault hurts most.
  enum Moment: Sendable { case elected, firstCommit, committed }

  private struct Place: Hashable {
    let index: Int
    let term: Int
  }

  private(set) var findings: [String] = []
  private(set) var leaders: [Int: NodeID] = [:]
  /// The place of each applied command in the order of all, from 1.
  private(set) var positions: [Int: Int] = [:]
  private(set) var snapshotsInstalled = 0
  private(set) var entriesOverwritten = 0
  private var entries: [Place: (entry: RaftInspection.LogEntry, previousTerm: Int?)] = [:]
  /// For each committed entry: its term, and the term in which it was committed.
  private var committed = [(term: 0, committedIn: 0)]
  private var hashes: [Int: Int] = [:]
  private var replicas: [NodeID: (state: RaftInspection, count: Int)] = [:]
  private var committingTerms: Set<Int> = []

  func require(_ condition: Bool, _ finding: @autoclosure () -> String) {
    if !condition, findings.count < 8 { findings.append(finding()) }
  }

  func check(_ now: RaftInspection, _ chain: Chain, at id: NodeID) -> Moment? {
    let before = replicas.updateValue((now, chain.count), forKey: id)
    let wasLeader = before?.state.isLeader == true && before?.state.term == now.term
    checkLog(now, after: before?.state, isLeading: wasLeader && now.isLeader)
    checkState(now, chain, after: before)
    require(!now.hasDiverged, "checksums: replicas are reported to differ")
    guard now.isLeader else { return nil }
    require(leaders.updateValue(id, forKey: now.term) ?? id == id, "election safety: term \(now.term) has two leaders")
    // By log matching, a log with the last committed entry has all earlier ones.
    if let index = committed.lastIndex(where: { $0.committedIn < now.term }), index >= now.indices.lowerBound - 1 {
      require(
        now.term(at: index) == committed[index].term,
        "leader completeness: the leader of term \(now.term) lacks the committed entry \(index)")
    }
    guard wasLeader else { return .elected }
    guard now.commitIndex > before?.state.commitIndex ?? 0 else { return nil }
    return committingTerms.insert(now.term).inserted ? .firstCommit : .committed
  }

  private func checkLog(_ now: RaftInspection, after before: RaftInspection?, isLeading: Bool) {
    if let before {
      require(
        !isLeading || now.indices.upperBound >= before.indices.upperBound, "leader append-only: the log has shrunk")
      if now.indices.lowerBound > before.indices.upperBound { snapshotsInstalled += 1 }
    }
    for index in now.indices {
      let entry = now[index]
      if let before, before.indices.contains(index) {
        guard before[index] != entry else { continue }
        entriesOverwritten += 1
        require(!isLeading, "leader append-only: the leader of term \(now.term) has changed entry \(index)")
      }
      // Equal entries after equal terms imply equal logs, by induction.
      let seen = (entry, now.term(at: index - 1))
      let known = entries.updateValue(seen, forKey: Place(index: index, term: entry.term)) ?? seen
      require(known == seen, "log matching: two logs with entry \(index) of term \(entry.term) differ")
    }
  }

  private func checkState(_ now: RaftInspection, _ chain: Chain, after before: (state: RaftInspection, count: Int)?) {
    for index in min(before?.state.commitIndex ?? 0, now.commitIndex)...now.commitIndex {
      guard let term = now.term(at: index) else { continue }
      if index == committed.count { committed.append((term, now.term)) }
      require(
        index < committed.count && committed[index].term == term,
        "state machine safety: two entries are committed at index \(index)")
    }
    require(
      hashes.updateValue(chain.hash, forKey: now.appliedIndex) ?? chain.hash == chain.hash,
      "state machine safety: two states differ after entry \(now.appliedIndex)")
    for (age, command) in chain.latest.reversed().prefix(max(0, chain.count - (before?.count ?? 0))).enumerated() {
      let position = chain.count - age
      require(
        positions.updateValue(position, forKey: command) ?? position == position,
        "exactly once: command \(command) was applied twice")
    }
  }
}

/// A replica that the checker sees after each step.
struct WatchedGroup: Component {
  static let name = RaftGroup<Chain>.name
  static let needsStateFile = true

  var group: RaftGroup<Chain>
  let checker: RaftChecker

  mutating func restore(log records: [[UInt8]]) throws { try group.restore(log: records) }
  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) { group.follow(event, in: &context) }
  mutating func wake(in context: inout ComponentContext) { group.wake(in: &context) }

  mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
    group.receive(message, from: sender, in: &context)
  }

  mutating func finishStep(in context: inout ComponentContext) {
    group.finishStep(in: &context)
    if let moment = checker.check(group.inspection, group.machine, at: context.nodeID) { context.emit(moment) }
  }
}
