import Shoal
import ShoalCore
@_spi(Testing) import ShoalRaft
import ShoalSimulator

/// One seeded run of a Raft group in the simulator: calls at all members under faults, and then a healed cluster.
///
/// Some faults come at random times. Others hit a leader just after its election or a commit, where Raft's rules matter.
package final class RaftScenario {
  private enum Call {
    /// `after` is the number of commands that were applied when the call began.
    case command(Int, after: Int)
    case read(after: Int)
    case change
  }

  private struct Generator: RandomNumberGenerator {
    var source: PRNG
    mutating func next() -> UInt64 { source.next() }
  }

  /// How often each kind of fault and outcome has occurred.
  package private(set) var counts: [String: Int] = [:]
  private let world: World
  private let checker = RaftChecker()
  private let names: [String]
  private var random: Generator
  private var calls: [String: [Int: Call]] = [:]
  private var notApplied: [Int] = []
  private var lastCommand = 0
  private var isFaulty = true
  /// The chance, in percent, that a fault hits a new leader.
  private let malice: Int
  /// A run either changes its voters or loses one disk. With both, a majority could be lost for good.
  private let changesVoters: Bool

  package init(seed: UInt64) {
    var random = Generator(source: PRNG(seed: seed))
    var settings = Bool.random(using: &random) ? ShoalCore.CoreConfiguration.lan : .local
    settings.detection.returnProof = .seconds(Int.random(in: 0...2, using: &random))
    world = World(seed: seed, configuration: settings, checks: .off)
    names = (0..<Int.random(in: 3...6, using: &random)).map { "node-\($0)" }
    malice = [0, 40, 80].randomElement(using: &random) ?? 0
    changesVoters = Bool.random(using: &random)
    let voters = names.prefix(Int.random(in: (changesVoters ? 1 : 3)...names.count, using: &random))
    var raft = RaftConfiguration(initialVoters: Set(voters))
    raft.electionTimeout = .milliseconds([300, 1_000].randomElement(using: &random) ?? 0)
    raft.batchSize = [1, 1, 200, 65_536].randomElement(using: &random) ?? 1
    raft.snapshotThreshold = [300, 2_000].randomElement(using: &random) ?? 1
    self.random = random
    world.components = [WatchedGroup(group: RaftGroup(Chain(), configuration: raft), checker: checker)]
  }

  /// Returns the broken properties.
  package func run() -> [String] {
    world.onResult = { [unowned self] _, name, result in
      if let outcome = result as? RaftOutcome<Int> { judge(outcome, at: name) }
      if let moment = result as? RaftChecker.Moment, isFaulty { ambush(name, at: moment) }
    }
    world.start(names.count, seeds: names.count)
    while world.now < .seconds(30), checker.findings.isEmpty {
      world.run(for: span(upTo: 100))
      for _ in 0..<(chance(10) ? 5 : 1) { call(at: pick()) }
      if chance(4) { randomFault() }
    }
    isFaulty = false
    if checker.findings.isEmpty { recover() }
    for command in notApplied {
      checker.require(checker.positions[command] == nil, "outcomes: command \(command) has failed, but was applied")
    }
    counts["terms"] = checker.leaders.count
    counts["snapshots installed"] = checker.snapshotsInstalled
    counts["entries overwritten"] = checker.entriesOverwritten
    return checker.findings
  }

  /// Ends all faults. A command must then succeed at every member.
  private func recover() {
    world.run(for: .seconds(4))
    world.healEverything()
    world.run(until: { $0.isOneView && $0.admittedCount == names.count }, limit: .seconds(120))
    let commands = names.map { propose(at: $0, timeout: .seconds(30)) }
    world.run(until: { _ in calls.values.allSatisfy(\.isEmpty) }, limit: .seconds(29))
    checker.require(
      commands.allSatisfy { checker.positions[$0] != nil } && calls.values.allSatisfy(\.isEmpty),
      "liveness: the healed group does not answer: "
        + "\(names.map { world.withComponent(WatchedGroup.self, at: $0) { $0.group.status(in: $1) } })")
  }

  // MARK: Calls

  private func call(at name: String) {
    let timeout = span(upTo: 4_000)
    if changesVoters, chance(3) {
      let change = chance(55) ? RaftChange.addVoter(pick()) : .removeVoter(pick())
      begin(.change, at: name) { try $0.perform(change, timeout: timeout, in: &$1) }
    } else if chance(1) {
      let change = RaftChange.transferLeadership(to: pick())
      begin(.change, at: name) { try $0.perform(change, timeout: timeout, in: &$1) }
    } else if chance(40) {
      begin(.read(after: checker.positions.count), at: name) { try $0.read(timeout: timeout, in: &$1) }
    } else {
      _ = propose(at: name, timeout: timeout)
    }
  }

  private func propose(at name: String, timeout: Duration) -> Int {
    lastCommand += 1
    begin(.command(lastCommand, after: checker.positions.count), at: name) {
      try $0.propose(lastCommand, timeout: timeout, in: &$1)
    }
    return lastCommand
  }

  private func begin(
    _ call: Call, at name: String, _ body: (inout RaftGroup<Chain>, inout ComponentContext) throws -> Int
  ) {
    world.withComponent(WatchedGroup.self, at: name) { watched, context in
      if let number = try? body(&watched.group, &context) { calls[name, default: [:]][number] = call }
    }
  }

  private func judge(_ outcome: RaftOutcome<Int>, at name: String) {
    guard let call = calls[name]?.removeValue(forKey: outcome.call) else { return }
    switch (call, outcome.result) {
    case (.command(let command, let after), .success(let position)):
      note("applied")
      checker.require(
        position == checker.positions[command] && position ?? 0 > after,
        "outcomes: command \(command) has a wrong output")
    case (.command(let command, _), .failure(let error)):
      note(error.mayBeApplied ? "unknown" : "not applied")
      if !error.mayBeApplied { notApplied.append(command) }
    case (.read(let after), .success):
      note("reads")
      let count = world.withComponent(WatchedGroup.self, at: name) { watched, _ in watched.group.machine.count }
      checker.require(count ?? after >= after, "linearizability: a read at \(name) is stale")
    case (.change, .success): note("changes")
    case (.read, .failure), (.change, .failure): break
    }
  }

  // MARK: Faults

  private func ambush(_ leader: String, at moment: RaftChecker.Moment) {
    guard chance(malice), moment != .committed || chance(3) else { return }
    if chance(10) { return names.forEach { crash($0) } }
    // The leader's next messages get lost, while its own disk still takes the entries.
    fault(.split([[leader] + (chance(25) ? [pick()] : [])]), upTo: 1_500)
    if chance(70) { world.after(span(upTo: 30)) { [unowned self] _ in crash(leader) } }
  }

  private func randomFault() {
    let (one, other) = (Nodes.named([pick()]), Nodes.named([pick()]))
    switch Int.random(in: 0..<10, using: &random) {
    case 0, 1: crash(pick())
    case 2: for name in names where chance(70) { crash(name) }
    case 3, 4: fault(.split([names.filter { _ in chance(50) }]))
    case 5: fault(.cut(chance(50) ? .from(one) : .between(one, and: other)))
    case 6: fault(chance(50) ? .pause(one) : .freeze(one))
    case 7: fault(chance(50) ? .loss(.all, percent: 20) : .resetStreams(.touching(one)))
    case 8: fault(chance(50) ? .slow(one, by: span(upTo: 200)) : .clockRate(one, perMillion: 50_000))
    default:
      guard !changesVoters, counts["lost disks"] == nil else { return }
      let name = pick()
      crash(name)
      world.wipe(name)
      note("lost disks")
    }
  }

  private func fault(_ fault: Fault, upTo milliseconds: Int = 3_500) {
    if case .split = fault { note("partitions") }
    guard let id = world.begin(fault) else { return }
    world.after(span(upTo: milliseconds)) { $0.end(id) }
  }

  private func crash(_ name: String) {
    let isWriting = world.withComponent(WatchedGroup.self, at: name) { $1.stateVersion > $1.writtenVersion }
    guard world.crash(name, chance(70) ? .process : .power) else { return }
    note(isWriting == true ? "crashes with unsynced writes" : "other crashes")
    calls[name] = nil
    world.after(span(upTo: 1_500) + .milliseconds(1)) { $0.restart(name) }
  }

  private func note(_ what: String) { counts[what, default: 0] += 1 }
  private func pick() -> String { names[Int.random(in: names.indices, using: &random)] }
  private func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }
  private func span(upTo milliseconds: Int) -> Duration {
    .milliseconds(Int.random(in: 0...milliseconds, using: &random))
  }
}
