import Shoal

/// The state that a Raft group replicates. Every replica applies the same commands in the same order.
///
/// Use a value type. Its methods run on the member's event loop, so they must return quickly and never block.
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
}

extension RaftStateMachine where Self: Codable {
  /// Encodes the state as JSON.
  public func snapshot() throws -> [UInt8] { try JSONMessageSerializer().encode(self) }

  /// Decodes the state from JSON.
  public mutating func restore(_ snapshot: [UInt8]) throws {
    self = try JSONMessageSerializer().decode(Self.self, from: snapshot)
  }
}
