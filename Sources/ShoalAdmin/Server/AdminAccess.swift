#if Tools
import Logging
package import NIOSSL

/// The tokens and certificates of an HTTP API, from files that may change while it is served.
package struct AdminAccess: Sendable {
  /// The token that was generated for this server; nil if only an operator's tokens count.
  let drawn: AdminToken?
  /// The tokens that are accepted now.
  let tokens: @Sendable () -> AdminTokens
  /// The server's certificate; nil for plain HTTP.
  let tls: WatchedFiles<AdminTLS.Served>?
  package let configuration: AdminServer.Configuration

  /// Reads the tokens and the certificate, or generates a token where the operator gave none.
  ///
  /// - Throws: `.noToken` beyond loopback without a token file; `AdminError` for a file that cannot be read or used.
  init(_ configuration: AdminServer.Configuration) throws(AdminError) {
    self.configuration = configuration
    let logger = configuration.logger
    tls = try configuration.tls.map { files throws(AdminError) in
      try WatchedFiles(files.files, logger: logger) { () throws(AdminError) in try files.served() }
    }
    if let file = configuration.tokenFile {
      let read = try WatchedFiles([file], logger: logger) { () throws(AdminError) in try AdminTokens.read(from: file) }
      // An agent at one address of the machine must not replace the token of another one at loopback.
      let isLocal = ["127.0.0.1", "localhost", "0.0.0.0", "::", "::1"].contains(configuration.address.host)
      let local = configuration.hasLocalToken && isLocal ? AdminToken.random() : nil
      drawn = local
      tokens = { local.map(read.current.adding) ?? read.current }
      return
    }
    try configuration.requireTokens(for: "the HTTP API", at: configuration.address)
    let token = AdminToken.random()
    drawn = token
    tokens = { AdminTokens(token) }
  }

  /// Writes the generated token where commands find it, and returns the file; nil if there is none.
  ///
  /// - Throws: `.noToken` when the only token cannot be written.
  func writeToken(forPort port: UInt16) throws(AdminError) -> String? {
    guard let drawn else { return nil }
    let file = configuration.tokenPath(port)
    // An operator may have put the token file there, or a copy of a token, so that commands find it.
    if configuration.tokenFile != nil, let present = (try? AdminTokens.read(from: file))?.strongest,
      !tokens().grants(for: present.bearer).isEmpty
    {
      return nil
    }
    do { try drawn.write(to: file) } catch {
      guard configuration.tokenFile != nil else { throw error }
      configuration.logger.notice("local commands need --token-file", metadata: ["reason": "\(error)"])
      return nil
    }
    return file
  }

  /// Returns a function that makes the guard for an address of this process. Each guard has the tokens that are
  /// accepted when it is made.
  package func makeGuard(at address: AdminAddress) -> @Sendable () -> AdminRequestAuthorizer {
    { [isLoopback = address.isLoopback, tokens, origins = configuration.origins] in
      AdminRequestAuthorizer(isLoopback: isLoopback, tokens: tokens(), origins: origins)
    }
  }

  /// Returns TLS contexts with the server's present certificate, for clients that choose a protocol by ALPN. Nil
  /// without TLS.
  package func makeContexts(for protocols: [String]) throws(AdminError) -> (@Sendable () -> NIOSSLContext)? {
    guard let files = configuration.tls else { return nil }
    let served = try WatchedFiles(files.files, logger: configuration.logger) { () throws(AdminError) in
      try files.served(for: protocols)
    }
    return { served.current.context }
  }
}

extension AdminServer.Configuration {
  /// Throws an error if a service is open to other machines although there is no file with tokens.
  package func requireTokens(for service: String, at address: AdminAddress) throws(AdminError) {
    guard tokenFile == nil, !address.isLoopback else { return }
    throw AdminError(
      .noToken,
      "Serving \(service) on \(address), which is not a loopback address, needs a token: "
        + "pass a token file with --admin-token-file, or serve on 127.0.0.1.")
  }
}
#endif
