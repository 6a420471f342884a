import Shoal

/// A replica on disk: the format version, a checksum of 8 bytes, and the encoded value.
struct ReplicaFile<Value: CRDT>: Sendable {
  private static var version: UInt8 { 1 }

  private let file: PluginFile
  private let replica: Replica<Value>

  /// Merges the saved value, if there is one, into a replica. A file that cannot be read stays as it is.
  init(_ file: PluginFile, into replica: Replica<Value>) throws(ReplicationError) {
    (self.file, self.replica) = (file, replica)
    do {
      guard let bytes = try file.read() else { return }
      var reader = Reader(bytes)
      guard try reader.byte() == Self.version, try reader.word() == Hash.of(reader.rest) else { throw MalformedBytes() }
      let saved: Value = try UnreadableEntries.keep(in: Array(reader.rest)).value
      replica.apply(growth: bytes.count) { $0.merge(saved) }
    } catch {
      throw ReplicationError(.diskFailed, "\(file.path) cannot be read; move it away, and restart the member: \(error)")
    }
  }

  func save() async throws(ReplicationError) {
    do {
      try await file.write { [replica] in
        var (head, value) = ([Self.version], try replica.current.value.encoded())
        head.append(word: Hash.of(value))
        value.insert(contentsOf: head, at: 0)
        return value
      }
    } catch { throw ReplicationError(.init(rawValue: "\(error.code)") ?? .diskFailed, error.description) }
  }
}
