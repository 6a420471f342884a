import ShoalCore
import Testing

/// A joiner whose only seed is a load balancer, which may lead it to itself.
struct BalancerTests {
  private static let seeds: [SeedAddress] = [.endpoint(Endpoint(v4: 0x0A00_0064, port: 1))]
  private static let (lower, higher) = (NodeID(high: 1, low: 1), NodeID(high: .max, low: 1))

  /// Answers the joiner's dials as the given processes in turn, none of which is a member. Nil is the joiner itself.
  private static func phase(after turns: [NodeID?]) -> NodePhase {
    var node = LoneNode(name: "a", seed: 5, seeds: seeds)
    let own = node.engine.myself.id
    for turn in 0..<200 where node.engine.phase == .joining {
      if node.engine.isBetweenJoinRounds { node.advance(by: .seconds(2)) }
      let peer = turns[turn % turns.count]
      guard let id = node.answerDial(as: peer ?? own), peer != nil else { continue }
      node.deliver(WireSamples.bytes(of: .refused(.notAdmitted)), on: id)
    }
    return node.engine.phase
  }

  @Test("it founds the cluster when it finds only itself, or joiners with higher NodeIDs")
  func founds() {
    #expect(Self.phase(after: [nil]) == .admitted)
    #expect(Self.phase(after: [nil, Self.higher]) == .admitted)
  }

  @Test("it founds none while a joiner with a lower NodeID is behind the balancer")
  func waits() { #expect(Self.phase(after: [nil, nil, Self.higher, nil, Self.lower]) == .joining) }
}
