import Shoal
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Topics of clients on real sockets.
@Suite(.timeLimit(.minutes(5))) struct ClientTopicSocketTests {
  private static func text(_ message: TopicMessage) -> String { String(decoding: message.bytes, as: UTF8.self) }

  private static func configure(_ configuration: inout MeshClientConfiguration) {
    configuration.client.refreshInterval = .milliseconds(50)
  }

  /// Connects a client to a member on sockets.
  private static func connect(to node: Mesh) async throws -> MeshClient {
    var configuration = MeshClientConfiguration(clusterID: "test")
    configure(&configuration)
    configuration.logger = LogLines().logger
    return try await MeshClient.connect(
      to: [node.endpoint.description], key: node.configuration.key, configuration: configuration)
  }

  /// Publishes until a process gets it, because the subscription of a client takes a moment to reach its member.
  private static func reaches(_ process: String, _ record: SeenTexts, from node: Mesh, _ topic: Topic) async -> Bool {
    let count = record.all(process).count
    for _ in 0..<12_000 {
      _ = try? await node.publish(Array("ready".utf8), to: topic)
      if record.all(process).count > count { return true }
      try? await node.clock.sleep(for: .milliseconds(5))
    }
    return false
  }

  @Test("a client's publications reach all members and other clients in order", arguments: TopicOrder.allCases)
  func publishing(order: TopicOrder) async throws {
    let nodes = try await MeshHarness.cluster(3, key: MeshHarness.key())
    for node in nodes { #expect(await node.sees(3)) }
    let topic = Topic("orders", order: order)
    let record = SeenTexts()
    let client = try await Self.connect(to: nodes[0])
    let other = try await Self.connect(to: nodes[1])
    client.handlers.onTopic(topic) { record.note(Self.text($0), at: "client") }
    other.handlers.onTopic(topic) { record.note(Self.text($0), at: "other") }
    for node in nodes { node.handlers.onTopic(topic) { record.note(Self.text($0), at: node.myself.name) } }
    for process in ["client", "other"] { #expect(await Self.reaches(process, record, from: nodes[2], topic)) }
    let sent = (0..<50).map { "\($0)" }
    for text in sent {
      let receipt = try await client.publish(Array(text.utf8), to: topic, timeout: .seconds(60))
      #expect(receipt.isComplete && receipt.acknowledged == nodes.map(\.id).sorted())
    }
    for process in ["other"] + nodes.map(\.myself.name) {
      #expect(await nodes[0].waitsFor { record[process].count >= sent.count })
      #expect(record[process] == sent)
    }
    #expect(await Self.reaches("client", record, from: nodes[2], topic))
    // As at members, only total order brings publishers their own publications.
    #expect(record["client"] == (order == .total ? sent : []))
    await client.close()
    await other.close()
    await MeshHarness.shutdown(nodes)
  }

  @Test("a client that handles nothing for long is told what it has missed, and others lose nothing by it")
  func slowClient() async throws {
    let nodes = try await MeshHarness.cluster(1, key: MeshHarness.key())
    let topic = Topic("files")
    let record = SeenTexts()
    let (doors, door) = AsyncStream.makeStream(of: Void.self)
    let slow = try await Self.connect(to: nodes[0])
    let quick = try await Self.connect(to: nodes[0])
    slow.handlers.onTopic(topic) { message in
      record.note("ready", at: "slow")
      if message.bytes.count > 5 { for await _ in doors {} }
      if message.missed > 0 { record.note("missed", at: "slow") }
      if message.bytes == [2] { record.note("last", at: "slow") }
    }
    quick.handlers.onTopic(topic) { message in
      record.note(message.bytes.count > 5 ? "file" : "ready", at: "quick")
      if message.missed > 0 { record.note("missed", at: "quick") }
    }
    for process in ["slow", "quick"] { #expect(await Self.reaches(process, record, from: nodes[0], topic)) }
    // The member keeps 16 MiB for its clients.
    for number in 1...80 {
      _ = try await nodes[0].publish([UInt8](repeating: 1, count: 262_144), to: topic)
      #expect(await nodes[0].waitsFor { record["quick"].count == number })
    }
    _ = try await nodes[0].publish([2], to: topic)
    door.finish()
    #expect(await nodes[0].waitsFor { record["slow"] == ["missed", "last"] })
    #expect(record["quick"] == Array(repeating: "file", count: 80))
    await slow.close()
    await quick.close()
    await MeshHarness.shutdown(nodes)
  }
}
