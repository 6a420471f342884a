import Programs
import Foundation
import Shoal
import ShoalAdmin
import Testing

struct AccessTests {
  private static func write(_ lines: [String], to path: String) throws {
    try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: URL(fileURLWithPath: path))
  }

  private static func isRefused(_ answer: () async throws -> some Sendable) async -> AdminError.Code? {
    do {
      _ = try await answer()
      return nil
    } catch { return (error as? AdminError)?.code }
  }

  @Test("tokens are good for their roles, and a changed file counts at once; a broken one changes nothing")
  func roles() async throws {
    let mesh = try await AgentHarness.mesh()
    try await withFolder { folder in
      let (file, reader, operating, later) = (
        "\(folder)/tokens", "reader-0123456789", "operator-0123456789", "later-0123456789"
      )
      try Self.write(["# who may what", "", "read \(reader)", "operate \(operating)"], to: file)
      let server = try await AdminServer.start(
        .init(address: AdminAddress("127.0.0.1:0"), tokenFile: file, logger: AgentHarness.silent), for: mesh)
      func client(_ token: String) throws -> AdminClient {
        AdminClient(address: server.address, token: try AdminToken(token, from: "test"), timeout: .seconds(60))
      }
      #expect(await Self.isRefused { try await client(reader).members() } == nil)
      #expect(await Self.isRefused { try await client(reader).setTags(["a": "b"]) } == .refused)
      #expect(await Self.isRefused { try await client(operating).setTags(["a": "b"]) } == nil)
      #expect(await Self.isRefused { try await client(operating).leave() } == .refused)
      #expect(await Self.isRefused { try await client(later).setTags(["a": "c"]) } == .wrongToken)

      try Self.write([later], to: file)
      #expect(await Self.isRefused { try await client(later).setTags(["a": "c"]) } == nil)
      #expect(await Self.isRefused { try await client(operating).setTags(["a": "d"]) } == .wrongToken)
      try Self.write(["nobody \(operating)"], to: file)
      #expect(await Self.isRefused { try await client(later).setTags(["a": "e"]) } == nil)
      await server.shutdown()
    }
    await mesh.shutdown()
  }

  @Test("a token behind links, as Kubernetes mounts a secret, counts no more when the secret is renewed")
  func renewedSecret() async throws {
    let mesh = try await AgentHarness.mesh()
    try await withFolder { folder in
      func fill(_ version: String, _ token: String) throws {
        try FileManager.default.createDirectory(atPath: "\(folder)/\(version)", withIntermediateDirectories: true)
        try Self.write(["read \(token)"], to: "\(folder)/\(version)/tokens")
        try? FileManager.default.removeItem(atPath: "\(folder)/..data")
        try FileManager.default.createSymbolicLink(atPath: "\(folder)/..data", withDestinationPath: version)
      }
      let (old, new) = ("reader-0123456789", "later-0123456789")
      try fill("..1", old)
      try FileManager.default.createSymbolicLink(atPath: "\(folder)/tokens", withDestinationPath: "..data/tokens")
      let server = try await AdminServer.start(
        .init(address: AdminAddress("127.0.0.1:0"), tokenFile: "\(folder)/tokens", logger: AgentHarness.silent),
        for: mesh)
      func status(_ token: String) async throws -> Int {
        try await AdminHTTPTransport(address: server.address, timeout: .seconds(60)).perform(
          "GET", "/v1/stores/a/entries", headers: [("Authorization", "bearer  \(token)")]
        ).status
      }
      #expect(try await status(old) == 403)
      try fill("..2", new)
      #expect(try await status(old) == 401)
      #expect(try await status(new) == 403)
      await server.shutdown()
    }
    await mesh.shutdown()
  }
}
