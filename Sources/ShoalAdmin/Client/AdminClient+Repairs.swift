#if Tools
package import Foundation
package import Shoal
package import ShoalCore

/// The requests by which operators back up, repair and debug a cluster. Agents of old releases do not know them.
extension AdminClient {
  /// Passes the bytes of a backup to `body` as they arrive.
  package func backup(_ body: (Data) throws -> Void) async throws {
    // An agent waits 30 s for a partition before it reports a failure.
    let exchange = AdminHTTPTransport(address: address, timeout: timeout, silenceLimit: .seconds(90), tls: tls)
    let answer: HTTPAnswer
    do { answer = try await exchange.download("GET", "/v1/backup", headers: headers) { try body($0) } } catch let error
      as AdminHTTPTransport.Failure
    {
      throw Self.failure(error, at: address)
    }
    guard answer.status == 200 else { throw explained(refusal(answer)) }
  }

  package func beginRestore(of mark: BackupMark) async throws(AdminError) {
    let path = "/v1/restore?id=\(mark.id)&version=\(mark.version)&epoch=\(mark.epoch)"
    do { _ = try await ask("POST", path) } catch { throw explained(error) }
  }

  /// Loads one block of a backup, and returns how many of its entries had not expired.
  package func restore(_ block: [UInt8], of mark: BackupMark) async throws(AdminError) -> Int {
    try await ask("POST", "/v1/restore/entries?id=\(mark.id)", body: Data(block), for: RestoreReport.self).entries
  }

  package func endRestore(of mark: BackupMark) async throws(AdminError) {
    _ = try await ask("POST", "/v1/restore/end?id=\(mark.id)")
  }

  /// - Parameter action: `acknowledge` or `accept-data-loss`; nil changes nothing.
  package func recover(_ action: String?) async throws(AdminError) -> RecoveryReport {
    try await report(action == nil ? "GET" : "POST", "/v1/recovery" + (action.map { "/\($0)" } ?? ""))
  }

  package func join(_ seed: String) async throws(AdminError) -> JoinReport {
    try await report("POST", "/v1/join?seed=\(Self.encoded(seed))")
  }

  /// Switches these log topics on and all others off; nil changes nothing.
  package func log(_ topics: [LogTopic]?) async throws(AdminError) -> DebugLogTopicsReport {
    let query = (topics ?? []).map { "topic=\($0.rawValue)" }.joined(separator: "&")
    return try await report(topics == nil ? "GET" : "POST", "/v1/log" + (query.isEmpty ? "" : "?\(query)"))
  }

  package func incident(since seconds: Double) async throws(AdminError) -> IncidentRecord {
    do { return try await ask("GET", "/v1/incident?since=\(seconds)", for: IncidentRecord.self) } catch {
      throw explained(error, release: "0.5")
    }
  }

  private func report<Report: Decodable>(_ method: String, _ path: String) async throws(AdminError) -> Report {
    do { return try await ask(method, path, for: Report.self) } catch { throw explained(error) }
  }

  /// Explains the answer of an agent that does not know a route.
  private func explained(_ error: AdminError, release: String = "0.4") -> AdminError {
    guard error.code == .unknownMember else { return error }
    return AdminError(
      .refused, "The agent at \(address) runs a release before \(release); upgrade it, or ask another agent.")
  }
}
#endif
