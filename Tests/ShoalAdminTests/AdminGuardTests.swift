import ShoalAdmin
import Testing

struct AdminGuardTests {
  private let token = AdminToken.random()

  private func loopback(_ request: AdminRequestAuthorizer.Request) -> AdminRequestAuthorizer.Refusal? {
    AdminRequestAuthorizer(isLoopback: true, tokens: AdminTokens(token)).refusal(for: request)
  }

  private func beyond(_ request: AdminRequestAuthorizer.Request) -> AdminRequestAuthorizer.Refusal? {
    AdminRequestAuthorizer(isLoopback: false, tokens: AdminTokens(token)).refusal(for: request)
  }

  @Test(
    "on loopback everybody may read",
    arguments: ["localhost", "localhost:7947", "127.0.0.1", "127.0.0.1:1", "[::1]", "[::1]:7947"])
  func readsAreOpen(host: String) {
    #expect(loopback(.init(role: .read, host: host)) == nil)
  }

  @Test(
    "on loopback a foreign Host is refused, token or not",
    arguments: [
      nil, "", "evil.example", "evil.example:7947", "127.0.0.1.evil.example", "10.0.0.5:7947", "[::1].evil.example",
      "[::1", "localhost:evil", "::1",
    ])
  func foreignHost(host: String?) {
    #expect(loopback(.init(role: .read, host: host)) == .host)
    #expect(loopback(.init(role: .admin, host: host, authorization: token.bearer)) == .host)
  }

  @Test("a request from a web page is refused before anything else", arguments: AccessRole.allCases)
  func origin(role: AccessRole) {
    let request = AdminRequestAuthorizer.Request(
      role: role, host: "localhost", origin: "http://evil.example", authorization: token.bearer)
    #expect(loopback(request) == .origin)
    #expect(beyond(request) == .origin)
  }

  @Test("a mutating call needs this agent's token")
  func mutating() {
    #expect(loopback(.init(role: .admin, host: "localhost")) == .missingToken)
    #expect(loopback(.init(role: .admin, host: "localhost", authorization: "Bearer")) == .wrongToken)
    #expect(
      loopback(.init(role: .admin, host: "localhost", authorization: AdminToken.random().bearer)) == .wrongToken)
    #expect(loopback(.init(role: .admin, host: "localhost", authorization: token.bearer)) == nil)
  }

  @Test("beyond loopback reads need the token too, and any Host will do")
  func beyondLoopback() {
    #expect(beyond(.init(role: .read, host: "shoal.example")) == .missingToken)
    #expect(beyond(.init(role: .read, host: "shoal.example", authorization: "Bearer x")) == .wrongToken)
    #expect(beyond(.init(role: .read, host: "shoal.example", authorization: token.bearer)) == nil)
    #expect(beyond(.init(role: .admin, host: nil, authorization: token.bearer)) == nil)
  }
}
