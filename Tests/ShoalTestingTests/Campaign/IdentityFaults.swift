import Shoal
import ShoalCore
import ShoalTesting
import Testing

/// Draws bans and expiries between the faults of a campaign, and checks that they keep their victims out.
struct IdentityFaults {
  let cluster: TestCluster
  let issuer: Issuer

  func play(rounds: Int) async throws {
    var random = PRNG(seed: cluster.seed)
    for _ in 0..<rounds {
      try await cluster.injectFaults(for: .seconds(10))
      try await cluster.settle(within: .seconds(400))
      var names = cluster.members.map(\.myself.name)
      random.shuffle(&names)
      if random.below(2) == 0 {
        try await ban(names[0], at: names[1], missedBy: names[2], for: .milliseconds(random.below(8_000)))
      } else {
        try await expire(names[0], after: .seconds(2 + random.below(8)))
      }
      try await cluster.settle(within: .seconds(400))
    }
  }

  private func ban(_ victim: String, at author: String, missedBy paused: String, for pause: Duration) async throws {
    cluster.pause(paused)
    let ban = cluster.task(on: author) { try await $0.ban(victim) }
    try await cluster.run(for: .seconds(2))
    for member in cluster.members where ![victim, paused].contains(member.myself.name) {
      try #require(member.bans.map(\.name) == [victim] && !member.members.contains { $0.name == victim })
    }
    try await cluster.run(for: pause)
    cluster.resume(paused)
    _ = try await ban.value
    try await cluster.wait { !cluster[paused].bans.isEmpty && cluster[victim].phase == .stopped }
    try #require(await cluster.isRefusedAsBanned(victim))
    try #require(try await cluster[author].unban(victim).isEmpty)
    try await cluster.wait { cluster.members.allSatisfy(\.bans.isEmpty) }
    try await cluster.restart(victim)
  }

  private func expire(_ victim: String, after lifetime: Duration) async throws {
    try issuer.issue(victim, at: cluster.elapsed, validFor: lifetime)
    try await cluster.wait {
      cluster.members.allSatisfy { $0.myself.name == victim || !$0.members.contains { $0.name == victim } }
    }
    try issuer.issue(victim, at: cluster.elapsed)
  }
}
