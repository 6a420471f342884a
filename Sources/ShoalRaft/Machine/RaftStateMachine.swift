import Shoal

/// The state that a Raft group replicates. Every replica applies the same commands in the same order.
///
/// Use a value type. `apply` runs on the member's event loop, so it must return quickly and never block.
///
/// A snapshot can have JSON fields that the running release does not know. An older release passes them on in its own
/// snapshots. A release with a higher `machineVersion` drops them.
public protocol RaftStateMachine: Sendable {
  /// A change of the state.
  associatedtype Command: Codable & Sendable
  /// The result of a command. Recent results are part of snapshots, so that a repeated command gets its first result.
  associatedtype Output: Codable & Sendable

  /// Names the group and its file: 1 to 48 ASCII letters, digits, `-`, `_` or `.`. It must never change.
  static var name: String { get }

  /// Applies a committed command. Must be deterministic: no clock, no random numbers, no input or output, and no
  /// dependence on the order of a `Set` or `Dictionary`. After a restart, it is called again for recent commands.
  mutating func apply(_ command: Command) -> Output

  /// Encodes the whole state. A `Codable` type gets an implementation with JSON.
  func snapshot() throws -> [UInt8]

  /// Replaces the whole state by a snapshot. A `Codable` type gets an implementation with JSON.
  mutating func restore(_ snapshot: [UInt8]) throws

  /// The version of this program's state machine. Default 0. Raise it in a release that adds a command or a field.
  static var machineVersion: Int { get }

  /// The lowest `machineVersion` that applies a command correctly. Default 0.
  ///
  /// The leader refuses the command until all voters, and all running learners, have that version. Once the command is
  /// committed, a program with a lower version cannot run a replica.
  static func machineVersion(for command: Command) -> Int

  /// Whether a copy of the machine shares no mutable state with the original. Then snapshots are made from a copy, off
  /// the event loop. Read from the initial state, and from each copy until it is false once. Default: true for a
  /// `Codable` value in which reflection finds no class instance.
  ///
  /// | machine | snapshots are made | replicas are compared |
  /// |---|---|---|
  /// | a `Codable` struct or enum without class instances | from a copy, off the event loop | at any size |
  /// | any other, including a struct from the moment that it holds a class instance | on the event loop, which is blocked meanwhile | up to 256 KiB of state |
  ///
  /// If a copy of your machine shares no mutable state with the original, return true. The first row then applies to
  /// it.
  var hasValueSemantics: Bool { get }

  /// Returns a checksum of a snapshot that is equal for equal states; nil if replicas are not to be compared.
  ///
  /// Default: for JSON, a checksum that ignores the order of fields and of elements; otherwise nil. With the default,
  /// replicas of a `Codable` machine also compare which key of a dictionary has which value.
  ///
  /// The default ignores the order within arrays, because Swift encodes a `Set` in a different order in each process.
  /// Implement this method if your snapshot is not JSON, or if the order of an array must be compared.
  static func checksum(ofSnapshot snapshot: [UInt8]) -> UInt64?
}

extension RaftStateMachine {
  public static var machineVersion: Int { 0 }
  public static func machineVersion(for command: Command) -> Int { 0 }
  public static func checksum(ofSnapshot snapshot: [UInt8]) -> UInt64? { UnknownFields.checksum(ofJSON: snapshot) }

  public var hasValueSemantics: Bool {
    func isPlain(_ value: Any) -> Bool {
      let type = type(of: value)
      return isScalar(type)
        || !(type is AnyClass) && Mirror(reflecting: value).children.allSatisfy { isPlain($0.value) }
    }
    return self is any Codable && isPlain(self)
  }
}

extension RaftStateMachine where Self: Codable {
  /// Encodes the state as JSON.
  public func snapshot() throws -> [UInt8] { try JSONMessageSerializer().encode(self) }

  /// Decodes the state from JSON.
  public mutating func restore(_ snapshot: [UInt8]) throws {
    self = try JSONMessageSerializer().decode(Self.self, from: snapshot)
  }
}
