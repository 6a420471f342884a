import Shoal
import ShoalTesting
import TestSupport
import Testing

// docs: begin
struct PatientWithLaptops: SuspicionPolicy {
  func timeout(for evidence: SuspicionEvidence) -> Duration {
    evidence.suspect.tags["kind"] == "laptop" ? .seconds(20) : evidence.defaultTimeout
  }
}
// docs: end

@Suite("Suspicion policies and extra probes") struct SuspicionPolicyTests {
  private struct Fixed: SuspicionPolicy {
    let seconds: Int
    func timeout(for evidence: SuspicionEvidence) -> Duration { .seconds(seconds) }
  }

  /// Returns the seconds from a power cut, which a health check reports at once, to the declared death.
  private func detection(
    _ policy: some SuspicionPolicy, members: Int = 5, tags: [String: String] = [:],
    before: @escaping @Sendable (TestCluster) async throws -> Void = { _ in }
  ) async throws -> Double {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      ($0.detection.suspicionPolicy, $0.tags, $0.placement) = (policy, tags, nil)
    }
    return try await TestCluster.run(members: members, timeLimit: .seconds(1_000), configure: configure) { cluster in
      try await cluster.run(for: .seconds(10))
      try await before(cluster)
      let (id, start) = (cluster[1].id, cluster.elapsed)
      await cluster.powerOff(1)
      #expect(await cluster[0].probe(id))
      try await cluster.wait(within: .seconds(700)) { cluster[0].member(id)?.status == .dead }
      return (cluster.elapsed - start) / .seconds(1)
    }
  }

  @Test(
    "a policy sets the timeout within its bounds, and cannot shorten it without a witness", .enabled(if: isOptimised))
  func bounds() async throws {
    #expect((2..<2.5).contains(try await detection(LifeguardPolicy())))
    #expect((2..<2.5).contains(try await detection(PatientWithLaptops())))
    #expect((20..<21).contains(try await detection(PatientWithLaptops(), tags: ["kind": "laptop"])))
    #expect((0.1..<0.6).contains(try await detection(Fixed(seconds: -1))))
    #expect((600..<601).contains(try await detection(Fixed(seconds: .max))))
    #expect(try await detection(Fixed(seconds: 0), members: 2) >= 6)
  }

  @Test("phi accrual is quick on a steady network, and patient after late answers")
  func phi() async throws {
    #expect((1..<1.5).contains(try await detection(PhiAccrualPolicy())))
    let late = try await detection(PhiAccrualPolicy()) { cluster in
      for round in 0..<20 {
        cluster.pause(round % 5)
        try await cluster.run(for: .seconds(5))
        cluster.resume(round % 5)
        try await cluster.run(for: .seconds(1))
      }
      #expect(!cluster.timeline.contains { $0.contains("member died") })
    }
    #expect(late > 4)
  }

  @Test("extra probes find a death early, and never kill a member behind a broken link")
  func probes() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      ($0.detection.suspicionPolicy, $0.detection.probeInterval, $0.placement) = (Fixed(seconds: 0), .seconds(600), nil)
    }
    try await TestCluster.run(members: 5, configure: configure) { cluster in
      cluster.partition([0], from: [1])
      for _ in 0..<100 {
        await cluster[0].probe(cluster[1].id)
        try await cluster.run(for: .milliseconds(50))
      }
      #expect(!cluster.timeline.contains { $0.contains("suspected") || $0.contains("member died") })
      await cluster.crash(2)
      try await cluster.run(for: .seconds(3))
      #expect(await cluster[0].probe(cluster[2].id))
      try await cluster.wait(within: .seconds(2)) { cluster[0].members.count == 4 }
      for id in [cluster[0].id, cluster[2].id, NodeID(high: 1, low: 1)] { #expect(await !cluster[0].probe(id)) }
    }
  }
}
