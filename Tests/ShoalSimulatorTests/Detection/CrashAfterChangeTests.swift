import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// A process is killed just after something else has changed, as in a rolling restart or a crash loop.
@Suite struct CrashAfterChangeTests {
  enum Change: CaseIterable { case none, leave, join, crash, itself }

  /// The longest time until all members know of the death, for crashes at many moments of a probe period.
  private func slowest(after change: Change, nodes: Int) -> Duration {
    var slowest = Duration.zero
    for moment in 0..<40 {
      let world = World(seed: UInt64(moment + 1), sealing: .counted)
      world.start(nodes)
      world.run(until: \.isOneView, limit: .seconds(60))
      world.run(for: .seconds(10) + .milliseconds(137 * moment))
      var victim = "node-2"
      switch change {
      case .none: break
      case .leave: world.leave("node-5")
      case .join: world.join("late", through: ["node-0"])
      case .crash: world.crash("node-5")
      case .itself:
        world.join("late", through: ["node-0"])
        world.run(until: { $0.members(at: "node-1").contains { $0.name == "late" } }, limit: .seconds(10))
        victim = "late"
      }
      world.run(for: .milliseconds(90 * (moment % 11) + 1_000 * (moment / 10)))
      world.crash(victim)
      let time = world.run(until: { $0.everyone(holds: victim, as: .dead) }, limit: .seconds(30))
      slowest = max(slowest, time ?? .seconds(30))
    }
    return slowest
  }

  @Test(
    "every member is probed in every period, whatever has just changed", .enabled(if: isOptimised),
    arguments: Change.allCases, [6, 7, 20])
  func killed(after change: Change, nodes: Int) {
    let time = slowest(after: change, nodes: nodes)
    // The first victim may be the prober of the second, and is missed only once its own death is known.
    #expect(time < .milliseconds(change == .crash ? 1_400 : 1_200), "\(change), \(nodes) nodes: \(time)")
  }
}
