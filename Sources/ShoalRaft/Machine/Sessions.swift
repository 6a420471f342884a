import NIOCore
import Shoal

/// Identifies one command, so that it is applied at most once however often, and at whichever member, it is proposed.
///
/// `Raft.openSession()` returns the ID of a session's first command. A client may store an ID, or pass it to another
/// process.
public struct RaftCommandID: Sendable, Hashable, Codable {
  private let session: String
  /// A commit index from before the session's first command.
  let since: Int
  private var sequence = 0

  init(session: NodeID, since: Int) { (self.session, self.since) = (session.description, since) }

  /// The ID of the session's next command. Once that is applied, commands with earlier IDs are refused.
  public var next: RaftCommandID {
    var next = self
    next.sequence &+= 1
    return next
  }

  /// Nil if the ID was decoded from invalid values.
  var key: CallKey? {
    guard let id = NodeID(session), [since, sequence].allSatisfy((0..<ByteBuffer.numberLimit).contains) else {
      return nil
    }
    return CallKey(session: id, sequence: sequence)
  }
}

/// A command as it stands in the log.
struct Proposal {
  let key: CallKey
  /// The session no longer waits for commands below this sequence number.
  let floor: Int
  /// A commit index from before the command was first sent. No copy of the command is at or below it.
  let since: Int
  let command: [UInt8]
  /// The `machineVersion` that the command needs.
  var version = 0
  /// The number of the sender's call, for a refusal. It is written only with a version, and is 0 otherwise.
  var call = 0
}

extension Proposal {
  init(_ bytes: [UInt8]) throws {
    var fields = ByteBuffer(bytes: bytes)
    key = try fields.key()
    (floor, since, command) = try (fields.number(), fields.number(), fields.block())
    if fields.readableBytes > 0 { (version, call) = try (fields.number(), fields.number()) }
  }

  var bytes: [UInt8] {
    ByteBuffer.encode {
      $0.put(key)
      $0.put(floor, since)
      $0.put(command)
      if version > 0 { $0.put(version, call) }
    }
  }

  /// The answer that refuses this command; nil if the sender's call is not known.
  func refusal(_ reason: String, for sender: NodeID) -> Message.Answer? {
    call > 0 || key.session == sender ? Message.Answer(call: call > 0 ? call : key.sequence, refusal: reason) : nil
  }
}

/// The replicated table that makes commands exactly-once (§6.3).
///
/// Sessions need no registration. The table remembers up to which index it has forgotten sessions, and refuses a command
/// that is old enough to have been applied there.
struct Sessions<Output: Codable & Sendable>: Sendable {
  private struct Session {
    /// The table's horizon when the session was entered.
    let horizon: Int
    var lastIndex = 0
    var floor = 0
    var outputs: [Int: Output] = [:]
  }

  private var sessions: [NodeID: Session] = [:]
  /// The last index of any session that was dropped.
  private var horizon = 0

  /// Capacity. Beyond it, the least recently used session is dropped. All replicas need the same value.
  private static var limit: Int { 4_096 }

  /// Calls `apply` unless the command was applied before. Returns nil if that can no longer be told.
  mutating func output(of proposal: Proposal, at index: Int, apply: () -> Output) -> Output? {
    let (id, sequence) = (proposal.key.session, proposal.key.sequence)
    guard proposal.since >= sessions[id]?.horizon ?? horizon, sequence >= sessions[id]?.floor ?? 0 else { return nil }
    var session = sessions.removeValue(forKey: id) ?? Session(horizon: horizon)
    if proposal.floor > session.floor {
      session.floor = proposal.floor
      session.outputs = session.outputs.filter { $0.key >= proposal.floor }
    }
    let output = session.outputs[sequence] ?? apply()
    (session.outputs[sequence], session.lastIndex) = (output, index)
    sessions[id] = session
    if sessions.count > Self.limit, let oldest = sessions.min(by: { $0.value.lastIndex < $1.value.lastIndex }) {
      (horizon, sessions[oldest.key]) = (oldest.value.lastIndex, nil)
    }
    return output
  }

  func write(to fields: inout ByteBuffer, with serializer: any MessageSerializer) throws {
    fields.put(horizon, sessions.count)
    for (id, session) in sessions.sorted(by: { $0.key < $1.key }) {
      fields.put(id)
      fields.put(session.horizon, session.lastIndex, session.floor, session.outputs.count)
      for (sequence, output) in session.outputs.sorted(by: { $0.key < $1.key }) {
        fields.put(sequence)
        fields.put(try serializer.encode(output))
      }
    }
  }

  mutating func read(from fields: inout ByteBuffer, with serializer: any MessageSerializer) throws {
    (horizon, sessions) = (try fields.number(), [:])
    for _ in 0..<(try fields.number()) {
      let id = try fields.id()
      var session = try Session(horizon: fields.number(), lastIndex: fields.number(), floor: fields.number())
      for _ in 0..<(try fields.number()) {
        let sequence = try fields.number()
        session.outputs[sequence] = .some(try serializer.decode(Output.self, from: fields.block()))
      }
      sessions[id] = session
    }
  }
}
