import Foundation
import Shoal
import ShoalCore
import ShoalTesting
import Synchronization
import TestSupport
import Testing

@Suite("Members with identities")
struct IdentityTests {
  private let issuer: Issuer

  init() throws { issuer = try Issuer() }

  private func run(
    _ count: Int, configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await TestCluster.run(members: count) { configuration in
      issuer.configure(&configuration)
      configuration.handlers.onRequest(Int.self) { number, _ -> Int in number + 1 }
      configure(&configuration)
    } test: { cluster in
      try #require(cluster.isSettled)
      try await test(cluster)
      #expect(cluster.isRepeatable)
    }
  }

  private func answers(_ member: Mesh, to sender: some MessageSender) async -> Bool {
    (try? await sender.request(1, to: member.id, expecting: Int.self)) == 2
  }

  private func refusal(_ body: () async throws -> Any) async -> String {
    do { _ = try await body() } catch { return "\(error)" }
    return ""
  }

  // MARK: Bans

  @Test("a banned member stops within 2 s, and stays out over its restart and that of the whole cluster")
  func ban() async throws {
    try await run(4) { cluster in
      let (begin, banned) = (cluster.elapsed, cluster[3])
      #expect(try await cluster[0].ban("node-3").isEmpty)
      try await cluster.wait { banned.phase == .stopped && cluster.members.allSatisfy { $0.members.count == 3 } }
      #expect(cluster.elapsed - begin < .seconds(2))
      #expect(await cluster.isRefusedAsBanned(3))

      for member in 0..<3 { await cluster.powerOff(member) }
      try await cluster.restart(3, keepingDisk: false)
      for member in 0..<3 { try await cluster.restart(member) }
      try await cluster.run(for: .seconds(30))
      #expect(cluster[3].phase == .joining && cluster[0].members.count == 3)
      #expect((0..<3).allSatisfy { cluster[$0].bans.map(\.name) == ["node-3"] })

      try await cluster[1].unban("node-3")
      try await cluster.wait { cluster.members.count == 4 && cluster.members.allSatisfy { $0.members.count == 4 } }
    }
  }

  @Test("members that were down, paused or cut off during a ban learn it, although its author is gone")
  func away() async throws {
    try await run(6) { configuration in
      configuration.placement = nil
    } test: { cluster in
      await cluster.crash(2)
      cluster.pause(3)
      cluster.partition([4], from: [0, 1, 5])
      let author = cluster[0]
      cluster.task(on: 0) { _ in try await author.ban("laptop") }
      try await cluster.wait { !cluster[1].bans.isEmpty }
      await cluster.crash(0)
      #expect(cluster[4].bans.isEmpty)
      cluster.heal()
      cluster.resume(3)
      try await cluster.restart(2)
      try await cluster.wait(within: .seconds(2)) { cluster.members.allSatisfy { $0.bans.count == 1 } }
    }
  }

  @Test("a member that missed the end of a ban stops neither the unbanned member nor its restart")
  func missedUnban() async throws {
    try await run(3) { configuration in
      configuration.placement = nil
    } test: { cluster in
      try await cluster[0].ban("node-2")
      await cluster.crash(1)
      try await cluster.wait { cluster[0].members.count == 1 }
      try await cluster[0].unban("node-2")
      let unbanned = try await cluster.restart(2)
      cluster.partition([0], from: [1])
      try await cluster.restart(1)
      try await cluster.run(for: .seconds(2))
      #expect(unbanned.phase == .admitted && cluster.timeline.contains { $0.contains("node-2 is banned on node-1") })
      cluster.partition([0], from: [2])
      #expect(try await cluster.restart(2, keepingDisk: false).phase != .stopped)
      cluster.heal()
      try await cluster.settle()
      #expect(cluster.members.count == 3 && cluster[1].bans.isEmpty)
    }
  }

