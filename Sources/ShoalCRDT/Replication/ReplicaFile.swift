import Shoal

/// A replica on disk, or in a backup: the format version, a checksum of 8 bytes, and the encoded value.
struct ReplicaFile<Value: CRDT>: Sendable {
  private static var version: UInt8 { 1 }

  private let file: PluginFile
  private let replica: Replica<Value>

  /// Merges the saved value, if there is one, into a replica. A file that cannot be read stays as it is.
  init(_ file: PluginFile, into replica: Replica<Value>) throws(ReplicationError) {
    (self.file, self.replica) = (file, replica)
    do {
      guard let bytes = try file.read() else { return }
      let saved = try Self.value(in: bytes)
      replica.apply(growth: bytes.count) { $0.merge(saved) }
    } catch {
      throw ReplicationError(.diskFailed, "\(file.path) cannot be read; move it away, and restart the member: \(error)")
    }
  }

  func save() async throws(ReplicationError) {
    do { try await file.write { [replica] in try Self.bytes(of: replica.current.value) } } catch {
      throw ReplicationError(.init(rawValue: "\(error.code)") ?? .diskFailed, error.description)
    }
  }

  static func bytes(of value: Value) throws -> [UInt8] {
    var (head, bytes) = ([version], try value.encoded())
    head.append(word: Hash.of(bytes))
    bytes.insert(contentsOf: head, at: 0)
    return bytes
  }

  static func value(in bytes: [UInt8]) throws -> Value {
    var reader = Reader(bytes)
    guard try reader.byte() == version, try reader.word() == Hash.of(reader.rest) else { throw MalformedBytes() }
    return try UnreadableEntries.keep(in: Array(reader.rest)).value
  }
}
