import NIOCore
import Shoal

/// The state machine and its sessions, after the entries up to `index`.
struct AppliedState<Machine: RaftStateMachine>: Sendable {
  private(set) var machine: Machine
  private(set) var index = 0
  private var sessions = Sessions<Machine.Output>()
  /// The size of the entries since the last attempt at a snapshot, in bytes.
  private var growth = 0
  private let configuration: RaftConfiguration

  init(_ machine: Machine, _ configuration: RaftConfiguration) {
    (self.machine, self.configuration) = (machine, configuration)
  }

  /// Applies the next entry. For a command, returns its output, which is nil if its session has expired.
  mutating func apply(_ entry: Entry) throws -> (key: CallKey, output: Machine.Output?)? {
    var result: (CallKey, Machine.Output?)?
    if case .command(let bytes) = entry.content {
      let proposal = try Proposal(bytes)
      let command = try configuration.serializer.decode(Machine.Command.self, from: proposal.command)
      result = (proposal.key, sessions.output(of: proposal, at: index + 1) { machine.apply(command) })
    }
    index += 1
    growth += entry.size
    return result
  }

  mutating func restore(_ snapshot: Snapshot) throws {
    var fields = ByteBuffer(bytes: snapshot.state)
    try sessions.read(from: &fields, with: configuration.serializer)
    try machine.restore(fields.block())
    (index, growth) = (snapshot.index, 0)
  }

  /// Returns a snapshot once the log is larger than the last one, so that snapshots cost a fixed share of all writes
  /// (§5.1.2).
  mutating func snapshotIfDue(of log: RaftLog) throws -> Snapshot? {
    guard growth >= max(configuration.snapshotThreshold, log.snapshot.state.count), let term = log.term(at: index)
    else {
      return nil
    }
    growth = 0
    var fields = ByteBuffer()
    try sessions.write(to: &fields, with: configuration.serializer)
    fields.put(try machine.snapshot())
    return Snapshot(index: index, term: term, list: log.list(at: index), state: Array(buffer: fields))
  }
}
