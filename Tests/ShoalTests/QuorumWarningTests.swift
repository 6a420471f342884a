import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// The warnings of members that use locks or jobs without a quorum.
@Suite(.timeLimit(.minutes(20))) struct QuorumWarningTests {
  @Test(
    "each member warns once of locks and once of jobs, unless it has a quorum", .enabled(if: isOptimised),
    arguments: [Quorum.none, .expectedSize(3), .voters(["node-0", "node-1", "node-2"])])
  func warnings(quorum: Quorum) async throws {
    try await withStores(3, copies: 3) {
      $0.coordination.quorum = quorum
    } test: { cluster in
      // Member 0 works in Swift, member 1 for outside programs, and member 2 only plans jobs.
      let dispatcher = JobDispatcher(JobScheduler("mails", on: cluster[1], of: Int.self))
      for name in ["a", "b"] {
        try await ClusterLock(name, on: cluster[0]).withLock { _ in }
        cluster.task(on: 0) { await JobScheduler(name, on: $0, of: Int.self).run { _, _ in } }
        _ = try await LeasedLock(name, on: cluster[1]).take(for: .seconds(1), waiting: .zero)
        _ = try await dispatcher.take(for: .seconds(1), waiting: .zero)
        try await JobScheduler(name, on: cluster[2], of: Int.self).schedule("1", 1)
        try await cluster.run(for: .seconds(61))
      }
      for warning in ["a lock is used without a quorum", "jobs are used without a quorum"] {
        let counts = (0..<3).map { cluster.logCount(with: warning, "node-\($0)", "--expected-size") }
        #expect(counts == (quorum == .none ? [1, 1, 0] : [0, 0, 0]))
      }
    }
  }
}
