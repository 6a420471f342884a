#if Tools
import Foundation
import Logging
import NIOSSL
import Shoal

/// Sends metrics or traces to a collector of OpenTelemetry. Each kind has its own link, because a collector may take
/// only one of them.
struct OTLPCollectorClient {
  /// The place where a collector takes metrics or traces.
  struct Target: Sendable {
    let address: AdminAddress
    let path: String
    let isSecure: Bool
    let headers: [(String, String)]
    /// A file with the CAs that may sign the collector's certificate; nil for those of this machine.
    let authorities: String?
  }

  /// Default time between two reports to a collector.
  static let standardInterval = Duration.seconds(5)
  /// Longest pause after failures, which doubles up to this limit. A collector may ask for a longer one.
  static let longestPause = Duration.seconds(120)
  /// Status codes after which the collector may take the same report later. Any other refusal is final.
  private static let passing: Set = [429, 502, 503, 504]

  private let kind: String
  private let target: Target
  private let logger: Logger
  private var tls: NIOSSLContext?
  private let interval: Duration
  private var pause: Duration
  private var isFailing = false

  init(_ kind: String, to target: Target, every interval: Duration = standardInterval, logger: Logger) {
    (self.interval, pause) = (interval, interval)
    self.kind = kind
    self.target = target
    self.logger = logger
  }

  private enum Outcome {
    case taken
    /// The collector will never take this report.
    case refused(String)
    /// The collector may take the report later, at the earliest after this time.
    case failed(String, after: Duration = .zero)
  }

  /// Waits until the next report is due, or until the task is cancelled.
  func wait() async { try? await Task.sleep(for: pause) }

  /// Sends one report. A failure is logged once, until a report is taken again.
  ///
  /// - Returns: whether the collector has taken or refused the report for good, so that it is not sent again.
  mutating func send(_ body: Data) async -> Bool {
    let outcome = await attempt(body)
    switch outcome {
    case .taken:
      if isFailing { logger.notice("the collector accepts \(kind) again", metadata: ["at": "\(target.address)"]) }
      (pause, isFailing) = (interval, false)
      return true
    case .refused(let reason):
      report(reason)
      pause = interval
      return true
    case .failed(let reason, let earliest):
      report(reason)
      pause = max(min(pause * 2, Self.longestPause), earliest, interval)
      return false
    }
  }

  private mutating func report(_ reason: String) {
    if !isFailing {
      logger.warning("the collector does not accept \(kind): \(reason)", metadata: ["at": "\(target.address)"])
    }
    isFailing = true
  }

  private mutating func attempt(_ body: Data) async -> Outcome {
    if target.isSecure, tls == nil {
      do { tls = try SeedDiscoveryHTTPSClient.context(authorities: target.authorities) } catch {
        return .failed("\(error)")
      }
    }
    let exchange = AdminHTTPTransport(address: target.address, timeout: .seconds(5), tls: tls)
    let headers = [("Content-Type", "application/json")] + target.headers
    // Sends in another task, because the last report is sent after this task was cancelled.
    let answer = await Task { [target] () -> Result<HTTPAnswer, AdminHTTPTransport.Failure> in
      do throws(AdminHTTPTransport.Failure) {
        return .success(try await exchange.perform("POST", target.path, headers: headers, body: body))
      } catch { return .failure(error) }
    }.value
    switch answer {
    case .success(let answer) where (200...299).contains(answer.status): return .taken
    case .success(let answer):
      let reason = "it answers \(answer.status) to \(target.path)"
      guard Self.passing.contains(answer.status) else { return .refused(reason) }
      let seconds = answer.headers["retry-after"].flatMap { Int($0) } ?? 0
      return .failed(reason, after: .seconds(min(max(seconds, 0), 3_600)))
    case .failure(let failure): return .failed("\(failure)")
    }
  }
}

extension OTLPCollectorClient.Target {
  /// Reads the address of a collector.
  ///
  /// - Throws: `.invalidAddress` when the endpoint is not a URL of HTTP.
  init(_ endpoint: String, path: String?, headers: [(String, String)], authorities: String?) throws(AdminError) {
    guard let parts = URLComponents(string: endpoint), let host = parts.host, !host.isEmpty,
      let scheme = parts.scheme?.lowercased(), ["http", "https"].contains(scheme),
      let port = UInt16(exactly: parts.port ?? (scheme == "https" ? 443 : 4_318))
    else {
      throw AdminError(
        .invalidAddress, "\"\(endpoint)\" is not a collector's address; write one as in http://127.0.0.1:4318.")
    }
    var base = parts.path
    if let path {
      // Removes a path for metrics or traces that the URL may already have, because other programs want it there.
      for end in ["/", "/v1/metrics", "/v1/traces"] where base.hasSuffix(end) { base.removeLast(end.count) }
      base += path
    }
    self.init(
      address: try AdminAddress("\(host):\(port)"), path: base.isEmpty ? "/" : base, isSecure: scheme == "https",
      headers: headers, authorities: authorities)
  }
}
#endif
