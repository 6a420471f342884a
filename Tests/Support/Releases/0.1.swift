// A program for Shoal 0.1. It must compile with every later release; `make upgrade` tries.
import Shoal

struct Quote: Codable { var id: Int }
struct Price: Codable { var cents: Int }

func configure() -> MeshConfiguration {
  var configuration = MeshConfiguration(name: "a", clusterID: "orders", key: nil, bind: "127.0.0.1:0", seeds: [])
  configuration.insecure = true
  configuration.core = .wan
  configuration.core.detection.toleratedFreeze = .seconds(4)
  configuration.core.gossip.fanout = 4
  configuration.core.membership.tombstoneLifetime = .seconds(3_600)
  configuration.core.messaging.messageLimit = 1 << 20
  configuration.core.coordination.quorum = .voters(["a", "b", "c"])
  configuration.core.features.remove(.adaptiveTimeout)
  configuration.handlers.onRequest(Quote.self) { quote, _ in Price(cents: quote.id) }
  configuration.handlers.onTopic(Topic("prices"), of: Price.self) { price, message in print(price, message.publisher) }
  configuration.handlers.onBreak { peer, end in print(peer, end) }
  return configuration
}

func talk(on mesh: Mesh, to member: Member, bytes: [UInt8]) async throws {
  let price: Price = try await mesh.request(Quote(id: 7), to: member.id, deadline: .seconds(5))
  let reply = try await mesh.request(bytes, to: member.id, deadline: .seconds(5))
  let receipts = [
    try await mesh.broadcast(bytes, deadline: .seconds(1)), try await mesh.broadcast(price, deadline: .seconds(1)),
    try await mesh.publish(bytes, to: Topic("prices"), deadline: .seconds(1)),
    try await mesh.publish(price, to: Topic("prices", order: .total), deadline: .seconds(1)),
  ]
  print(reply, receipts.map(\.missing.count))
  print(try await mesh.ping(member.id, over: .datagram, deadline: .seconds(1)))
  do { try await mesh.send(bytes, to: member.id, options: .acknowledged) } catch {
    switch error.code {
    case .notDelivered: print("it never will")
    case .deadlineExceeded: print("too late")
    default: print(error.message)
    }
  }
}

func operate(_ mesh: Mesh) async throws {
  let phase: EnginePhase = mesh.phase
  print(phase, try await mesh.elect(within: .seconds(10)).epoch)
  try await mesh.whileCoordinating { _ in print(try mesh.fencingToken()) }
  try await mesh.leave(flushingFor: .seconds(5))
}

func visit(_ client: MeshClient, _ member: Member) async throws {
  try client.sendOneWay([1], to: member.id)
  await client.close(flushingFor: .seconds(1))
}
