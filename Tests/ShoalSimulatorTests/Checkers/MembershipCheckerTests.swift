import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Scenarios in which the checkers of membership and elections find the planted bugs, and nothing in the shipped code.
@Suite struct MembershipCheckerTests {
  /// The coordinator's machine stands still for longer than it takes to hold it dead, and for less than its lease.
  private static func frozenCoordinator(_ seed: UInt64) -> Scenario {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    configuration.coordination.leaseTime = .seconds(10)
    return Scenario(
      seed: seed, nodes: 5, configuration: configuration, length: .seconds(40),
      faults: [.from(.seconds(20), for: .seconds(8), .freeze("node-0"))])
  }

  @Test("random faults break no rule", .enabled(if: isOptimised))
  func sound() { Scenario.expectSound(1...LongSearch.seeds(4, long: 16)) { Scenario(seed: $0) } }

  @Test("a frozen coordinator keeps its lease to itself", .enabled(if: isOptimised))
  func frozen() { Scenario.expectSound(1...2, Self.frozenCoordinator) }
}
