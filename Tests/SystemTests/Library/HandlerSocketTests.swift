import Logging
import Shoal
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Handlers of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct HandlerSocketTests {
  private struct Secret: Codable { var id: Int }

  @Test("two types of one name are refused before the node starts, and by a running one in its log")
  func collisions() async throws {
    func register(in handlers: inout MessageHandlers) {
      handlers.onMessage(Local.Quote.self) { _, _ in }
      handlers.onMessage(Other.Quote.self) { _, _ in }
    }
    var configuration = MeshHarness.configuration("a", key: try MeshHarness.key())
    register(in: &configuration.handlers)
    let error = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(error?.code == .invalidConfiguration)
    #expect(error?.message.contains("\"quote\"") == true)

    configuration.handlers = MessageHandlers()
    let mesh = try await Mesh.start(configuration)
    register(in: &mesh.handlers)
    await #expect(throws: MessageError.self) { try await mesh.request(Other.Quote(), to: mesh.id) as Int }
    await mesh.shutdown()
  }

  @Test("an inline handler that blocks the event loop is named in the log, once")
  func blocking() async throws {
    let lines = LogLines()
    var configuration = MeshHarness.configuration("a", key: try MeshHarness.key())
    configuration.logger = lines.logger
    configuration.handlers.onInlineRequest(named: "report") { message in
      let end = ContinuousClock.now + .milliseconds(80)
      while ContinuousClock.now < end {}
      return message.bytes
    }
    let mesh = try await Mesh.start(configuration)
    var options = SendOptions()
    options.name = "report"
    for _ in 0..<2 { #expect(try await mesh.request([1], to: mesh.id, options: options) == [1]) }
    #expect(await waits { lines.count(with: "has blocked the event loop", "report") > 0 })
    await mesh.shutdown()
    #expect(lines.count(with: "has blocked the event loop") == 1)
  }

  @Test("a session handler that blocks the event loop is named in the log")
  func blockingSessionEnd() async throws {
    let (lines, key) = (LogLines(), try MeshHarness.key())
    var configuration = MeshHarness.configuration("a", key: key)
    configuration.logger = lines.logger
    configuration.handlers.onSessionEnd { _, _ in
      let end = ContinuousClock.now + .milliseconds(80)
      while ContinuousClock.now < end {}
    }
    let mesh = try await Mesh.start(configuration)
    let client = try await MeshClient.connect(
      to: ["\(mesh.endpoint)"], key: key, configuration: MeshClientConfiguration(clusterID: configuration.clusterID))
    await client.close()
    #expect(await waits { lines.count(with: "onSessionEnd handler has blocked") == 1 })
    await mesh.shutdown()
  }

  private enum Local {
    struct Quote: Codable, NamedMessage { static let messageName = "quote" }
  }
  private enum Other {
    struct Quote: Codable, NamedMessage { static let messageName = "quote" }
  }

  @Test("copies of a configuration have handlers of their own")
  func copies() async throws {
    var first = MeshHarness.configuration("a", key: try MeshHarness.key())
    first.handlers.onRequest(Secret.self) { secret, _ in "a\(secret.id)" }
    let a = try await Mesh.start(first)
    var second = first
    second.name = "b"
    second.seeds = ["\(a.endpoint)"]
    second.handlers.onRequest(Secret.self) { secret, _ in "b\(secret.id)" }
    let b = try await Mesh.start(second)
    #expect(await a.sees(2))
    #expect(try await b.request(Secret(id: 1), to: a.id) == "a1")
    #expect(try await a.request(Secret(id: 2), to: b.id) == "b2")
    await MeshHarness.shutdown([a, b])
  }

  @Test("handlers that two tasks add to a running node at once are all there")
  func concurrentRegistration() async throws {
    let mesh = try await MeshHarness.cluster(1, key: try MeshHarness.key())[0]
    await withTaskGroup(of: Void.self) { group in
      for number in 0..<50 {
        group.addTask { mesh.handlers.onRequest(named: "\(number)") { _ in [UInt8(number)] } }
      }
    }
    for number in 0..<50 {
      var options = SendOptions()
      options.name = "\(number)"
      #expect(try await mesh.request([], to: mesh.id, timeout: .seconds(60), options: options) == [UInt8(number)])
    }
    await mesh.shutdown()
  }
}
