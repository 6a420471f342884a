import Foundation
import Logging
import ShoalStore

extension StoreDriver {
  /// Writes the entries that this member has set aside again, unless they have expired or their keys have values.
  ///
  /// - Throws: `MeshError` that names the file, which then stays. The error is logged too.
  func writeBackSetAside() async throws(MeshError) {
    guard let files = setAsideFiles else { return }
    for path in files.paths {
      do {
        let lines = try files.lines(of: path)
        _ = try await concurrently(lines.indices, limit: Self.loadLimit) { try await self.load(SavedEntry(lines[$0])) }
        try files.retire(path)
      } catch {
        let reason =
          (error as? DiskFailure).map { "it \($0.what)" } ?? (error as? StoreError)?.message ?? "it is damaged"
        reporter.logger.error(
          "entries that were set aside cannot be written again; remove the cause, and run shoal recover again",
          metadata: ["file": "\(path)", "reason": "\(reason)"])
        throw MeshError(.operationRefused, "the entries of \(path) cannot be written again: \(reason)")
      }
    }
  }
}

extension SavedEntry {
  fileprivate init(_ line: SetAsideFiles.Line) throws(StoreError) {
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
