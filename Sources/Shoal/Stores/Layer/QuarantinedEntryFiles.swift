import Foundation
import ShoalCore
import ShoalStore
import Synchronization

/// The files in which a member keeps entries that it could not reconcile with the other replicas.
///
/// They lie beside the state file, as `STATE.set-aside-HASH.jsonl`, with one JSON object for each entry. A file whose
/// entries were written again gets the further ending `.done`. Only an operator removes files.
///
/// Entries that were probably never acknowledged go to `STATE.rollback.jsonl` instead, which health does not report.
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

  /// Size of the rollback file in bytes, beyond which it replaces the previous one, whose name ends with `.old`.
  private static let rollbackLimit = 4 << 20

  let rollbackPath: String
  private let prefix: String
  private let disk: any StateFileSystem
  private let known: Mutex<Set<String>>

  /// Finds the files of earlier processes.
  init(beside stateFile: String, on disk: any StateFileSystem) {
    (prefix, rollbackPath, self.disk) = ("\(stateFile).set-aside-", "\(stateFile).rollback.jsonl", disk)
    known = Mutex(Set(disk.files(beginningWith: prefix).filter { $0.hasSuffix(".jsonl") }))
  }

  /// The files that an operator has not removed yet, sorted.
  var paths: [String] {
    let known = known.withLock { $0 }
    return known.isEmpty ? [] : known.intersection(disk.files(beginningWith: prefix)).sorted()
  }

  var hasRollbackFile: Bool { disk.files(beginningWith: rollbackPath).contains(rollbackPath) }

  /// Writes entries to a new file. Returns when they are safe from a crash.
  func write(_ entries: [QuarantinedEntry]) throws {
    let bytes = Array(try entries.map(Self.line).joined())
    // The name follows from the content, so that a write which is tried again makes no second file.
    let path = "\(prefix)\(String(StableHash.hash(of: bytes), radix: 16)).jsonl"
    try disk.replace(path, with: bytes)
    known.withLock { _ = $0.insert(path) }
  }

  /// Adds entries to the rollback file, unless it has them. Returns when they are safe from a crash.
  func addToRollbackFile(_ entries: [QuarantinedEntry]) throws {
    var bytes = try disk.read(rollbackPath, limit: .max) ?? []
    let present = Set(bytes.split(separator: UInt8(ascii: "\n")))
    let added = try entries.map(Self.line).filter { !present.contains($0.dropLast()) }
    guard !added.isEmpty else { return }
    if bytes.count > Self.rollbackLimit {
      try disk.move(rollbackPath, to: rollbackPath + ".old")
      bytes = []
    }
    try disk.replace(rollbackPath, with: bytes + added.joined())
  }

  private static func line(of entry: QuarantinedEntry) throws -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    let text = String(validating: entry.value, as: UTF8.self)
    let end = entry.end.map { "\(Int64($0 / .milliseconds(1)))" }
    let line = Line(
      store: entry.key.store, key: entry.key.name, version: "\(entry.version)", value: text,
      base64: text == nil ? Data(entry.value).base64EncodedString() : nil, expires: entry.isDue ? nil : end,
      due: entry.isDue ? end : nil)
    return try encoder.encode(line) + [UInt8(ascii: "\n")]
  }

  /// Reads the entries of a file; none if it is gone.
  func lines(of path: String) throws -> [Line] {
    let lines = try (disk.read(path, limit: .max) ?? []).split(
      separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    return try zip(1..., lines).filter { !$1.isEmpty }.map { number, bytes in
      guard let line = try? JSONDecoder().decode(Line.self, from: Data(bytes)) else {
        throw StoreError(.invalidInput, "it is damaged in line \(number)")
      }
      return line
    }
  }

  /// Renames a file whose entries were written again, so that it is no longer reported.
  func retire(_ path: String) throws { if paths.contains(path) { try disk.move(path, to: path + ".done") } }
}
