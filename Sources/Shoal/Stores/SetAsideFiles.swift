import Foundation
import ShoalCore
import ShoalStore
import Synchronization

/// The files in which a member keeps entries that it could not reconcile with the other replicas.
///
/// They lie beside the state file, as `STATE.set-aside-HASH.jsonl`, with one JSON object for each entry. Only an
/// operator removes them.
final class SetAsideFiles: Sendable {
  private struct Line: Encodable {
    let store: String
    let key: String
    let version: String
    /// The value, if it is UTF-8.
    let value: String?
    /// The value, if it is not UTF-8.
    let base64: String?
  }

  private let prefix: String
  private let disk: any Disk
  private let known: Mutex<Set<String>>

  /// Finds the files of earlier processes.
  init(beside stateFile: String, on disk: any Disk) {
    (prefix, self.disk) = ("\(stateFile).set-aside-", disk)
    known = Mutex(Set(disk.files(beginningWith: prefix).filter { $0.hasSuffix(".jsonl") }))
  }

  /// The files that an operator has not removed yet, sorted.
  var paths: [String] {
    let known = known.withLock { $0 }
    return known.isEmpty ? [] : known.intersection(disk.files(beginningWith: prefix)).sorted()
  }

  /// Writes entries to a new file. Returns when they are safe from a crash.
  func write(_ entries: [SetAsideEntry]) throws {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    var bytes: [UInt8] = []
    for entry in entries {
      let text = String(validating: entry.value, as: UTF8.self)
      let line = Line(
        store: entry.key.store, key: entry.key.name, version: "\(entry.version)", value: text,
        base64: text == nil ? Data(entry.value).base64EncodedString() : nil)
      bytes += try encoder.encode(line) + [UInt8(ascii: "\n")]
    }
    // The name follows from the content, so that a write which is tried again makes no second file.
    let path = "\(prefix)\(String(StableHash.hash(of: bytes), radix: 16)).jsonl"
    try disk.replace(path, with: bytes)
    known.withLock { _ = $0.insert(path) }
  }
}
