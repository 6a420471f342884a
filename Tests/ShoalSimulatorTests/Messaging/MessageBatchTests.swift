import ShoalCore
import Testing

@Suite("Batches of messages") struct MessageBatchTests {
  @Test("each message of a batch arrives once or gets its own outcome, whatever breaks", arguments: 0..<24)
  func faults(seed: UInt64) {
    var configuration = MessagingConfiguration()
    // Small windows cut batches in the middle.
    configuration.receiveLimit = 20_000
    let world = MessagingWorld(seed: seed, nodes: 2, configuration: configuration)
    let (sender, receiver) = (world.nodes[0], world.nodes[1])
    sender.kind = .send
    var sent = 0
    for _ in 0..<40 {
      let sizes = (0..<1 + world.random.below(120)).map { _ in [0, 100, 127, 128, 1_024][world.random.below(5)] }
      if world.send(from: sender, to: receiver, batch: sizes, name: ["", "a", "é"][world.random.below(3)]) == nil {
        sent += sizes.count
      }
      if world.send(from: sender, to: receiver, bytes: world.random.below(2) * 40_000) == nil { sent += 1 }
      world.run(for: .milliseconds(UInt64(world.random.below(60))))
      if world.random.below(4) == 0 { for link in world.openLinks { world.breakLink(link) } }
      guard world.random.below(6) == 0 else { continue }
      world.holdGone(receiver, at: sender)
      world.holdLiving(receiver, at: sender)
    }
    world.run(for: .seconds(60))
    world.ledger.close()
    #expect(world.ledger.findings.isEmpty)
    #expect(world.ledger.outcomes.values.reduce(0, +) == sent)
    #expect(receiver.batchesReceived > 0)
    let (waiting, counters) = (sender.messenger.waitingCost, sender.messenger.counters)
    #expect(waiting == 0)
    #expect(counters.messagesAccepted == sent && Int(counters.messagesDelivered) == world.ledger.outcomes[.delivered])
  }

  @Test("the waiting messages of components take no room that the application was promised")
  func componentsLeaveRoom() {
    var configuration = MessagingConfiguration()
    configuration.outboxLimit = 64 << 10
    let world = MessagingWorld(seed: 1, nodes: 2, configuration: configuration)
    let (sender, receiver) = (world.nodes[0], world.nodes[1])
    for _ in 0..<2 {
      sender.kind = .component
      #expect(world.send(from: sender, to: receiver, bytes: 40_000) == nil)
      sender.kind = .send
      #expect((0..<3).map { _ in world.send(from: sender, to: receiver, bytes: 30_000) } == [nil, nil, .full])
      sender.kind = .component
      #expect(world.send(from: sender, to: receiver, bytes: 1) == .full)
      world.run(for: .seconds(5))
    }
  }
}
