import Shoal
import ShoalTesting
import Synchronization
import Testing

/// The report of a member about its cluster's health, from plain facts.
struct HealthTests {
  private static func health(
    _ change: (inout ClusterHealthInputs) -> Void, keys changeKeys: (inout PartitionFacts) -> Void = { _ in }
  ) -> ClusterHealth {
    var (facts, keys) = (ClusterHealthInputs(name: "db-1"), PartitionFacts(partitions: 256, copies: 2))
    (facts.living, facts.quorum, keys.byteLimit) = (5, .init(size: 3, missing: []), 1_000)
    change(&facts)
    changeKeys(&keys)
    facts.add(keys)
    return ClusterHealth(facts)
  }

  @Test("a cluster in which nothing is missing is well")
  func well() {
    let health = Self.health { _ in }
    #expect(health.level == .well && health.findings == [])
    #expect(
      health.summary
        == "All 5 members are alive, 3 of 3 voters are up, and every key has 2 replicas. The cluster tolerates 1 more failure."
    )
  }

  @Test("voters that are away are named, and so is how many of them have to come back")
  func voters() {
    let failing = Self.health {
      $0.quorum?.missing = ["db-2", "db-3 (no member has this name; did you mean db3?)"]
      $0.hasCoordinator = false
    }
    #expect(failing.level == .failing)
    #expect(
      failing.summary
        == "Quorum lost. 2 of 3 voters are down: db-2, db-3 (no member has this name; did you mean db3?). There is no coordinator, and stores are unavailable. Start one of them. If they are gone for good, run \"shoal recover\"."
    )
    let degraded = Self.health { $0.quorum?.missing = ["db-2"] }
    #expect(degraded.level == .degraded && degraded.summary.contains("One more failure loses the quorum."))
  }

  @Test("dead members whose tombstones were dropped are counted too")
  func forgottenDead() {
    let health = Self.health { ($0.dead, $0.massFailure.forgotten) = (["a", "b", "c", "d", "e", "f"], 20_000) }
    #expect(health.findings.contains { $0.cause == "a, b, c, d, e and 20001 more died." })
  }

  @Test("a member that the others hold for dead says so, and nothing about the others")
  func heldDead() {
    let health = Self.health {
      $0.links.isHeldDead = true
      $0.dead = ["db-2"]
    }
    #expect(health.level == .failing && health.findings.count == 1)
    #expect(health.summary.hasPrefix("Other members declared db-1 dead after it lost its network several times."))
  }

  @Test("a full store, a full disk, a lost zone and lost keys each have their cause and a next step, the worst first")
  func others() {
    let health = Self.health {
      $0.diskFailure = "no space left on device"
      $0.dead = ["eu2-a", "eu2-b"]
      $0.massFailure.zones = ["eu2"]
    } keys: {
      $0.usedBytes = 995
      $0.lost = 16
      $0.formerHolders = ["eu2-a"]
    }
    #expect(health.findings.map(\.level) == [.failing, .failing, .degraded, .degraded])
    let causes = health.findings.map(\.cause)
    #expect(
      causes[0] == "16 of 256 partitions have too few live replicas."
        && health.findings[0].remedy == "Start eu2-a, or run \"shoal recover\".")
    #expect(causes[1] == "99 % of the store memory of db-1 is in use.")
    #expect(causes[2] == "db-1 cannot write to its disk: no space left on device.")
    #expect(causes[3] == "All members of zone eu2 are dead: eu2-a, eu2-b.")
  }

  @Test("health is failing while keys wait for a silent member, or for a coordinator")
  func unanswered() {
    let stalled = Self.health {
      $0.silent = ["db-2"]
    } keys: {
      $0.stalled = 100
    }
    #expect(stalled.level == .failing && stalled.summary.hasPrefix("100 of 256 partitions wait for db-2."))
    #expect(Self.health { $0.hasCoordinator = false }.level == .degraded)
    #expect(Self.health { ($0.hasCoordinator, $0.isVacancyLong) = (false, true) }.level == .failing)
  }

  @Test("a member that runs with another key is not called dead")
  func otherKey() {
    let health = Self.health { ($0.dead, $0.mismatches) = (["db-2"], ["db-2": "key"]) }
    #expect(health.findings.map(\.cause) == ["db-2 runs with a different key than db-1."])
  }

  @Test("health names a member that keeps entries alone")
  func alone() {
    let health = Self.health { _ in
    } keys: {
      $0.copies = 1
      $0.wantedCopies = 2
    }
    #expect(
      health.summary
        == "Only one member stores entries. No other member has a replica of them. Start another agent with --copies.")
  }

  @Test("a member that is not in its cluster judges nothing else")
  func outside() {
    let health = Self.health {
      $0.joinFailure = "nothing listens at seed 10.0.0.5:7946"
      $0.silent = ["db-2"]
    }
    #expect(health.findings.map(\.level) == [.failing])
    #expect(health.summary.hasPrefix("db-1 has not joined its cluster yet: nothing listens at seed 10.0.0.5:7946."))
  }

  private struct DatabaseAway: Error, CustomStringConvertible { let description = "the database does not answer" }

  @Test(
    "a member whose service is sick, or hangs, leaves its work to others, says why, and takes part again when it is well"
  )
  func healthCheck() async throws {
    enum State { case well, sick, hanging }
    let state = Mutex(State.well)
    let hanging = Mutex<AsyncStream<Void>.Continuation?>(nil)
    try await withCluster(2) { configuration in
      guard configuration.name == "node-0" else { return }
      configuration.healthCheck = HealthCheck(interval: .milliseconds(20), timeout: .milliseconds(100)) {
        switch state.withLock({ $0 }) {
        case .well: break
        case .sick: throw DatabaseAway()
        case .hanging: for await _ in AsyncStream(Void.self, { answer in hanging.withLock { $0 = answer } }) {}
        }
      }
    } test: { cluster in
      let (sick, other) = (cluster[0], cluster[1])
      for (trouble, reason) in [(State.sick, "the database does not answer"), (.hanging, "the health check")] {
        try await cluster.wait { other.coordinator?.coordinator == sick.id }
        state.withLock { $0 = trouble }
        try await cluster.wait { other.isCoordinator && other.member(sick.id)?.isAvailable == false }
        #expect(sick.health.findings.contains { $0.cause.contains("The service at node-0 is unhealthy: \(reason)") })
        state.withLock { $0 = .well }
        try await cluster.wait { other.member(sick.id)?.isAvailable == true }
      }
    }
  }
}