  @Test("a process that is banned during its handshake cannot lift its ban by that handshake")
  func banDuringHandshake() async throws {
    try await run(2) { configuration in
      configuration.placement = nil
    } test: { cluster in
      // The second member prepares a decision that outranks the coming ban, and keeps it from the first one.
      cluster.partition([0], from: [1])
      let end = try issuer.authority.signUnban(of: "node-1", clusterID: "test", at: Issuer.date(after: .seconds(900)))
      try await cluster[1].apply(signedBan: end)
      await cluster.crash(1)
      try await cluster.wait { cluster[0].members.count == 1 }
      cluster.heal()
      cluster.setLink(from: 1, to: 0, delay: .milliseconds(500))
      cluster.task { try await cluster.restart(1) }
      try await cluster.run(for: .milliseconds(1_750))
      let ban = try issuer.authority.signBan(of: "node-1", clusterID: "test", at: Issuer.date(after: cluster.elapsed))
      try await cluster[0].apply(signedBan: ban)
      try await cluster.run(for: .seconds(10))
      #expect(cluster[0].bans.count == 1 && cluster[0].members.count == 1)
    }
  }

  @Test("a banned client loses its connections, and gets no later key")
  func bannedClient() async throws {
    try await run(3) { cluster in
      let (client, other) = (
        try await issuer.connectClient("app", to: cluster), try await issuer.connectClient(to: cluster)
      )
      for member in cluster.members { #expect(await answers(member, to: client)) }
      try await cluster[0].ban("app")
      let key = try ClusterKey.generate()
      _ = try await cluster[1].installKey(key)
      #expect(try await cluster[1].useKey(key.id).unconfirmed.isEmpty)
      for member in cluster.members {
        #expect(await !answers(member, to: client))
        #expect(await answers(member, to: other))
      }
      let changes = cluster.timeline.filter { $0.contains("keyring changed") }
      #expect(changes.count >= 6 && !changes.contains { $0.contains(" app") })
      #expect(cluster.timeline.contains { $0.contains(" app") && $0.contains("app is banned") })
    }
  }

  @Test("clients close their connections to a banned member that does not stop")
  func clientOfBanned() async throws {
    try await run(3) { cluster in
      let client = try await issuer.connectClient(to: cluster)
      for member in cluster.members { #expect(await answers(member, to: client)) }
      cluster.partition([2], from: [0, 1])
      let banned = cluster[2]
      try await cluster[0].ban("node-2")
      try await cluster.run(for: .milliseconds(100))
      #expect(await !answers(banned, to: client))
      #expect(await answers(cluster[1], to: client))
    }
  }

  @Test("after a theft, a name returns with a new certificate, and the stolen one stays banned")
  func onlyNew() async throws {
    try await run(3) { cluster in
      try await cluster[0].ban("node-2")
      try await cluster[0].unban("node-2", onlyNewCertificates: true)
      #expect(await cluster.isRefusedAsBanned(2))
      try issuer.issue("node-2", at: cluster.elapsed)
      try await cluster.restart(2)
      try await cluster.settle()
      #expect(cluster.members.count == 3 && cluster[2].bans.map(\.allowsNewCertificates) == [true])
    }
  }

  @Test("only the CA lifts a ban that it has signed, and an old signature does not undo a newer one")
  func signedBan() async throws {
    try await run(3) { cluster in
      let (mesh, time) = (cluster[0], Issuer.date(after: cluster.elapsed))
      let ban = try issuer.authority.signBan(of: "node-2", clusterID: "test", at: time)
      let forged = try MeshAuthority.generate().signBan(of: "node-1", clusterID: "test", at: time)
      #expect(await refusal { try await mesh.apply(signedBan: forged) }.contains("not signed"))
      #expect(try await mesh.apply(signedBan: ban).isEmpty)
      #expect(await refusal { try await mesh.unban("node-2") }.contains("shoal ca unban"))
      #expect(await refusal { try await mesh.acceptIdentities() }.contains("lift the bans of node-2"))
      #expect(await refusal { try await mesh.ban("node-0") }.contains("cannot ban itself"))
      #expect(await cluster.isRefusedAsBanned(2))
      try await cluster[1].apply(signedBan: issuer.authority.signUnban(of: "node-2", clusterID: "test", at: time + 1))
      #expect(await refusal { try await mesh.apply(signedBan: ban) }.contains("newer ban"))
      try await cluster.restart(2)
      try await cluster.settle()
    }
  }

  // MARK: Roles and names

  @Test("a client can use stores, but cannot join, evict, ban or change keys")
  func roles() async throws {
    try await run(3) { cluster in
      let client = try await issuer.connectClient(to: cluster)
      try await client.store("numbers", of: Int.self).set("one", 1)
      let ban: [UInt8] = [1, 1, 2, 1, 6] + Array("node-1".utf8) + [2, 1, 2, 0]
      let keys: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 9, 0] + Array(repeating: 7, count: 32)
      let requests = [
        (Message.operatorsName, Array(#"{"evict":{"name":"node-1"}}"#.utf8)), (Message.trustName, ban),
        (Message.keysName, keys),
      ]
      func effects(of sender: some MessageSender) async throws -> [Bool] {
        let before = try await cluster[0].checkKeys().sealing
        for (name, payload) in requests {
          var options = SendOptions()
          options.name = name
          _ = try? await sender.request(payload, to: cluster[0].id, options: options)
        }
        try await cluster.run(for: .seconds(1))
        return [
          cluster[1].phase == .stopped, !cluster[0].bans.isEmpty, try await cluster[0].checkKeys().sealing != before,
        ]
      }
      #expect(try await effects(of: client) == [false, false, false])
      #expect(try await effects(of: cluster[2]) == [true, true, true])
    }
  }

  @Test("a member does not start with a client's certificate, or with another member's")
  func wrongCertificate() async throws {
    try await run(2) { cluster in
      try issuer.issue("node-2", role: .client)
      #expect(await refusal { try await cluster.addMember() }.contains("is a client's"))
      issuer.put(try issuer.issue("other"), for: "node-2")
      #expect(await refusal { try await cluster.restart(2) }.contains(#"for the name "other", not "node-2""#))
      #expect(await refusal { try await cluster.connectClient() }.contains("requires identities"))
    }
  }

  // MARK: Certificates that change

  @Test("all members warn before a certificate expires; its member is then refused, and returns once it is renewed")
  func expiry() async throws {
    try issuer.issue("node-2", validFor: .seconds(100))
    try await run(3) { cluster in
      #expect(cluster[0].health.level == .well)
      try await cluster.run(for: .seconds(82) - cluster.elapsed)
      #expect(cluster[0].health.summary.contains("The certificate of node-2 expires at 2026-01-01T00:01:40Z"))
      #expect(cluster[2].metrics.first { $0.name == "shoal_certificate_remaining_seconds" }?.value == 18)
      #expect(await answers(cluster[2], to: cluster[0]))
      try await cluster.run(for: .seconds(21))
      #expect(await !answers(cluster[2], to: cluster[0]))
      try await cluster.wait { cluster[0].members.count == 2 }
      #expect(cluster[2].health.summary.hasPrefix("The certificate of node-2 expired"))
      #expect(cluster[0].health.summary.hasPrefix("The certificate of node-2 expired"))

      try issuer.issue("node-2", at: cluster.elapsed)
      try await cluster.wait(within: .seconds(120)) { cluster.isSettled && cluster[0].health.level == .well }
      #expect(await answers(cluster[2], to: cluster[0]))
    }
  }

  @Test("a client warns once in the last fifth of its certificate's validity, and not after a renewal")
  func clientExpiry() async throws {
    try await run(1) { cluster in
      var warnings: Int { cluster.timeline.count { $0.contains("this client's certificate needs renewal") } }
      // A certificate is valid from five minutes before its issue, so the last fifth of this one begins after 100 s.
      for name in ["client", "renewed"] {
        try issuer.issue(name, role: .client, at: cluster.elapsed, validFor: .seconds(200))
        _ = try await issuer.connectClient(name, to: cluster)
      }
      try await cluster.run(for: .seconds(60))
      #expect(warnings == 0)
      try issuer.issue("renewed", role: .client, at: cluster.elapsed)
      try await cluster.run(for: .seconds(130))
      #expect(warnings == 1)
    }
  }

  @Test("the CA and all keys are replaced without a restart or a failed request, and a wrong file is not used")
  func replacement() async throws {
    try await run(4) { cluster in
      let (next, client) = (try MeshAuthority.generate(), try await issuer.connectClient(to: cluster))
      func everyRequestIsAnswered() async throws {
        for _ in 0..<30 {
          for member in cluster.members {
            try #require(await answers(member, to: cluster[0]))
            try #require(await answers(member, to: client))
          }
          try await cluster.run(for: .milliseconds(100))
        }
      }
      try issuer.issue("node-1", by: next)
      try await everyRequestIsAnswered()
      #expect(cluster.timeline.count { $0.contains("could not reload the identity") } == 1)
      #expect(cluster[1].health.summary.contains("cannot reload its identity"))
      #expect(await cluster[0].restartRisk(of: cluster[1].myself)?.hasPrefix("it would not start again") == true)
      try issuer.issue("node-1")
      issuer.trust([issuer.authority, next])
      try await everyRequestIsAnswered()
      for member in cluster.members { try issuer.issue(member.myself.name, by: next) }
      try issuer.issue("client", role: .client, by: next)
      try await everyRequestIsAnswered()
      issuer.trust([next])
      try await everyRequestIsAnswered()
      #expect(cluster.members.allSatisfy { cluster[0].certificate(of: $0.id)?.authorityID == next.publicKey.id })
      #expect(!cluster.timeline.contains { $0.contains("suspect") })
    }
  }

  // MARK: Moving a running cluster

  @Test(
    "a cluster moves to identities and back under writes; each step names the members that are not ready",
    .enabled(if: isOptimised))
  func migration() async throws {
    let equipped = Mutex<Set<String>>([])
    try await run(5) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      configuration.identity?.isRequired = false
      if !equipped.withLock({ [name = configuration.name] in $0.contains(name) }) { configuration.identity = nil }
    } test: { cluster in
      let client = try await cluster.connectClient("app") { configuration in
        configuration.identity = issuer.configuration("app", role: .client)
        configuration.identity?.isRequired = false
      }
      let store = client.store("numbers", of: Int.self)
      let isOver = Mutex(false)
      let writes = cluster.task {
        var count = 0
        while !isOver.withLock(\.self) {
          count += 1
          try await store.set("key-\(count % 50)", count)
          try await cluster.clock.sleep(for: .milliseconds(5))
        }
        return count
      }
      func restart(_ member: Int, hasIdentity: Bool) async throws {
        equipped.withLock { if hasIdentity { $0.insert("node-\(member)") } else { $0.remove("node-\(member)") } }
        await cluster.leave(member)
        try await cluster.restart(member)
        try await cluster.settle()
      }
      for member in 0..<4 { try await restart(member, hasIdentity: true) }
      #expect(try await cluster[0].checkIdentities().unready.map(\.name) == ["node-4"])
      #expect(await refusal { try await cluster[0].requireIdentities() }.contains("node-4: it has no identity"))
      #expect(await refusal { try await cluster[0].ban("node-4") }.contains("shoal identities require"))
      try await restart(4, hasIdentity: true)
      let plain = try await cluster.connectClient("plain", through: [1])
      #expect(await refusal { try await cluster[0].requireIdentities() }.contains("node-1: 1 of its clients"))
      await plain.close()
      try await cluster.run(for: .seconds(1))

      #expect(try await cluster[0].requireIdentities().unready.isEmpty)
      try await restart(1, hasIdentity: true)
      #expect(cluster.members.allSatisfy { $0.requiresIdentities })
      #expect(await refusal { try await cluster.connectClient("late") }.contains("requires identities"))
      #expect(try await !cluster[2].acceptIdentities().isRequired)
      for member in 0..<5 { try await restart(member, hasIdentity: false) }
      isOver.withLock { $0 = true }
      #expect(try await writes.value > 100)
      #expect(!cluster.timeline.contains { $0.contains("member died") })
    }
  }

  // MARK: Broken links

  @Test("messages and votes get around broken links")
  func brokenLinks() async throws {
    try await run(3) { configuration in
      configuration.coordination.quorum = .voters(["node-0", "node-1"])
    } test: { cluster in
      cluster.partition([0], from: [1])
      try await cluster.run(for: .seconds(60))
      #expect(await answers(cluster[1], to: cluster[0]))
      let large = String(repeating: "x", count: 200_000)
      try await cluster[0].store("large", of: String.self).set("key", large)
      #expect(cluster.members.allSatisfy { $0.coordinator != nil && $0.members.count == 3 })
      #expect(cluster[2].counters.contains { $0.name == "datagrams_relayed" && $0.value > 0 })
    }
  }

  @Test("the halves of a cluster find each other again after they have forgotten each other")
  func longPartition() async throws {
    try await run(6) { configuration in
      configuration.placement = nil
      configuration.membership.tombstoneLifetime = .seconds(60)
    } test: { cluster in
      cluster.partition(0..<3, from: 3..<6)
      try await cluster.wait(within: .seconds(600)) {
        cluster.members.allSatisfy { $0.members.count == 3 && $0.departed.isEmpty }
      }
      cluster.heal()
      try await cluster.settle(within: .seconds(900))
    }
  }
}
