public import Shoal
import Synchronization

/// The end of a call of a `RaftGroup`, which the group emits as a component's result.
public struct RaftOutcome<Output: Sendable>: Sendable {
  /// The number that the call has returned.
  public let call: Int
  /// The output of a command, or nil for a read or a change.
  public let result: Result<Output?, RaftError>
}

/// One member's replica of a state machine, kept in step by Raft.
///
/// Add it to `MeshConfiguration.components`, and use it through `Mesh.raft(_:)`. A member with the group that is no
/// voter is a learner: it has the state and takes calls, but does not count for the majority.
///
/// The methods of this type are for the simulator's `World`, and for components that contain a group. Each call returns
/// a number, and ends with a `RaftOutcome`.
///
/// ## Comparing replicas
///
/// Replicas compare checksums of their states at each new term, which begins with an election, and every 10 s while
/// commands arrive. Above 1 MiB of state they do so less often. Only replicas of one `machineVersion` are compared.
///
/// | case | result |
/// |---|---|
/// | A replica has drifted, and was not compared yet. | It answers from its own state. |
/// | A replica differs from the majority. | It stops serving until the leader's snapshot has replaced its state. Health reports that. |
/// | That replica's release cannot read the snapshot. | It goes on answering from its own state. |
/// | No state has a majority. | Nothing is replaced, and health reports that. Restore the state that you trust, as the manual's page on recovery says. |
///
/// ## Voters with empty disks
///
/// Initial voters that start with empty disks cannot tell whether the group is new. So before they start a group, they
/// ask up to 256 other members whether it exists. If one has its log, they join as learners. If no member with a log is
/// reachable, they start a new group.
public struct RaftGroup<Machine: RaftStateMachine>: PluginComponent {
  public static var name: String { "raft." + Machine.name }
  public static var needsStateFile: Bool { true }

  var consensus: Consensus
  var applied: AppliedState<Machine>
  var calls = Calls()
  /// Runs jobs and publishes reports; nil in the simulator.
  var host: RaftHost<Machine>?
  var isJobRunning = false
  /// Whether the log has said that this replica has no checksum.
  var hasWarnedUncompared = false
  /// The state at the latest blank entry, until its checksum is computed.
  var pendingCheck: AppliedState<Machine>?
  /// Why this replica has halted. Skipping a command would let the replicas diverge.
  private(set) var failure: String?
  /// For `RaftElection`: the term in which this replica last asked for an epoch, and when it may ask again.
  var epochRequest: (term: Int, repeatAt: Duration)?

  /// The most entries, and about the most bytes, that are applied before other work on the event loop runs.
  private static var applyLimit: (count: Int, size: Int) { (2_048, 256 << 10) }

  /// Creates a replica.
  ///
  /// - Parameter machine: the state before the first command. Give all initial voters the same. The first leader's
  ///   state is replicated, and other members' is not used.
  public init(_ machine: Machine, configuration: RaftConfiguration) {
    (consensus, applied) = (
      Consensus(configuration, version: Machine.machineVersion), AppliedState(machine, configuration)
    )
  }

  /// Creates a replica with the default settings; see `RaftConfiguration.initialVoters`.
  public init(_ machine: Machine, initialVoters: Set<String>) {
    self.init(machine, configuration: RaftConfiguration(initialVoters: initialVoters))
  }

  /// This replica's state, which may lack the latest commands.
  public var machine: Machine { applied.machine }

  // MARK: Calls

  /// Begins what `Raft.propose(_:id:timeout:)` does.
  public mutating func propose(
    _ command: Machine.Command, id: RaftCommandID? = nil, timeout: Duration, in context: inout ComponentContext
  ) throws(RaftError) -> Int {
    let bytes: [UInt8]
    do {
      bytes = try consensus.configuration.serializer.encode(command)
      // A command that cannot be decoded would halt every replica.
      _ = try consensus.configuration.serializer.decode(Machine.Command.self, from: bytes)
    } catch { throw RaftError(.invalidCommand, "the command cannot be encoded and decoded again: \(error)") }
    let limit = min(1 << 20, context.messageLimit / 2)
    guard bytes.count <= limit else {
      throw RaftError(.invalidCommand, "the command has \(bytes.count) bytes, but may have at most \(limit)")
    }
    guard let key = id == nil ? CallKey(session: context.nodeID, sequence: calls.nextNumber) : id?.key else {
      throw RaftError(.invalidCommand, "the command's ID is invalid; get one from openSession()")
    }
    let version = Machine.machineVersion(for: command)
    guard version >= 0, version <= Machine.machineVersion else {
      throw RaftError(
        .invalidCommand, "the command's machineVersion is \(version), but must be 0 to \(Machine.machineVersion)")
    }
    return try begin(.command(bytes, key, since: id?.since, version: version), timeout: timeout, in: context)
  }

