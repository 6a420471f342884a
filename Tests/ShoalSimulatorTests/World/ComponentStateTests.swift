import ShoalSimulator
import TestSupport
import Testing

/// Counts up, and sends each count to the other members once it is kept.
private struct Counter: Component {
  static let name = "counter"

  private(set) var count: UInt8 = 0
  /// The highest count that another member has sent.
  private(set) var highestHeard: UInt8 = 0

  mutating func restore(_ state: [UInt8]) { count = state[0] }

  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
    if case .admitted = event { context.wake(after: .milliseconds(1)) }
  }

  mutating func wake(in context: inout ComponentContext) {
    count = min(count + 1, 250)
    context.keep([count])
    context.sendToAll([count])
    context.wake(after: .milliseconds(100))
  }

  mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
    highestHeard = max(highestHeard, message[0])
  }
}

@Suite struct ComponentStateTests {
  @Test(
    "a component never tells others what its next process does not know any more", .enabled(if: isOptimised),
    arguments: 1...20)
  func promises(seed: UInt64) {
    let world = World(seed: seed)
    world.components = [Counter()]
    world.start(2)
    world.run(for: .seconds(10))
    // One of the two members counts on. For some seeds, the other one crashes between writing a count and sending it.
    world.schedule([.at(world.now + .microseconds(Int64(seed) * 4_900), .crash("node-1"))])
    world.run(for: .seconds(1))
    let heard = world.withComponent(Counter.self, at: "node-0") { counter, _ in counter.highestHeard } ?? 0
    #expect(heard > 10)
    world.schedule([.at(world.now + .milliseconds(1), .restart("node-1"))])
    world.run(for: .milliseconds(2))
    let restored = world.withComponent(Counter.self, at: "node-1") { counter, _ in counter.count } ?? 0
    #expect(restored >= heard)
  }
}
