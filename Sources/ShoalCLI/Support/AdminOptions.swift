#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

/// The options by which a command finds and trusts the agent that it asks.
struct AdminOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address of the agent's HTTP API; default: SHOAL_ADMIN, or \(AdminAddress.standard).", valueName: "host:port"))
  var admin: String?

  @Option(
    help: ArgumentHelp(
      "File with the agent's access token; default: SHOAL_TOKEN_FILE, or the file that this user's agent wrote.",
      valueName: "path"))
  var tokenFile: String?

  @Option(
    help: ArgumentHelp(
      "CA certificate that verifies an agent that uses TLS; default: SHOAL_TLS_CA.",
      valueName: "path"))
  var tlsCa: String?

  @Option(
    help: ArgumentHelp(
      "Client certificate, for agents that require one; default: SHOAL_TLS_CERT.", valueName: "path"))
  var tlsCert: String?

  @Option(help: ArgumentHelp("The client certificate's private key; default: SHOAL_TLS_KEY.", valueName: "path"))
  var tlsKey: String?

  /// Environment variables that give these options where the command line does not.
  static let variables = ["SHOAL_ADMIN", "SHOAL_TOKEN_FILE", "SHOAL_TLS_CA", "SHOAL_TLS_CERT", "SHOAL_TLS_KEY"]

  func client(timeout: Duration = .seconds(5)) throws -> AdminClient {
    let environment = EnvironmentVariables()
    let address = try (admin ?? environment.value("SHOAL_ADMIN")).map { try AdminAddress($0) } ?? .standard
    guard address.port != 0 else {
      throw CommandFailure("The address \(address) has port 0; name the port that the agent printed when it started.")
    }
    return AdminClient(
      address: address, token: try token(for: address, environment: environment), timeout: timeout,
      tls: try trust(in: environment)?.context())
  }

  private func trust(in environment: EnvironmentVariables) throws -> AdminClientTLSFiles? {
    let certificate = try tlsCert ?? environment.value("SHOAL_TLS_CERT")
    let key = try tlsKey ?? environment.value("SHOAL_TLS_KEY")
    switch (try tlsCa ?? environment.value("SHOAL_TLS_CA"), certificate, key) {
    case (nil, nil, nil): return nil
    case (let authority?, nil, nil): return AdminClientTLSFiles(authority: authority)
    case (let authority?, let certificate?, let key?):
      return AdminClientTLSFiles(authority: authority, identity: (certificate, key))
    default:
      throw CommandFailure(
        "A client certificate takes --tls-ca, --tls-cert and --tls-key together; one is missing.", status: .wrongUse)
    }
  }

  /// Asks the agent for something that needs its token.
  ///
  /// - Parameter deed: what is asked, as in "to leave".
  func ask<Answer>(
    _ deed: String, timeout: Duration, _ body: (AdminClient) async throws -> Answer
  ) async throws -> Answer {
    let client = try self.client(timeout: timeout)
    do { return try await body(client) } catch let error as AdminError {
      throw explained(error, asking: deed, of: client)
    }
  }

  /// Turns a missing token into a sentence that says where the token should be, and which users can read it.
  func explained(_ error: AdminError, asking deed: String, of client: AdminClient) -> any Error {
    guard error.code == .noToken else { return error }
    return CommandFailure(
      "Asking the agent at \(client.address) \(deed) needs its access token, and there is none in "
        + "\(AdminTokenFile.path(port: client.address.port)) that can be read. Run this as the user who runs the agent, "
        + "as root for the system's own service, or give --token-file PATH.")
  }

  private func token(for address: AdminAddress, environment: EnvironmentVariables) throws -> AdminToken? {
    if let file = try tokenFile ?? environment.value("SHOAL_TOKEN_FILE") {
      return try AdminTokens.read(from: file).strongest
    }
    // The default file belongs to an agent on this machine. Other hosts must not get its token.
    guard address.isLoopback || ["0.0.0.0", "::"].contains(address.host) else { return nil }
    // If no token can be read, the request is sent without one: the agent's answer says whether it needs one.
    let paths = [AdminTokenFile.path(port: address.port), AdminTokenFile.servicePath(port: address.port)]
    return paths.lazy.compactMap { try? AdminTokens.read(from: $0).strongest }.first
  }
}
#endif