  /// Begins a linearizable read. After its outcome, `machine` has all commands that were committed before this call.
  public mutating func read(timeout: Duration, in context: inout ComponentContext) throws(RaftError) -> Int {
    try begin(.read, timeout: timeout, in: context)
  }

  /// Begins what `Raft.perform(_:timeout:)` does.
  public mutating func perform(
    _ change: RaftChange, timeout: Duration, in context: inout ComponentContext
  ) throws(RaftError) -> Int {
    guard change.kind == .removeVoter || context.member(named: change.name) != nil else {
      throw RaftError(.refused, "no living member is named \"\(change.name)\"; start it first")
    }
    // The call must succeed, because a repeated removal looks the same as a mistyped name.
    if change.kind == .removeVoter, !consensus.log.list.names.contains(change.name) {
      context.warn("removeVoter names no known voter, and may have no effect; check the name \"\(change.name)\"")
    }
    return try begin(.change(change), timeout: timeout, in: context)
  }

  /// Ends a call early. Returns whether it may be applied; nil if it has ended before.
  mutating func cancel(_ call: Int, in context: inout ComponentContext) -> Bool? {
    guard let mayBeApplied = calls.withdraw(call) else { return nil }
    end(call, .failure(RaftError(.cancelled, "the task was cancelled", mayBeApplied: mayBeApplied)), in: &context)
    return mayBeApplied
  }

  private mutating func begin(
    _ request: Calls.Request, timeout: Duration, in context: ComponentContext
  ) throws(RaftError) -> Int {
    if let failure { throw RaftError(.halted, failure) }
    return try calls.add(request, deadline: context.now + min(timeout, .seconds(86_400)))
  }

  // MARK: Component

  public mutating func restore(log records: [[UInt8]]) throws {
    try consensus.configuration.validate(name: Machine.name, version: Machine.machineVersion)
    try consensus.log.restore(records)
    consensus.commit = consensus.log.commit
    if consensus.log.snapshot.index > 0 { consensus.checks.own = try applied.restore(consensus.log.snapshot) }
    if consensus.log.lastIndex == 0 { consensus.founding.state = try? applied.encode() }
  }

  public static func startPlugin(in mesh: Mesh) { _ = RaftPlugin<Machine>.of(mesh, hasGroup: true) }

