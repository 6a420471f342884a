import Foundation
import ShoalCore
import ShoalStore
import Synchronization

/// The files in which a member keeps entries that it could not reconcile with the other replicas.
///
/// They lie beside the state file, as `STATE.set-aside-HASH.jsonl`, with one JSON object for each entry. A file whose
/// entries were written again gets the further ending `.done`. Only an operator removes files.
final class QuarantinedEntryFiles: Sendable {
  struct Line: Codable {
    let store: String
    let key: String
    let version: String
    /// The value, if it is UTF-8.
    let value: String?
    /// The value, if it is not UTF-8.
    let base64: String?
    /// When the entry expires, in milliseconds since 1970.
    let expires: String?
    /// When a job is due, in milliseconds since 1970.
    let due: String?
  }

  private let prefix: String
  private let disk: any StateFileSystem
  private let known: Mutex<Set<String>>

  /// Finds the files of earlier processes.
  init(beside stateFile: String, on disk: any StateFileSystem) {
    (prefix, self.disk) = ("\(stateFile).set-aside-", disk)
    known = Mutex(Set(disk.files(beginningWith: prefix).filter { $0.hasSuffix(".jsonl") }))
  }

  /// The files that an operator has not removed yet, sorted.
  var paths: [String] {
    let known = known.withLock { $0 }
    return known.isEmpty ? [] : known.intersection(disk.files(beginningWith: prefix)).sorted()
  }

  /// Writes entries to a new file. Returns when they are safe from a crash.
  func write(_ entries: [QuarantinedEntry]) throws {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    var bytes: [UInt8] = []
    for entry in entries {
      let text = String(validating: entry.value, as: UTF8.self)
      let end = entry.end.map { "\(Int64($0 / .milliseconds(1)))" }
      let line = Line(
        store: entry.key.store, key: entry.key.name, version: "\(entry.version)", value: text,
        base64: text == nil ? Data(entry.value).base64EncodedString() : nil, expires: entry.isDue ? nil : end,
        due: entry.isDue ? end : nil)
      bytes += try encoder.encode(line) + [UInt8(ascii: "\n")]
    }
    // The name follows from the content, so that a write which is tried again makes no second file.
    let path = "\(prefix)\(String(StableHash.hash(of: bytes), radix: 16)).jsonl"
    try disk.replace(path, with: bytes)
    known.withLock { _ = $0.insert(path) }
  }

  /// Reads the entries of a file; none if it is gone.
  func lines(of path: String) throws -> [Line] {
    try (disk.read(path, limit: .max) ?? []).split(separator: UInt8(ascii: "\n")).map {
      try JSONDecoder().decode(Line.self, from: Data($0))
    }
  }

  /// Renames a file whose entries were written again, so that it is no longer reported.
  func retire(_ path: String) throws { if paths.contains(path) { try disk.move(path, to: path + ".done") } }
}
