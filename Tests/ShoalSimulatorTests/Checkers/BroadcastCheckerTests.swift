import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Scenarios in which the checker of publications finds the planted bugs, and nothing in the shipped code.
@Suite struct BroadcastCheckerTests {
  /// Many publications through few relays, and faults that take relays away.
  private static func scenario(_ seed: UInt64) -> Scenario {
    var configuration = CoreConfiguration.local
    configuration.messaging.broadcastFanOut = 2
    configuration.messaging.relayPatience = .milliseconds(500)
    return Scenario(
      seed: seed, nodes: 10, configuration: configuration, length: .seconds(50),
      messages: MessageLoad(interval: .milliseconds(40), largest: 30_000, publishes: 1),
      faults: [
        .from(.seconds(5), for: .milliseconds(600), .resetStreams(.all)),
        .from(.seconds(8), for: .seconds(8), .split([["node-0", "node-1", "node-2"], ["node-3", "node-4"]])),
        .from(.seconds(18), for: .seconds(2), .halfOpenStreams(.all)),
        .at(.seconds(24), .restart("node-3")),
        .at(.seconds(26), .crash("node-4")),
        .from(.seconds(27), for: .milliseconds(600), .resetStreams(.all)),
        .from(.seconds(30), for: .seconds(7), .cut(.from("node-1", to: "node-2"))),
        .from(.seconds(39), for: .seconds(4), .pause("node-5")),
        .at(.seconds(44), .restart("node-6")),
      ])
  }

  @Test("no rule is broken, and relays really fail", .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"))
  func sound() {
    let faults = Scenario.expectSound(1...8, Self.scenario)
    #expect(faults.publications > 1_000 && faults.publicationsReceived > 5_000)
    #expect(faults.publicationsRerouted > 0 && faults.sessionsBroken > 0)
  }

  @Test("a user of the world publishes by name, and everybody else gets it once")
  func byName() {
    let world = World(seed: 4)
    world.start(40)
    world.run(until: \.isOneView, limit: .seconds(60))
    #expect(world.publish([1, 2, 3], from: "node-7", to: Topic("orders")))
    #expect(!world.publish([1], from: "nobody", to: Topic("orders")))
    world.run(for: .seconds(2))
    #expect(world.faults.publicationsReceived == 39)
    #expect(world.verify().isEmpty)
  }
}
