import Shoal
import Synchronization

/// Lets the built-in CRDTs keep entries that this release cannot decode, also those of nested CRDTs.
final class UnreadableEntries: Sendable {
  @TaskLocal private static var current: UnreadableEntries?

  private let firstError = Mutex<(any Error)?>(nil)

  /// Decodes a state that another process has written. `error` says why an entry is kept undecoded.
  static func keep<Value: CRDT>(in bytes: [UInt8]) throws -> (value: Value, error: (any Error)?) {
    let entries = UnreadableEntries()
    return (try $current.withValue(entries) { try Value(decoding: bytes) }, entries.firstError.withLock(\.self))
  }

  /// Decodes a key or a value. A failure throws, except within `keep`, where it gives nil.
  static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value? {
    do { return .some(try JSONMessageSerializer().decode(type, from: bytes)) } catch {
      guard let current else { throw error }
      current.firstError.withLock { $0 = $0 ?? error }
      return nil
    }
  }
}

/// A built-in CRDT whose entries have the application's types.
protocol HasEntries {
  /// The number of entries that this release cannot decode.
  var unreadableCount: Int { get }
}
