#if Tools
package import Foundation
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOSSL
package import Shoal

/// An `HTTPCall` with optional TLS, streamed answers, and failures in an operator's words.
package struct AdminHTTPTransport: Sendable {
  package enum Failure: Error, Sendable, Hashable {
    /// The connection failed, for this reason.
    case unreachable(String)
    /// No secure connection, for this reason: one side does not accept the other's certificate, or speaks no TLS.
    case untrusted(String)
    /// The connection was made, but no complete answer came before the deadline.
    case timeout
    /// The answer is not HTTP, breaks off, or is too long.
    case invalid
    /// A streamed answer has brought nothing for this long.
    case silent(Duration)
    /// A streamed answer has broken off.
    case brokenOff
  }

  /// Longest answer, and longest line of a streamed answer, in bytes: room for a list of all members. A longer one is
  /// refused.
  static let bodyLimit = 64 << 20

  package let address: AdminAddress
  package let timeout: Duration
  /// Longest silence of a streamed answer: three times the interval of an agent's heartbeats.
  package let silenceLimit: Duration
  /// The settings of TLS; nil for plain HTTP.
  package let tls: NIOSSLContext?

  package init(
    address: AdminAddress, timeout: Duration, silenceLimit: Duration = .seconds(15), tls: NIOSSLContext? = nil
  ) {
    self.address = address
    self.timeout = timeout
    self.silenceLimit = silenceLimit
    self.tls = tls
  }

  private func addTLS(to channel: any Channel) throws {
    if let tls { try Self.addTLS(tls, for: address.host, to: channel) }
  }

  /// Secures a new connection, whose server must have a certificate for `host`.
  static func addTLS(_ tls: NIOSSLContext, for host: String, to channel: any Channel) throws {
    // TLS allows no IP address as server name. Without a name, the certificate is checked against the connection's
    // address.
    let name = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
    try channel.pipeline.syncOperations.addHandler(NIOSSLClientHandler(context: tls, serverHostname: name))
  }

  /// Sends a request, and returns the whole answer.
  ///
  /// - Parameter headers: further headers; a `Host` header replaces the usual one.
  package func perform(
    _ method: String, _ path: String, headers: [(String, String)] = [], body: Data = Data()
  ) async throws(Failure) -> HTTPAnswer {
    let call = HTTPCall(method, path, host: address.host, port: address.port, headers: headers, body: body)
    let answer: HTTPAnswer
    do { answer = try await call.perform(timeout: timeout, bodyLimit: Self.bodyLimit) { try addTLS(to: $0) } } catch {
      switch error {
      case .unreachable(let cause): throw .unreachable(Self.reason(for: cause))
      case .timeout: throw .timeout
      case .closed: throw .invalid
      case .invalid(let cause): throw Failure(tls: cause) ?? .invalid
      }
    }
    guard !answer.isTruncated else { throw .invalid }
    return answer
  }

  /// Performs a request with a streamed answer, and passes each line to `onLine`
  /// as it arrives. Skips empty lines. Reads no faster than `onLine` takes them.
  ///
  /// - Returns: the status; for any status but 200 also the whole body.
  /// - Throws: `Failure`, where the timeout covers only the beginning of the answer; `CancellationError`; what `onLine`
  ///   throws.
  package func performStreaming(
    _ method: String, _ path: String, headers: [(String, String)] = [], onLine: (Data) async throws -> Void
  ) async throws -> HTTPAnswer {
    var unread = Data()
    return try await download(method, path, headers: headers) { bytes in
      unread += bytes
      if bytes.contains(0x0A) { try await Self.takeLines(of: &unread, onLine) }
      guard unread.count <= Self.bodyLimit else { throw Failure.invalid }
    }
  }

  /// Does what `performStreaming` does, but passes the bytes of the answer as they arrive.
  func download(
    _ method: String, _ path: String, headers: [(String, String)], onBytes: (Data) async throws -> Void
  ) async throws -> HTTPAnswer {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let limit = TimeAmount(timeout)
    let connection: NIOAsyncChannel<HTTPClientResponsePart, Never>
    do {
      connection = try await ClientBootstrap(group: loop).connectTimeout(limit)
        .connect(host: address.host, port: Int(address.port)) { channel in
          channel.eventLoop.makeCompletedFuture {
            try addTLS(to: channel)
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            return try NIOAsyncChannel<HTTPClientResponsePart, Never>(wrappingChannelSynchronously: channel)
          }
        }
    } catch { throw Failure.unreachable(Self.reason(for: error)) }
    let channel = connection.channel
    var silence = watch(channel, for: timeout)
    defer { silence.cancel() }
    HTTPCall(method, path, host: address.host, port: address.port, headers: headers, body: Data()).write(to: channel)
    return try await connection.executeThenClose { inbound in
      var parts = inbound.makeAsyncIterator()
      var status: Int?
      var body = Data()
      while true {
        let arrived: HTTPClientResponsePart?
        do {
          arrived = try await parts.next()
        } catch is CancellationError {
          throw CancellationError()
        } catch {
          if let failure = Failure(tls: error) { throw failure }
          // Any other error means that the connection has ended, and the answer with it.
          arrived = nil
        }
        guard let part = arrived else { break }
        // While `onBytes` works, the server's silence is not measured.
        silence.cancel()
        switch part {
        case .head(let head): status = Int(head.status.code)
        case .body(let bytes) where status == 200: try await onBytes(Data(bytes.readableBytesView))
        case .body(let bytes):
          body.append(contentsOf: bytes.readableBytesView)
          guard body.count <= Self.bodyLimit else { throw Failure.invalid }
        case .end: return HTTPAnswer(status: status ?? 0, body: body)
        }
        silence = watch(channel, for: silenceLimit)
      }
      try Task.checkCancellation()
      guard status != nil else { throw Failure.timeout }
      throw silence.isOver ? .silent(silenceLimit) : Failure.brokenOff
    }
  }

  /// Closes the connection after `limit`, unless the watch is cancelled.
  private func watch(_ channel: any Channel, for limit: Duration) -> SilenceDetector {
    let isOver = NIOLockedValueBox(false)
    let task = channel.eventLoop.scheduleTask(in: TimeAmount(limit)) {
      isOver.withLockedValue { $0 = true }
      channel.close(promise: nil)
    }
    return SilenceDetector(task: task, over: isOver)
  }

  private struct SilenceDetector {
    let task: Scheduled<Void>
    let over: NIOLockedValueBox<Bool>

    var isOver: Bool { over.withLockedValue { $0 } }

    func cancel() { task.cancel() }
  }

  private static func takeLines(of body: inout Data, _ onLine: (Data) async throws -> Void) async throws {
    var lines = body.split(separator: 0x0A, omittingEmptySubsequences: false)
    // The part after the last line break is a line that has not arrived completely.
    let rest = lines.popLast() ?? Data()
    for line in lines where !line.isEmpty { try await onLine(Data(line)) }
    body = Data(rest)
  }

  static func reason(for error: any Error) -> String {
    switch error {
    case let error as NIOConnectionError:
      if let first = error.connectionErrors.first { return reason(for: first.error) }
      return "the host \"\(error.host)\" cannot be resolved"
    case let error as IOError: return unsafe String(cString: strerror(error.errnoCode)).lowercased()
    case ChannelError.connectTimeout: return "the connection timed out"
    default: return "\(error)"
    }
  }
}

