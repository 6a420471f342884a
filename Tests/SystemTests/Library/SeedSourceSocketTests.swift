import Foundation
import NIOCore
import NIOPosix
import Shoal
import ShoalSecurity
import Testing

/// Seed nodes from real files, commands and web servers.
@Suite(.timeLimit(.minutes(5))) struct SeedSourceSocketTests {
  private func start(_ name: String, through seed: String, key: ClusterKey) async throws -> Mesh {
    var configuration = MeshHarness.configuration(name, key: key)
    configuration.seeds = [seed]
    return try await Mesh.start(configuration)
  }

  @Test("a node joins once a file names a member, and stays when the file names nobody any more")
  func file() async throws {
    let key = try MeshHarness.key()
    let path = FileManager.default.temporaryDirectory.appendingPathComponent("seeds-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: path) }
    let first = try await Mesh.start(MeshHarness.configuration("a", key: key))
    let second = try await start("b", through: "file:\(path.path)", key: key)
    #expect(second.phase == .joining && second.joinFailure?.contains("its discovery source is empty") == true)
    try Data("not an address\n\(first.endpoint)\n".utf8).write(to: path)
    #expect(await second.sees(2))
    try Data().write(to: path)
    #expect(first.members.count == 2)
    await MeshHarness.shutdown([first, second])
  }

  @Test("a command's output is asked for members")
  func command() async throws {
    let key = try MeshHarness.key()
    let first = try await Mesh.start(MeshHarness.configuration("a", key: key))
    let second = try await start("b", through: "exec:echo '\(first.endpoint)'", key: key)
    #expect(await second.sees(2))
    await MeshHarness.shutdown([first, second])
  }

  @Test("a page is read from a server that keeps the connection open")
  func page() async throws {
    let key = try MeshHarness.key()
    let first = try await Mesh.start(MeshHarness.configuration("a", key: key))
    let answer = "[\"\(first.endpoint)\"]"
    let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(
            Answerer("HTTP/1.1 200 OK\r\nContent-Length: \(answer.utf8.count)\r\n\r\n\(answer)"))
        }
      }.bind(host: "127.0.0.1", port: 0).get()
    let port = try #require(server.localAddress?.port)
    let second = try await start("b", through: "http://127.0.0.1:\(port)/members?of=a%20b", key: key)
    #expect(await second.sees(2))
    await MeshHarness.shutdown([first, second])
    try await server.close()
  }

  /// Answers the request for the page, and keeps the connection open.
  private final class Answerer: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let answer: String

    init(_ answer: String) { self.answer = answer }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      guard String(buffer: unwrapInboundIn(data)).hasPrefix("GET /members?of=a%20b HTTP/1.1\r\n") else { return }
      context.writeAndFlush(NIOAny(ByteBuffer(string: answer)), promise: nil)
    }
  }
}
