import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Scenarios in which the checker of total order finds the planted bugs, and nothing in the shipped code.
@Suite struct OrderCheckerTests {
  /// Many publications, and faults that separate coordinators from all or some members.
  private static func scenario(_ seed: UInt64) -> Scenario {
    var configuration = CoreConfiguration.local
    configuration.messaging.broadcastFanOut = 2
    configuration.messaging.relayPatience = .milliseconds(500)
    return Scenario(
      seed: seed, nodes: 8, configuration: configuration, length: .seconds(60),
      messages: MessageLoad(interval: .milliseconds(30), largest: 30_000, publishes: 1),
      faults: [
        .at(.seconds(8), .crash("node-0")),
        .from(.seconds(16), for: .seconds(8), .split([["node-1", "node-2", "node-5"], ["node-3", "node-4"]])),
        .from(.seconds(30), for: .seconds(6), .pause("node-1")),
        .from(.seconds(40), for: .seconds(6), .cut(.between("node-2", and: "node-3"))),
        .at(.seconds(50), .crash("node-2")),
        .at(.seconds(54), .restart("node-3")),
      ])
  }

  /// Many publications, some of which are always under way, while one coordinator after the other crashes, abdicates or leaves. There are no other
  /// faults.
  private static func handovers(_ seed: UInt64) -> Scenario {
    var conditions = NetworkConditions.lan
    conditions.latency = .milliseconds(20)
    conditions.jitter = .milliseconds(60)
    return Scenario(
      seed: seed, nodes: 8, seeds: 8, configuration: .wan, conditions: conditions, length: .seconds(90),
      messages: MessageLoad(interval: .milliseconds(30), largest: 30_000, publishes: 1),
      faults: [
        .at(.seconds(45), .crash("node-0")), .at(.seconds(52), .cutPower("node-1")),
        .at(.seconds(66), .abdicate(.everyone)), .at(.seconds(69), .elect("node-5")),
        .at(.seconds(72), .leave("node-2")),
      ])
  }

  @Test(
    "nobody loses its place because coordinators crash, leave or make room, however much is on its way",
    .enabled(if: isOptimised))
  func kept() {
    let faults = Scenario.expectSound(1...3, Self.handovers)
    #expect(faults.ordersBroken == 0 && faults.publicationsOrdered > 2_000 && faults.ordersHandedOver > 40)
  }

  @Test("no rule is broken, and orders really change hands", .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"))
  func sound() {
    let faults = Scenario.expectSound(1...4, Self.scenario)
    #expect(faults.publicationsOrdered > 2_000 && faults.ordersHandedOver > 10 && faults.ordersBroken > 0)
  }
}
