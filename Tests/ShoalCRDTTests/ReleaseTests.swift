import ShoalCRDT
import ShoalTesting
import Testing

@Suite("CRDTs through deploys and rollbacks") struct ReleaseTests {
  private struct Flag: Codable, Equatable {
    enum Audience: String, Codable { case all }

    var isOn = false
    var audience = Audience.all
  }

  private struct NextFlag: Codable, Equatable {
    enum Audience: String, Codable { case all, staff }

    var isOn = false
    var audience = Audience.all
    var note: String?
  }

  @Test("an old release that changes a value keeps the new release's field, in a map and in a register")
  func unknownField() async throws {
    try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
      let flags = cluster[0].replicated("flags", of: ORMap<String, Flag>.self)
      let nextFlags = cluster[1].replicated("flags", of: ORMap<String, NextFlag>.self)
      let flag = cluster[0].replicated("flag", of: LWWRegister<Flag>.self)
      let nextFlag = cluster[1].replicated("flag", of: LWWRegister<NextFlag>.self)
      nextFlags.update { $0["a"] = NextFlag(note: "new") }
      nextFlag.update { $0.value = NextFlag(note: "new") }
      try await cluster.run(for: .seconds(5))
      for isOn in [true, false, true] {
        flags.update { $0["a"]?.isOn = isOn }
        flag.update { $0.value?.isOn = isOn }
      }
      try await cluster.run(for: .seconds(5))
      #expect([nextFlags.value["a"], nextFlag.value.value].allSatisfy { $0 == NextFlag(isOn: true, note: "new") })
    }
  }

  @Test(
    "a rollback keeps a map with an entry that it cannot read, reports that, and refuses to change the entry",
    arguments: [false, true])
  func rollback(onDisk: Bool) async throws {
    try await TestCluster.run(members: 3, configure: { $0.placement = nil }) { cluster in
      @Sendable func open<Value>(_ member: Int, _ type: Value.Type) -> Replicated<ORMap<Int, Value>> {
        cluster[member].replicated("flags", of: ORMap<Int, Value>.self, onDisk: onDisk)
      }
      @Sendable func deploy(_ type: (some Codable & Sendable).Type) async throws {
        for member in 0..<3 {
          await cluster.leave(member)
          try await cluster.restart(member, keepingDisk: onDisk)
          _ = open(member, type)
          #expect(cluster[member].restartRisks.count == 2)
          try await cluster.wait { cluster[member].restartRisks.isEmpty }
        }
      }
      for member in 0..<3 { try await open(member, NextFlag.self).load() }
      open(0, NextFlag.self).update { for key in 0..<100 { $0[key] = NextFlag(audience: key < 2 ? .staff : .all) } }
      try await deploy(Flag.self)
      let flags = open(0, Flag.self)
      #expect(flags.value.count == 98 && flags.value[0] == nil)
      #expect(
        cluster[0].health.summary.hasPrefix("This release cannot decode 2 entries of the replicated value flags."))
      #expect(throws: ReplicationError.self) { try flags.update { $0[0]?.isOn = true }.get() }
      #expect(throws: ReplicationError.self) { try flags.update { $0[0, default: Flag()].isOn = true }.get() }
      #expect(cluster[0].metrics.first { $0.name == "shoal_crdt_refused_updates_total" }?.value == 2)
      try flags.update { $0[1] = Flag(isOn: true) }.get()
      try await deploy(NextFlag.self)
      let next = open(0, NextFlag.self).value
      #expect(next.count == 100 && next[0] == NextFlag(audience: .staff) && next[1] == NextFlag(isOn: true))
      try await cluster.wait { cluster[0].health.level == .well }
    }
  }

  @Test("an inserted element replaces an equal one")
  func equalElement() throws {
    struct User: Codable, Hashable {
      var name: String

      static func == (left: User, right: User) -> Bool { true }
      func hash(into hasher: inout Hasher) {}
    }
    var users = ORSet<User>()
    for name in ["old", "new"] {
      users.insert(User(name: name))
      users = try ORSet(encodedBytes: users.encodedBytes())
    }
    #expect(users.elements.map(\.name) == ["new"])
  }
}
