#if Tools
import Foundation
import Shoal

extension AdminClient {
  // MARK: Entries of stores

  package func stores() async throws(AdminError) -> StoreListReport { try await list("stores") }

  package func topics() async throws(AdminError) -> TopicListReport { try await list("topics") }

  private func list<Report: Decodable>(_ things: String) async throws(AdminError) -> Report {
    do { return try await ask("GET", "/v1/\(things)", for: Report.self) } catch {
      guard error.code == .unknownMember, error.message.hasPrefix("There is no GET") else { throw error }
      throw AdminError(
        .refused, "The agent at \(address) runs a release before 0.6, and cannot list \(things); ask another one.")
    }
  }

  /// Returns the entries of a store.
  ///
  /// - Parameters:
  ///   - prefix: what the keys begin with.
  ///   - pageSize: maximum number of entries; nil for all. Agents before 0.4 refuse a size.
  package func entries(
    of store: String, under prefix: String, pageSize: Int? = nil, pageToken: String? = nil, withValues: Bool = false
  ) async throws(AdminError) -> StoreEntryListReport {
    let page = (pageSize.map { "&pageSize=\($0)" } ?? "") + (pageToken.map { "&pageToken=\(Self.encoded($0))" } ?? "")
    return try await ask(
      "GET",
      "/v1/stores/\(Self.encoded(store))/entries?under=\(Self.encoded(prefix))\(page)\(withValues ? "&values=true" : "")",
      for: StoreEntryListReport.self)
  }

  /// Returns the value of an entry.
  ///
  /// - Throws: `.unknownMember` when the entry does not exist; `.refused` when the store cannot tell whether it exists.
  package func entry(_ key: String, of store: String, fromNearest: Bool = false, confirmation: WriteAckLevelName = .all)
    async throws(AdminError) -> [UInt8]
  {
    let query = fromNearest ? "?from=nearest" : Self.query(life: nil, confirmation: confirmation)
    return [UInt8](try await ask("GET", Self.path(key, of: store) + query).body)
  }

  /// Sets the value of an entry.
  ///
  /// - Parameter life: the TTL of the entry, in seconds; nil for no expiry.
  package func setEntry(
    _ key: String, of store: String, to value: [UInt8], life: Double?, confirmation: WriteAckLevelName = .all
  ) async throws(AdminError) {
    let query = Self.query(life: life, confirmation: confirmation)
    _ = try await ask("PUT", Self.path(key, of: store) + query, body: Data(value))
  }

  package func removeEntry(
    _ key: String, of store: String, confirmation: WriteAckLevelName = .all
  ) async throws(AdminError) {
    _ = try await ask("DELETE", Self.path(key, of: store) + Self.query(life: nil, confirmation: confirmation))
  }

  /// The query of a call for an entry. The default confirmation is left out, since agents of version 0.2 refuse the parameter.
  private static func query(life: Double?, confirmation: WriteAckLevelName) -> String {
    var parameters = life.map { ["ttl=\($0)"] } ?? []
    if confirmation != .all { parameters.append("confirmation=\(confirmation.rawValue)") }
    return parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&")
  }

  private static func path(_ key: String, of store: String) -> String {
    "/v1/stores/\(encoded(store))/entries/\(encoded(key))"
  }

  // MARK: Locks

  package func locks() async throws(AdminError) -> LockListReport { try await list("locks") }

  /// - Throws: `.unknownMember` when the lock is free, and from agents before 0.6.
  package func holder(ofLock name: String) async throws(AdminError) -> HeldLockReport {
    try await ask("GET", "/v1/locks/\(Self.encoded(name))", for: HeldLockReport.self)
  }

  /// Takes a cluster lock, or waits until it is free.
  ///
  /// - Parameters:
  ///   - wait: longest wait, up to 60 s. The client's timeout must be longer.
  ///   - holder: what operators see of this program; without control characters.
  /// - Returns: nil when another holder had the lock all the time.
  package func takeLock(_ name: String, lease: Duration, wait: Duration, as holder: String? = nil)
    async throws(AdminError) -> LockReport?
  {
    try await lock(
      "PUT", name, "lease=\(lease / .seconds(1))&wait=\(wait / .seconds(1))", refusedBy: 423,
      headers: holder.map { [("Shoal-Holder", $0)] } ?? [])
  }

  /// Renews a lock: its lease starts again.
  ///
  /// - Returns: nil when the holder with this token has lost the lock.
  package func prolongLock(_ name: String, _ token: UInt64, lease: Duration) async throws(AdminError) -> LockReport? {
    try await lock("PUT", name, "lease=\(lease / .seconds(1))&token=\(token)", refusedBy: 409)
  }

  /// Releases a lock.
  ///
  /// - Throws: `AdminError`, with `.refused` when the holder with this token had lost the lock.
  package func releaseLock(_ name: String, _ token: UInt64) async throws(AdminError) {
    _ = try await ask("DELETE", "/v1/locks/\(Self.encoded(name))?token=\(token)")
  }

  private func lock(
    _ method: String, _ name: String, _ query: String, refusedBy status: Int, headers: [(String, String)] = []
  ) async throws(AdminError) -> LockReport? {
    let answer = try await perform(method, "/v1/locks/\(Self.encoded(name))?\(query)", headers: headers)
    if answer.status == status { return nil }
    guard answer.status == 200 else { throw refusal(answer) }
    do { return try ReportCoding.decode(LockReport.self, from: answer.body) } catch { throw notAnAgent }
  }
}
#endif