  public mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
    consensus.follow(event, in: &context)
  }

  public mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
    guard failure == nil, var message = try? Message(message) else { return }
    if case .propose(let proposals) = message.body {
      message.body = .propose(proposals.filter { admits($0, from: sender, in: &context) })
    }
    consensus.receive(message, from: sender, in: &context)
  }

  public mutating func wake(in context: inout ComponentContext) { if isActive { consensus.wake(in: &context) } }

  public mutating func finishStep(in context: inout ComponentContext) {
    defer { host?.report.withLock { $0 = report(in: context) } }
    guard failure == nil else { return }
    for (call, mayBeApplied) in calls.expire(at: context.now) {
      end(call, .failure(RaftError(.timedOut, timeoutReason(in: context), mayBeApplied: mayBeApplied)), in: &context)
    }
    endTransfers(in: &context)
    calls.send(by: &consensus, applied: applied.index, in: &context)
    consensus.finishStep(in: &context)
    for answer in exchange(&consensus.answers, with: []) {
      if let error = calls.take(answer) { end(answer.call, .failure(error), in: &context) }
    }
    restoreIfDue(in: &context)
    if isServing {
      do { try applyCommitted(in: &context) } catch { halt(because: error, in: &context) }
      for call in calls.complete(upTo: applied.index) { end(call, .success(nil), in: &context) }
    }
    guard failure == nil else { return }
    consensus.appliedVersion = applied.version
    encodeIfDue(in: &context)
    let hasWork = isServing && applied.index < consensus.commit || calls.hasSendable && consensus.leader != nil
    let deadlines = [calls.due, isActive ? consensus.nextDeadline : nil, hasWork ? .zero : nil]
    if let due = deadlines.compactMap(\.self).min() { context.wake(after: max(due - context.now, .microseconds(1))) }
  }

  /// Whether this replica looks for the leader. In an election group, members without a vote do so only for a call.
  var isActive: Bool {
    failure == nil && !consensus.name.isEmpty
      && (consensus.isWilling == nil || consensus.mayStand || consensus.leader != nil || !calls.isEmpty)
  }

  /// Whether this replica can decode a forwarded command. Otherwise one member with a newer program would halt all others.
  private func admits(_ bytes: [UInt8], from sender: NodeID, in context: inout ComponentContext) -> Bool {
    guard let proposal = try? Proposal(bytes) else { return false }
    let command = try? consensus.configuration.serializer.decode(Machine.Command.self, from: proposal.command)
    guard command == nil || proposal.version > Machine.machineVersion else { return true }
    let reason = "the Raft leader cannot decode a command; upgrade all members before proposing it"
    context.warn(reason)
    if let answer = proposal.refusal(reason, for: sender) { consensus.send(.answer(answer), to: sender, in: &context) }
    return false
  }

  private mutating func endTransfers(in context: inout ComponentContext) {
    guard let id = consensus.leader?.id else { return }
    for (call, target) in calls.endTransfers(before: consensus.log.term) {
      let error = RaftError(
        .refused, "another member than \(target) was elected meanwhile; try again", mayBeApplied: true)
      end(call, context.member(id)?.name == target ? .success(nil) : .failure(error), in: &context)
    }
  }

  private mutating func applyCommitted(in context: inout ComponentContext) throws {
    let limit = applied.growth + Self.applyLimit.size
    for index in (applied.index + 1..<consensus.commit + 1).prefix(Self.applyLimit.count) {
      guard applied.growth < limit else { return }
      if case .voters(let list) = consensus.log[index].content, let key = list.request, key.session == context.nodeID {
        calls.complete(change: key.sequence, at: index)
      }
      guard let (key, output) = try applied.apply(consensus.log[index]) else {
        if index == consensus.log.lastBlank { requestChecksum(in: &context) }
        continue
      }
      for call in calls.complete(key) {
        let expired =
          "the session has expired, or has already applied a newer command ID; read the state, and open a new session"
        end(
          call, output.map { .success($0) } ?? .failure(RaftError(.sessionExpired, expired, mayBeApplied: true)),
          in: &context)
      }
    }
  }

  mutating func halt(because error: any Error, in context: inout ComponentContext) {
    let reason =
      "this Raft replica has halted, since it cannot decode what follows entry \(applied.index); "
      + "restart it with a version of the program that can: \(error)"
    (failure, consensus.leader, consensus.leadership) = (reason, nil, nil)
    context.warn(reason)
    for (call, mayBeApplied) in calls.removeAll(whereDeadline: { _ in true }) {
      end(call, .failure(RaftError(.halted, reason, mayBeApplied: mayBeApplied)), in: &context)
    }
  }

  private func timeoutReason(in context: ComponentContext) -> String {
    if consensus.isDiskStalled(at: context.now) {
      return "this member cannot write the log of the Raft group \(Machine.name); mesh.stateFailure says why"
    }
    if consensus.checks.hasDiverged { return "this replica of the Raft group \(Machine.name) waits for a repair" }
    guard let leader = consensus.leader.flatMap({ context.member($0.id) }) else {
      return
        "the Raft group \(Machine.name) has no leader that this member reaches; \(consensus.leaderAdvice(in: context))"
    }
    return "\(leader.name), the leader of the Raft group \(Machine.name), has not completed the call in time; "
      + "check that the voters, and any new voter, run the group and keep up"
  }

  private func end(_ call: Int, _ result: Result<Machine.Output?, RaftError>, in context: inout ComponentContext) {
    context.emit(RaftOutcome(call: call, result: result))
  }
}
