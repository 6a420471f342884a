import ShoalCore

/// The pool of some tags: now, and again whenever one of its answers changes. See `Mesh.pools(tagged:)`.
///
/// A slow reader skips pools, and always gets the latest one. Each pool costs a pass over all members. The sequence ends
/// when the member or client stops, and when the service whose task reads it shuts down gracefully.
public struct MemberPools: AsyncSequence, Sendable {
  public typealias Element = MemberPool
  public typealias Failure = Never

  let publisher: EventPublisher
  let runtime: any NodeRuntime
  let current: @Sendable () -> MemberPool

  public func makeAsyncIterator() -> Iterator {
    Iterator(pools: self, mailbox: publisher.subscribe(followsDoubts: true))
  }

  /// Reads the pools one by one. The subscription ends when the iterator is released.
  public struct Iterator: AsyncIteratorProtocol, Sendable {
    fileprivate let pools: MemberPools
    fileprivate let mailbox: MemberEventMailbox
    fileprivate var last: MemberPool?

    public mutating func next() async -> MemberPool? {
      while let (pool, before, _) = await step() { if pool != before { return pool } }
      return nil
    }

    /// Waits until the pool may have changed, except in the first call. Returns nil at the end of the sequence.
    mutating func step() async -> (pool: MemberPool, before: MemberPool?, withNewMetadata: Set<NodeID>)? {
      let event = last == nil ? nil : await nextEvent()
      if last != nil, event == nil { return nil }
      guard !pools.publisher.read({ $0.isStopped }) else { return nil }
      var withNewMetadata = mailbox.skipAll()
      if case .metadataChanged(let member) = event { withNewMetadata.insert(member.id) }
      let pool = pools.current()
      return (pool, exchange(&last, with: pool), withNewMetadata)
    }

    private func nextEvent() async -> MeshEvent? {
      let alarm = last?.validUntil.map { deadline in
        pools.runtime.task { [runtime = pools.runtime, mailbox] in
          if (try? await runtime.sleep(until: deadline)) != nil { mailbox.wake() }
        }
      }
      defer { alarm?.cancel() }
      return await mailbox.nextOfService()
    }
  }
}
