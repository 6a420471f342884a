public import Shoal
import Synchronization

extension Mesh {
  /// Returns this member's access to a Raft group. `MeshConfiguration.components` must have a `RaftGroup` of the type.
  public func raft<Machine: RaftStateMachine>(_ machine: Machine.Type) -> Raft<Machine> {
    Raft(mesh: self, plugin: .of(self))
  }
}

/// Proposes commands to a Raft group, and reads its state, at any member that has the group.
///
/// Calls wait through elections, and are repeated safely after a failover. An error says with `mayBeApplied` whether its
/// outcome is unknown.
public struct Raft<Machine: RaftStateMachine>: Sendable {
  private typealias Group = RaftGroup<Machine>

  fileprivate let mesh: Mesh
  /// Nil if another type of state machine has taken the name.
  fileprivate let plugin: RaftPlugin<Machine>?

  /// Applies a command, never twice, and returns its output when a majority of the voters has the command on disk.
  ///
  /// - Parameters:
  ///   - command: at most 1 MiB when encoded, and at most half of `messaging.messageLimit`.
  ///   - id: lets the caller repeat the call after an unknown outcome, also at another member; see `openSession`.
  ///   - timeout: how long to wait. Default 10 s.
  @discardableResult
  public func propose(
    _ command: Machine.Command, id: RaftCommandID? = nil, timeout: Duration = .seconds(10)
  ) async throws(RaftError) -> Machine.Output {
    let output = try await call(isWrite: true) { group, context throws(RaftError) in
      try group.propose(command, id: id, timeout: timeout, in: &context)
    }
    guard let output else { preconditionFailure("a command has succeeded without an output") }
    return output
  }

  /// Reads the state linearizably: `query` sees every command that was applied anywhere before this call.
  ///
  /// It takes a round trip to a majority, and writes nothing. `query` runs on the event loop, and must return quickly.
  public func read<Value: Sendable>(
    timeout: Duration = .seconds(10), _ query: @escaping @Sendable (Machine) -> Value
  ) async throws(RaftError) -> Value {
    try await catchUp(within: timeout)
    return try await readLocal(query)
  }

  /// Reads this member's replica without asking others. It may lack the latest commands, above all after a restart.
  public func readLocal<Value: Sendable>(_ query: @escaping @Sendable (Machine) -> Value) async throws(RaftError)
    -> Value
  {
    try await withGroup { group, _ throws(RaftError) in
      guard !group.consensus.checks.hasDiverged else {
        throw RaftError(.halted, "this replica differs from the majority, and waits for a repair; try again")
      }
      return query(group.machine)
    }
  }

  /// Starts a session for commands that a client may repeat, one after the other. Returns the ID of its first command.
  ///
  /// The group remembers the 4,096 sessions that were used last. Each process that proposes without an ID has one too.
  public func openSession(timeout: Duration = .seconds(10)) async throws(RaftError) -> RaftCommandID {
    try await catchUp(within: timeout)
    return try await withGroup { group, context in
      RaftCommandID(session: NodeID(high: context.next(), low: context.next()), since: group.applied.index)
    }
  }

  /// Changes the voters or the leader, and returns when the change is committed.
  public func perform(_ change: RaftChange, timeout: Duration = .seconds(30)) async throws(RaftError) {
    _ = try await call(isWrite: true) { group, context throws(RaftError) in
      try group.perform(change, timeout: timeout, in: &context)
    }
  }

  /// Returns what this member knows of the group.
  public func status() async throws(RaftError) -> RaftStatus { try await withGroup { $0.status(in: $1) } }

  private func catchUp(within timeout: Duration) async throws(RaftError) {
    _ = try await call(isWrite: false) { group, context throws(RaftError) in
      try group.read(timeout: timeout, in: &context)
    }
  }

  private func call(
    isWrite: Bool, _ begin: @escaping @Sendable (inout Group, inout ComponentContext) throws(RaftError) -> Int
  ) async throws(RaftError) -> Machine.Output? {
    guard !Task.isCancelled else { throw RaftError(.cancelled, "the task was cancelled") }
    let (outcomes, waiter) = AsyncStream.makeStream(of: RaftOutcome<Machine.Output>.self)
    let call = try await withGroup { group, context throws(RaftError) in
      if isWrite, plugin?.isClosed.load(ordering: .acquiring) == true {
        throw RaftError(.stopped, "the member is leaving; call another member")
      }
      let call = try begin(&group, &context)
      plugin?.add(waiter, for: call)
      return call
    }
    for await outcome in outcomes { return try outcome.result.get() }
    guard Task.isCancelled else { throw RaftError(.stopped, "the member has stopped", mayBeApplied: isWrite) }
    let mayBeApplied = try? await withGroup { $0.cancel(call, in: &$1) }
    throw RaftError(.cancelled, "the task was cancelled", mayBeApplied: mayBeApplied ?? isWrite)
  }

  private func withGroup<Value: Sendable>(
    _ body: @escaping @Sendable (inout Group, inout ComponentContext) throws(RaftError) -> Value
  ) async throws(RaftError) -> Value {
    guard plugin != nil else {
      throw RaftError(.invalidConfiguration, "two state machines are named \(Machine.name); give each its own name")
    }
    let result = await mesh.withComponent(Group.self) { group, context -> Result<Value, RaftError> in
      if let failure = group.failure { return .failure(RaftError(.halted, failure)) }
      do throws(RaftError) { return .success(try body(&group, &context)) } catch { return .failure(error) }
    }
    if let result { return try result.get() }
    guard mesh.phase != .stopped else { throw RaftError(.stopped, "the member has stopped") }
    throw RaftError(
      .invalidConfiguration,
      "this member has no Raft group \(Machine.name); add a RaftGroup to configuration.components")
  }
}
