public import ShoalCore

extension Mesh {
  /// The members that can take work, sorted by name: now, and again after each change. This member is one of them if it qualifies.
  ///
  /// ```swift
  /// for await servers in mesh.availableMembers(tagged: ["role": "orders"]) { pool.replace(with: servers) }
  /// ```
  /// A list has the members that are alive, answer, and neither drain nor leave; see `Member.isAvailable`.
  ///
  /// - Parameter tags: tags that the members must have.
  public func availableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(publisher: driver.publisher, tags: tags) { [driver] in driver.members(living: true) }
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
  let living: @Sendable () -> [Member]

  public func makeAsyncIterator() -> Iterator { Iterator(lists: self, mailbox: publisher.subscribe()) }

  /// Reads the lists one by one. The subscription ends when the iterator is released.
  public struct Iterator: AsyncIteratorProtocol, Sendable {
    fileprivate let lists: AvailableMembers
    fileprivate let mailbox: MemberEventMailbox
    fileprivate var last: [Member]?

    public mutating func next() async -> [Member]? {
      while true {
        if last != nil, await mailbox.nextOfService() == nil { return nil }
        guard !lists.publisher.read({ $0.isStopped }) else { return nil }
        mailbox.skipAll()
        let list = lists.living().filter { $0.isAvailable(tagged: lists.tags) }
        if exchange(&last, with: list) != list { return list }
      }
    }
  }
}
