import Shoal
import ShoalTesting
import Testing

/// Runs a test in virtual time, with members that have quick timings, no stores and no disk.
func withCluster(
  _ count: Int, configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
  service: (@Sendable (Mesh) async throws -> Void)? = nil, test: @escaping @Sendable (TestCluster) async throws -> Void
) async throws {
  try await TestCluster.run(members: count) { configuration in
    configuration.settings = .local
    (configuration.placement, configuration.stateFile) = (nil, nil)
    configure(&configuration)
  } service: { mesh in
    try await service?(mesh)
  } test: { cluster in
    try await test(cluster)
    #expect(cluster.isRepeatable)
  }
}

/// Runs a test in virtual time, with members that keep stores in 16 partitions.
///
/// - Parameter copies: the number of replicas of each entry, if there are enough members.
func withStores(
  _ count: Int, copies: Int = 2, configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
  test: @escaping @Sendable (TestCluster) async throws -> Void
) async throws {
  try await withCluster(count) { configuration in
    configuration.placement = PlacementConfiguration()
    configuration.placement?.partitions = 16
    configuration.placement?.copies = copies
    configuration.placement?.storeMemoryLimit = 1 << 26
    configure(&configuration)
  } test: { cluster in
    try await cluster.wait { cluster.isSettled && cluster[0].placement.map.copies == min(copies, count) }
    try await test(cluster)
  }
}

extension TestCluster {
  /// The running members without one of them.
  func members(except id: NodeID) -> [Mesh] { members.filter { $0.id != id } }

  /// The running members, beginning with the home that a client has chosen at random.
  func members(homeFirst client: MeshClient) throws -> [Mesh] {
    let home = try #require(client.home?.id)
    return members.filter { $0.id == home } + members(except: home)
  }

  /// Sets the delay of the links from a member or client to all other members. The delay paces calls in a loop.
  func delayLinks(of sender: some TestMember, by delay: Duration) {
    for other in members where other.testMemberName != sender.testMemberName {
      setLink(from: sender, to: other, delay: delay)
    }
  }

  /// How many log lines of all members and clients have all of these words.
  func logCount(with words: String...) -> Int { timeline.count { line in words.allSatisfy { line.contains($0) } } }
}

extension Mesh {
  /// The status in which this member holds a living or departed one.
  func status(of id: NodeID) -> MemberStatus? { (members + departed).first { $0.id == id }?.status }
}
