import Foundation
import Logging
import ShoalStore

extension StoreDriver {
  /// Writes the entries that this member has set aside again, unless they have expired or their keys have values.
  /// Of several versions of a key, only the highest is written.
  ///
  /// - Throws: `MeshError` that names the file, which then stays. The error is logged too.
  func writeBackSetAside() async throws(MeshError) {
    guard let files = setAsideFiles else { return }
    let paths = files.paths
    var newest: [EntryKey: UInt64] = [:]
    for line in paths.flatMap({ (try? files.lines(of: $0)) ?? [] }) {
      newest[line.entryKey] = max(newest[line.entryKey] ?? 0, line.number)
    }
    for path in paths {
      do {
        let lines = try files.lines(of: path).filter { $0.number >= newest[$0.entryKey] ?? 0 }
        let outcomes = try await concurrently(lines.indices, limit: Self.loadLimit) {
          try await self.load(ExportedStoreEntry(lines[$0]))
        }
        if case let written = zip(lines, outcomes).filter({ $1 == .written }), !written.isEmpty {
          reporter.logger.warning(
            "restored entries from a recovery file; remove any that had been deleted on purpose",
            metadata: [
              "file": "\(path).done", "count": "\(written.count)",
              "firstKeys": "\(written.prefix(20).map(\.0.entryKey.text))",
            ])
        }
        if case let kept = zip(lines, outcomes).filter({ $1 != .written && $1 != .expired }), !kept.isEmpty {
          reporter.logger.warning(
            "skipped entries of a recovery file, because their keys have values; set any that you need yourself",
            metadata: [
              "file": "\(path).done", "count": "\(kept.count)",
              "firstKeys": "\(kept.prefix(20).map(\.0.entryKey.text))",
            ])
        }
        try files.retire(path)
      } catch {
        let reason =
          (error as? DiskFailure).map { "it \($0.what)" } ?? (error as? StoreError)?.message ?? "it is damaged"
        reporter.logger.error(
          "cannot restore entries from a recovery file; fix the cause, and run shoal recover again",
          metadata: ["file": "\(path)", "reason": "\(reason)"])
        throw MeshError(.operationRefused, "the entries of \(path) cannot be restored: \(reason)")
      }
    }
  }
}

extension QuarantinedEntryFiles.Line {
  fileprivate var entryKey: EntryKey { EntryKey("\(store)/\(key)") }
  fileprivate var number: UInt64 { UInt64(version) ?? 0 }
}

extension ExportedStoreEntry {
  fileprivate init(_ line: QuarantinedEntryFiles.Line) throws(StoreError) {
    let end = line.due ?? line.expires
    guard
      let value = line.value.map({ Array($0.utf8) })
        ?? line.base64.flatMap({ Data(base64Encoded: $0) }).map(Array.init),
      end == nil || end.flatMap({ UInt64($0) }) != nil
    else { throw StoreError(.invalidInput, "the line of \(line.key) has no valid value or time") }
    self.init(
      store: line.store, key: line.key, value: value, end: end.flatMap { UInt64($0) },
      traits: line.due == nil ? [] : .wakesOwner)
  }
}
