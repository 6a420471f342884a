import Shoal
import Testing

/// A start that waits for the join, or is cancelled.
@Suite(.timeLimit(.minutes(5))) struct StartSocketTests {
  private func failure(of configuration: MeshConfiguration, within timeout: Duration) async -> MeshError? {
    await #expect(throws: MeshError.self) { _ = try await Mesh.start(configuration, joiningWithin: timeout) }
  }

  @Test("the start returns a member that has joined, or throws why it cannot join")
  func outcomes() async throws {
    let key = try MeshHarness.key()
    let seed = try await Mesh.start(MeshHarness.configuration("a", key: key), joiningWithin: .seconds(Int.max))
    let (seeds, long) = ([seed.endpoint], Duration.seconds(120))
    let joined = try await Mesh.start(MeshHarness.configuration("b", key: key, seeds: seeds), joiningWithin: long)
    #expect(joined.phase == .admitted && joined.members.count == 2)

    let stranger = MeshHarness.configuration("c", key: try MeshHarness.key(), seeds: seeds)
    #expect(await failure(of: stranger, within: long)?.code == .wrongKey)
    let foreigner = MeshHarness.configuration("c", key: key, seeds: seeds, clusterID: "other")
    #expect(await failure(of: foreigner, within: long)?.code == .wrongCluster)
    await MeshHarness.shutdown([seed, joined])
  }

  @Test("without an answer the start throws after its timeout", arguments: [Duration.zero, .milliseconds(300)])
  func timeout(_ timeout: Duration) async throws {
    // The system never assigns this port.
    let configuration = MeshHarness.configuration(
      "a", key: try MeshHarness.key(), seeds: [try #require(Endpoint("127.0.0.1:1"))])
    #expect(await failure(of: configuration, within: timeout)?.code == .unreachable)
  }

  @Test("a start in a cancelled task throws")
  func cancelled() async throws {
    let configuration = MeshHarness.configuration("a", key: try MeshHarness.key())
    let start = Task {
      unsafe withUnsafeCurrentTask { unsafe $0?.cancel() }
      return try await Mesh.start(configuration)
    }
    #expect(await #expect(throws: MeshError.self) { try await start.value }?.code == .stopped)
  }
}
