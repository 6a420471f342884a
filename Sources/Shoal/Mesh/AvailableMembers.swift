public import ShoalCore

extension Mesh {
  /// The members that can take work, sorted by name: now, and again after each change. This member is one of them if it qualifies.
  ///
  /// ```swift
  /// for await servers in mesh.availableMembers(tagged: ["role": "orders"]) { pool.replace(with: servers) }
  /// ```
  /// A list has the members that are `Member.isAvailable`, and below `MeshConfiguration.panicThreshold` the impaired
  /// ones too. A list also comes when the metadata of one of its members has arrived, and when `pick(forKey:tagged:)`
  /// names other members. Unlike a pool of `pools(tagged:)`, the list drops a member at the first sign of its failure, and
  /// may become empty.
  ///
  /// - Parameter tags: tags that the members must have.
  public func availableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(tagged: tags, by: publisher, on: driver.runtime) { [driver] in
      PoolView(living: driver.members(living: true))
    }
  }

  /// Waits until a condition on the members holds, this member stops, or the task is cancelled.
  ///
  /// - Parameter pause: the shortest time between two tests of the condition.
  package func waitForMembers(pause: Duration, until condition: () -> Bool) async {
    let events = publisher.subscribe(followsDoubts: true)
    while !condition(), (try? await clock.sleep(for: pause)) != nil, await events.next() != nil { _ = events.skipAll() }
  }
}

/// Lists of the members that can take work; see `Mesh.availableMembers(tagged:)`.
///
/// Each iteration begins with the current list. A slow reader skips lists, and always gets the latest one. Each list
/// costs a pass over all members. The sequence ends when the member or client stops, and when the service whose task
/// reads it shuts down gracefully.
public struct AvailableMembers: AsyncSequence, Sendable {
  public typealias Element = [Member]
  public typealias Failure = Never

  private let pools: MemberPools

  init(
    tagged tags: [String: String], by publisher: EventPublisher, on runtime: any NodeRuntime,
    view: @escaping @Sendable () -> PoolView
  ) {
    pools = MemberPools(publisher: publisher, runtime: runtime) { publisher.pools.rule.pool(tagged: tags, in: view()) }
  }

  public func makeAsyncIterator() -> Iterator { Iterator(pools: pools.makeAsyncIterator()) }

  /// Reads the lists one by one. The subscription ends when the iterator is released.
  public struct Iterator: AsyncIteratorProtocol, Sendable {
    fileprivate var pools: MemberPools.Iterator

    public mutating func next() async -> [Member]? {
      while let (pool, before, withNewMetadata) = await pools.step() {
        let isChanged = pool.members != before?.members || pool.ownerIDs != before?.ownerIDs
        if isChanged || pool.members.contains(where: { withNewMetadata.contains($0.id) }) { return pool.members }
      }
      return nil
    }
  }
}
