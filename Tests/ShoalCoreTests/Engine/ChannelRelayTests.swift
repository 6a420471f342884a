import ShoalCore
import Testing

/// The bounds of a member that relays connections for others.
struct ChannelRelayTests {
  private static let members = (1...2).map { (number: UInt32) in
    MemberRecord(
      id: NodeID(high: UInt64(number) << 32, low: 1), incarnation: 1, seniority: UInt64(number) + 1, role: .member,
      versions: .current, salt: 1, endpoint: Endpoint(v4: 0x0A00_0001 + number, port: 1), name: "m\(number)", tags: [:],
      supersedes: nil)
  }

  private static func helper() -> LoneNode {
    var node = LoneNode(name: "helper", seed: 5)
    for member in members { node.meet(member) }
    return node
  }

  @discardableResult
  private static func ask(_ node: inout LoneNode, from peer: NodeID = members[0].id, for target: NodeID = members[1].id)
    -> StreamID
  {
    let id = node.openStream(from: peer)
    node.deliver(WireSamples.bytes(of: .relay(to: target)), on: id)
    return id
  }

  @Test("it relays only between two other members, and 128 connections at most")
  func limit() {
    var node = Self.helper()
    let (own, outsider) = (node.engine.myself.id, NodeID(high: 9, low: 9))
    Self.ask(&node, from: outsider)
    for target in [own, outsider, Self.members[0].id] { Self.ask(&node, for: target) }
    let refused = node.engine.counters.relaysRefused
    for _ in 0..<130 { Self.ask(&node) }
    let count = node.engine.relayCount
    #expect(refused == 4 && count == 128)
  }

  @Test("it closes a connection whose target takes nothing, before more than 32 MiB wait")
  func backlog() throws {
    var node = Self.helper()
    let inbound = Self.ask(&node)
    let dialled = node.answerDial(as: Self.members[1].id)
    node.engine.streamWritable(try #require(dialled), false)
    node.deliver([FrameType.channel.rawValue], on: inbound)
    var frames = 0
    while node.engine.relayCount == 1, frames < 2_000 {
      node.deliver([UInt8](repeating: 0, count: 32 << 10), on: inbound)
      node.clear()
      frames += 1
    }
    #expect(frames == 1_025)
  }
}
