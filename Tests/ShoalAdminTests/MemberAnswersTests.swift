import Foundation
import Shoal
import ShoalAdmin
import ShoalCore
import ShoalTesting
import TestSupport
import Testing

/// The answers about members that an agent caches as bytes.
@Suite(.timeLimit(.minutes(20))) struct MemberAnswersTests {
  private static let web = ["role": "web"]
  private static let selections = [
    MemberSelection(), MemberSelection(tags: [("role", "web")], isAvailable: true),
    MemberSelection(statuses: [.dead, .suspect]), MemberSelection(isAvailable: true, isTrusted: true),
  ]

  private static func line(_ report: some Encodable) throws -> String {
    String(decoding: try ReportCoding.encode(report), as: UTF8.self) + "\n"
  }

  /// Makes the member compute the pool anew, by asking for more other pools than it keeps.
  private static func freshPool(at mesh: Mesh) -> MemberPool {
    for number in 0...256 { _ = mesh.pool(tagged: ["unused": "\(number)"]) }
    return mesh.pool(tagged: web)
  }

  @Test(
    "through random faults, a cached answer has the bytes of a new report",
    arguments: randomSeeds("SHOAL_ANSWER_SEEDS", count: 4))
  func faults(seed: UInt64) async throws {
    let again: Comment = "SHOAL_ANSWER_SEEDS=\(seed) make test ONLY=MemberAnswersTests"
    try await TestCluster.run(members: 5, seed: seed) { configuration in
      (configuration.placement, configuration.stateFile) = (nil, nil)
      configuration.poolHoldTime = .seconds(8)
      configuration.panicThreshold = seed.isMultiple(of: 2) ? 0 : 1
      if configuration.name > "node-2" { configuration.tags = ["role": "web", "note": #""members":["#] }
    } test: { cluster in
      let (mesh, answers) = (cluster[0], MemberAnswers(cluster[0]))
      var (state, versions) = (seed, Set<String>())
      func random(below limit: Int) -> Int {
        state = StableHash.combine(state, seed)
        return Int(state % UInt64(limit))
      }
      try await cluster.run(for: .seconds(10))
      var stopped = Set<Int>()
      for step in 0..<400 {
        let other = 1 + random(below: 4)
        switch (random(below: 60), stopped.contains(other)) {
        case (0, _): cluster.partition([0], from: [other])
        case (1, _): cluster.partition([0], from: 1...4)
        case (2...4, _): cluster.heal()
        case (5...7, true):
          try await cluster.restart(other)
          stopped.remove(other)
        case (5, false), (6, false):
          await cluster.crash(other)
          stopped.insert(other)
        case (7, false): try? await cluster[other].setTags(cluster[other].myself.tags.merging(["n": "\(step)"]) { $1 })
        case (8, false): cluster.blockTCP(of: other)
        case (9...12, _): _ = cluster.task { [id = cluster[other].id] in try? await mesh.send([1], to: id) }
        default: break
        }
        try await cluster.run(for: .milliseconds(random(below: 500)))
        for selection in Self.selections {
          let answer = try answers.answer(to: .list(selection))
          #expect(answer.json == (try Self.line(MembersReport(mesh, selecting: selection))), again)
        }
        // Swift takes the two spellings of a name for equal, but they are different keys.
        let keys = [nil, "user:7", "jos\u{E9}", "jose\u{301}"]
        let cached = try keys.map { try answers.answer(to: .pool(tags: Self.web, key: $0.map(MemberAnswers.Key.init))) }
        let pool = Self.freshPool(at: mesh)
        for (key, answer) in zip(keys, cached) {
          #expect(answer.json == (try Self.line(PoolReport(pool, key: key, at: mesh))), again)
          versions.insert(answer.version)
        }
      }
      #expect(versions.count > 4, again)
    }
  }

  @Test("a change costs one encoding for all answers, and the cache is bounded amid ever new keys and members")
  func bounds() async throws {
    try await TestCluster.run(members: 3) { configuration in
      (configuration.placement, configuration.stateFile) = (nil, nil)
      configuration.tags = Self.web
    } test: { cluster in
      let answers = MemberAnswers(cluster[0])
      func askAll() throws {
        for selection in Self.selections { _ = try answers.answer(to: .list(selection)) }
        for key in 0..<1_000 { _ = try answers.answer(to: .pool(tags: Self.web, key: .init("\(key)"))) }
      }
      try await cluster.run(for: .seconds(10))
      try askAll()
      #expect(answers.members.counts == (3, 3))
      try await cluster[2].setTags(["role": "web", "version": "2"])
      try await cluster.run(for: .seconds(1))
      try askAll()
      #expect(answers.members.counts == (3, 4))
      #expect(answers.count <= 256 + Self.selections.count)
      #expect(answers.cachedAnswer(to: .list(Self.selections[0])) != nil)

      for number in 1...2_000 {
        let id = NodeID(high: 1, low: UInt64(number))
        let forgotten = Member(name: "gone", id: id, endpoint: cluster[0].endpoint, status: .dead)
        _ = try answers.members.entry(of: forgotten)
      }
      #expect(answers.members.counts.cached <= 256)
    }
  }

  @Test("one change among 10,000 members costs one encoding", .enabled(if: isOptimised))
  func largeCluster() async throws {
    try await TestCluster.run(members: 1) { configuration in
      (configuration.placement, configuration.stateFile) = (nil, nil)
    } test: { cluster in
      let (mesh, answers) = (cluster[0], MemberAnswers(cluster[0]))
      try await cluster.run(for: .seconds(10))
      await mesh.addStandIns(
        (0..<UInt64(9_999)).map { number in
          MemberRecord(
            id: NodeID(high: StableHash.finalize(number + 1), low: number), incarnation: 1, seniority: number + 2,
            role: .member, versions: .current, salt: 1, endpoint: Endpoint(v4: 0x0A80_0001 + UInt32(number), port: 1),
            name: "member-\(number)", tags: Self.web, supersedes: nil, release: ShoalVersion.current)
        })
      let queries = [MemberAnswers.Query.list(MemberSelection()), .pool(tags: [:], key: nil)]
      let before = try queries.map { try answers.answer(to: $0).version }
      try await mesh.setTags(Self.web)
      for (query, version) in zip(queries, before) { #expect(try answers.answer(to: query).version != version) }
      #expect(answers.members.counts == (10_000, 10_001))
    }
  }
}
