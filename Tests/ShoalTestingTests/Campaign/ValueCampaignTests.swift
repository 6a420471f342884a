import Distributed
import Foundation
import Shoal
import ShoalActors
import ShoalCRDT
import ShoalCore
import ShoalRaft
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

private typealias Sample = Codable & Equatable & Sendable

private struct Record: Sample {
  var note: String?
  var rows: [[Int?]?]
  var flags: [Bool: Data]
}

private struct Cells<Value: Sample>: RaftStateMachine, Codable {
  static var name: String { "cells" }
  var values: [Value] = []

  mutating func apply(_ value: Value) -> Value {
    values.append(value)
    return value
  }
}

distributed actor ValueKeeper {
  typealias ActorSystem = MeshActorSystem
  private let kept = Persisted("kept", default: [UInt8]?.some([9]))

  distributed func list(_ list: [String]) -> [String] { list }

  distributed func keep(_ bytes: [UInt8]?) async throws -> [UInt8]? {
    try await kept.update { $0 = bytes }
    return kept.value
  }
}

/// Sends awkward values through every typed API. Each must arrive as it was sent.
@Suite(.timeLimit(.minutes(20))) struct ValueCampaignTests {
  private final class Arrivals<Value: Sample>: Sendable {
    let all = Mutex<[String: [Value]]>([:])

    func note(_ value: Value, by way: String) { all.withLock { $0[way, default: []].append(value) } }
  }

  @Test("every value arrives as it was sent", arguments: randomSeeds("SHOAL_VALUE_SEEDS", count: 10))
  func arrives(seed: UInt64) async throws {
    var random = PRNG(seed: seed)
    func number() -> Int { [0, -1, .max, .min, Int(truncatingIfNeeded: random.next())][Int(random.next() % 5)] }
    func text() -> String { ["", "null", "[]", "\"\\\u{0}", "é🐟"][Int(random.next() % 5)] }
    func list<Element>(_ element: () -> Element) -> [Element] { (0..<random.next() % 4).map { _ in element() } }
    func bytes() -> [UInt8] { list { UInt8(truncatingIfNeeded: random.next()) } }
    func maybe<Value>(_ value: Value) -> Value? { random.next() % 2 == 0 ? nil : value }
    func record() -> Record {
      Record(note: maybe(text()), rows: list { maybe(list { maybe(number()) }) }, flags: [true: Data(bytes())])
    }
    switch seed % 10 {
    case 0: try await play([list(text), [], [""]], seed: seed)
    case 1: try await play([bytes(), [], Array("[1".utf8), Array("null".utf8)], seed: seed)
    case 2: try await play([bytes(), nil, []] as [[UInt8]?], seed: seed)
    case 3: try await play([text(), nil, maybe(text())], seed: seed)
    case 4: try await play([list { maybe(number()) }, [], [nil]], seed: seed)
    case 5: try await play([[[number()]: text(), []: text()], [:]] as [[[Int]: String]], seed: seed)
    case 6: try await play([Set(list(number)), []], seed: seed)
    case 7: try await play([Data(bytes()), Data()], seed: seed)
    case 8: try await play([list(bytes), [], [[]]], seed: seed)
    default: try await play([record(), Record(rows: [], flags: [:]), record()], seed: seed)
    }
  }

  private func play<Value: Sample>(_ values: [Value], seed: UInt64) async throws {
    let (arrivals, topic, jobs) = (Arrivals<Value>(), Topic("values"), Arrivals<Value>())
    try await TestCluster.run(members: 3, seed: seed) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      configuration.components = [RaftGroup(Cells<Value>(), initialVoters: ["node-0", "node-1", "node-2"])]
      DurableTopics.register(in: &configuration.handlers)
    } service: { mesh in
      await JobScheduler("jobs", on: mesh, of: Value.self).run { job, _ in jobs.note(job, by: "job") }
    } test: { cluster in
      let (sender, receiver, client) = (cluster[0], cluster[1], try await cluster.connectClient())
      receiver.handlers.onMessage(Value.self) { value, _ in arrivals.note(value, by: "message") }
      receiver.handlers.onRequest(Value.self) { value, _ in value }
      receiver.handlers.onTopic(topic, of: Value.self) { value, _ in arrivals.note(value, by: "topic") }
      _ = cluster.task {
        for await (value, _) in client.subscribe(to: topic, of: Value.self) { arrivals.note(value, by: "client") }
      }
      try await cluster.run(for: .seconds(2))
      let (log, map) = (DurableTopic("log", on: client, of: Value.self), ORMap<Int, Value>.self)
      for (place, value) in values.enumerated() {
        try await sender.send(value, to: receiver.id, options: .acknowledged)
        try await client.send(value, to: receiver.id, options: .acknowledged)
        _ = try await sender.broadcast(value)
        _ = try await sender.publish(value, to: topic)
        _ = try await client.publish(value, to: topic)
        arrivals.note(try await client.request(value, to: receiver.id, expecting: Value.self), by: "request")
        try await client.store("values", of: Value.self).set("key", value)
        let stored = try await receiver.store("values", of: Value.self).get("key")
        if let stored { arrivals.note(stored.value, by: "store") }
        for publication in try await log.read(from: log.publish(value)) {
          arrivals.note(try publication.value, by: "durable topic")
        }
        arrivals.note(try await sender.raft(Cells<Value>.self).propose(value), by: "Raft")
        try sender.replicated("map", of: map).update { $0[place] = .some(value) }.get()
        try await JobScheduler("jobs", on: sender, of: Value.self).schedule("\(place)", value)
        try await cluster.run(for: .seconds(2))
      }
      let replica = receiver.replicated("map", of: map)
      try await replica.load()
      try await cluster.run(for: .seconds(5))
      for entry in replica.value.entries.sorted(by: { $0.key < $1.key }) { arrivals.note(entry.value, by: "CRDT") }
      for value in try await receiver.raft(Cells<Value>.self).read({ $0.values }) {
        arrivals.note(value, by: "replica")
      }
      for value in jobs.all.withLock({ $0["job"] ?? [] }) { arrivals.note(value, by: "job") }
    }
    let counts = ["message": 3, "topic": 2, "client": 1]
    for way in counts.keys.sorted() + ["request", "store", "durable topic", "Raft", "replica", "CRDT", "job"] {
      let expected = values.flatMap { repeatElement($0, count: counts[way] ?? 1) }
      #expect(
        arrivals.all.withLock { $0[way] } == expected,
        "\(way); repeat with SHOAL_VALUE_SEEDS=\(seed) make test ONLY=ValueCampaignTests")
    }
  }

  @Test("a subscriber of bytes decodes an array that its publisher has encoded; a message's bytes stay as they are")
  func encodedBytes() async throws {
    let (arrivals, topic, text) = (Arrivals<[UInt8]>(), Topic("values"), Array("[1]".utf8))
    try await TestCluster.run(members: 2) { cluster in
      cluster[1].handlers.onTopic(topic, of: [UInt8].self) { value, _ in arrivals.note(value, by: "topic") }
      cluster[1].handlers.onMessage([UInt8].self) { value, _ in arrivals.note(value, by: "message") }
      _ = try await cluster[0].publish(text, to: topic)
      try await cluster[0].send(text, to: cluster[1].id)
      try await cluster.run(for: .seconds(1))
    }
    #expect(arrivals.all.withLock { $0 } == ["topic": [[1]], "message": [text]])
  }

  @Test("actors get, keep and return empty and absent values")
  func actors() async throws {
    try await TestCluster.run(members: 1) { cluster in
      try MeshActorSystem(cluster[0]).host(ValueKeeper.self) { _, actors in ValueKeeper(actorSystem: actors) }
      let keeper = try MeshActorSystem(await cluster.connectClient()).actor(ValueKeeper.self, "key")
      for list in [["a"], []] { #expect(try await keeper.list(list) == list) }
      for bytes in [[1], nil, []] as [[UInt8]?] { #expect(try await keeper.keep(bytes) == bytes) }
    }
  }
}
