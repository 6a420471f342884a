import NIOCore
import Shoal

/// A command or a snapshot that only a later release of the program may use.
struct NewerMachine: Error, CustomStringConvertible {
  let needed, own: Int

  var description: String { "the Raft group needs machineVersion \(needed), but this program has \(own)" }
}

/// The state machine and its sessions, after the entries up to `index`.
///
/// A snapshot's state has the sessions, the machine's bytes, `version` and `writerVersion`. Shoal 0.4 writes no versions.
struct AppliedState<Machine: RaftStateMachine>: Sendable {
  private(set) var machine: Machine
  private(set) var index = 0
  /// The highest version of any applied command.
  private(set) var version = 0
  /// The size of the entries since the last attempt at a snapshot, in bytes.
  var growth = 0
  /// What another release has put into the snapshot, and this one passes on.
  var unknown: UnknownFields?
  /// The highest `machineVersion` that has written this state. A program with a higher one drops unknown fields.
  private var writerVersion = Machine.machineVersion
  private var sessions = Sessions<Machine.Output>()
  /// Whether the machine's `hasValueSemantics` has been true whenever it was read.
  var isCopyable: Bool
  private let configuration: RaftConfiguration

  init(_ machine: Machine, _ configuration: RaftConfiguration) {
    (self.machine, self.configuration, isCopyable) = (machine, configuration, machine.hasValueSemantics)
  }

  /// Applies the next entry. For a command, returns its output, which is nil if its session has expired.
  mutating func apply(_ entry: Entry) throws -> (key: CallKey, output: Machine.Output?)? {
    var result: (CallKey, Machine.Output?)?
    if case .command(let bytes) = entry.content {
      let proposal = try Proposal(bytes)
      try require(version: proposal.version)
      let command = try configuration.serializer.decode(Machine.Command.self, from: proposal.command)
      result = (proposal.key, sessions.output(of: proposal, at: index + 1) { machine.apply(command) })
    }
    index += 1
    growth += entry.size
    return result
  }

  private mutating func require(version needed: Int) throws {
    guard needed <= Machine.machineVersion else { throw NewerMachine(needed: needed, own: Machine.machineVersion) }
    version = max(version, needed)
  }

  /// Replaces this state by a snapshot, and returns the snapshot's checksum.
  mutating func restore(_ snapshot: Snapshot) throws -> Checksum? {
    var fields = ByteBuffer(bytes: snapshot.state)
    try sessions.read(from: &fields, with: configuration.serializer)
    let bytes = try fields.block()
    let (needed, writer) = try fields.readableBytes > 0 ? (fields.number(), fields.number()) : (0, 0)
    try require(version: needed)
    do { try machine.restore(bytes) } catch {
      // A release may add a property to a group that has only the founder's snapshot. It starts with its initial value.
      guard snapshot.index == 1, let added = UnknownFields(in: try machine.snapshot(), known: Array("{}".utf8)) else {
        throw error
      }
      try machine.restore(added.added(to: bytes))
    }
    (index, growth, unknown, writerVersion) = (snapshot.index, 0, nil, max(writer, Machine.machineVersion))
    let known = try? machine.snapshot()
    if isCopyable, writer >= Machine.machineVersion, let known { unknown = UnknownFields(in: bytes, known: known) }
    return checksum(known: known ?? bytes, whole: bytes)
  }

  /// Returns the state for a snapshot, and updates `unknown` to match it.
  mutating func encode() throws -> [UInt8] {
    var fields = ByteBuffer()
    try sessions.write(to: &fields, with: configuration.serializer)
    fields.put(try addingUnknown(to: machine.snapshot()))
    fields.put(version, writerVersion)
    return Array(buffer: fields)
  }

  mutating func checksum() -> Checksum? {
    guard let known = try? machine.snapshot(), let whole = try? addingUnknown(to: known) else { return nil }
    return checksum(known: known, whole: whole)
  }

  private func checksum(known: [UInt8], whole: [UInt8]) -> Checksum? {
    func sum(_ bytes: [UInt8]) -> Int? {
      Machine.checksum(ofSnapshot: bytes).map { Int($0 % UInt64(ByteBuffer.numberLimit)) }
    }
    guard let first = sum(known) else { return nil }
    return Checksum(
      index: index, version: Machine.machineVersion, known: first, whole: whole == known ? first : sum(whole) ?? first,
      pairs: try? pairs(checksum: Machine.checksum(ofSnapshot: known)))
  }

  /// Returns the checksum of `DictionaryPairs`, unless the machine's own snapshot or checksum may leave a part out.
  private func pairs(checksum: @autoclosure () -> UInt64?) throws -> Int? {
    guard let machine = machine as? any Encodable, let pairs = try DictionaryPairs.checksum(of: machine),
      try UnknownFields.checksum(ofJSON: JSONMessageSerializer().encode(machine)) == checksum()
    else { return nil }
    return Int(pairs % UInt64(ByteBuffer.numberLimit))
  }

  private mutating func addingUnknown(to known: [UInt8]) throws -> [UInt8] {
    guard let whole = unknown.take()?.added(to: known), whole != known else { return known }
    // A machine may read a field that it does not write, such as one with an old name. That field is dropped.
    var copy = machine
    guard (try? copy.restore(whole)) != nil, UnknownFields(in: try copy.snapshot(), known: known) == nil else {
      return known
    }
    unknown = UnknownFields(in: whole, known: known)
    return whole
  }
}
