public import ShoalCore

extension Mesh {
  /// The members that can take work, sorted by name: now, and again after each change. This member is one of them if it qualifies.
  ///
  /// ```swift
  /// for await servers in mesh.availableMembers(tagged: ["role": "orders"]) { pool.replace(with: servers) }
  /// ```
  /// A list has the members that are `Member.isAvailable`, and below `MeshConfiguration.panicThreshold` the impaired
  /// ones too. A list also comes when the metadata of one of its members has arrived.
  ///
  /// - Parameter tags: tags that the members must have.
  public func availableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(publisher: driver.publisher, tags: tags) { [driver] in driver.members(living: true) }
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

  let publisher: EventPublisher
  let tags: [String: String]
  /// Whether the list also changes when a verdict is confirmed.
  var followsDoubts = false
  let living: @Sendable () -> [Member]

  public func makeAsyncIterator() -> Iterator {
    Iterator(lists: self, mailbox: publisher.subscribe(followsDoubts: followsDoubts))
  }

  /// Reads the lists one by one. The subscription ends when the iterator is released.
  public struct Iterator: AsyncIteratorProtocol, Sendable {
    fileprivate let lists: AvailableMembers
    fileprivate let mailbox: MemberEventMailbox
    fileprivate var last: [Member]?

    public mutating func next() async -> [Member]? {
      while true {
        let event = last == nil ? nil : await mailbox.nextOfService()
        if last != nil, event == nil { return nil }
        guard !lists.publisher.read({ $0.isStopped }) else { return nil }
        var withNewMetadata = mailbox.skipAll()
        if case .metadataChanged(let member) = event { withNewMetadata.insert(member.id) }
        let list = lists.publisher.pools.panic.serving(lists.living().filter { $0.has(tags: lists.tags) })
        if exchange(&last, with: list) != list || list.contains(where: { withNewMetadata.contains($0.id) }) {
          return list
        }
      }
    }
  }
}