extension AdminHTTPTransport.Failure: CustomStringConvertible {
  /// The reason as a phrase, for use behind a colon in an error message.
  package var description: String {
    switch self {
    case .unreachable(let reason), .untrusted(let reason): reason
    case .timeout, .silent: "it does not answer in time"
    case .invalid, .brokenOff: "its response is not HTTP"
    }
  }

  /// Translates an error of TLS; nil for other errors.
  init?(tls error: any Error) {
    switch error {
    // Some servers close the connection without TLS's closing message. That counts as a normal end, not as an error of
    // TLS.
    case NIOSSLError.uncleanShutdown: return nil
    case let error as NIOSSLExtraError where error == .failedToValidateHostname:
      self = .untrusted("its certificate is for another name or address")
    case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError: self = .untrusted(Self.reason(in: "\(error)"))
    default: return nil
    }
  }

  /// Translates an error text of the TLS library for operators. Unknown texts are returned as they are.
  private static func reason(in report: String) -> String {
    let reasons = [
      ("CERTIFICATE_VERIFY_FAILED", "its certificate is not signed by that CA, or not valid now"),
      ("WRONG_VERSION_NUMBER", "it speaks plain HTTP"), ("CERTIFICATE_REQUIRED", "it requires a client certificate"),
      ("UNKNOWN_CA", "it does not accept the client certificate"),
      ("CERTIFICATE", "it does not accept the client certificate"),
    ]
    return reasons.first { report.contains($0.0) }?.1 ?? report
  }
}
#endif
