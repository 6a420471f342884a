import ShoalCore
import Synchronization

/// Keeps the publications that clients of a member follow, and answers the queries of these clients.
final class ClientSubscriptionServer: Sendable {
  private struct State {
    var log = RecentPublicationBuffer()
    /// Queries that wait for new publications. Each client has at most one. When the client's next query comes, the
    /// earlier one is answered.
    var waiters: [NodeID: CheckedContinuation<Void, Never>] = [:]
    var isClosed = false
  }

  private let state = Mutex(State())
  /// The revision of the topics that clients follow, which the event loop can read without the lock. 0 until the first
  /// client follows topics.
  private let knownRevision = Atomic<UInt64>(0)

  /// Rises when the topics that clients follow have changed.
  var revision: UInt64 { knownRevision.load(ordering: .acquiring) }
  /// Topics that the member has to subscribe to for its clients.
  var subscriptions: Set<Topic> { revision == 0 ? [] : state.withLock { $0.log.orderedTopics } }

  func isFollowed(_ topic: Topic) -> Bool { revision > 0 && state.withLock { $0.log.isFollowed(topic) } }

  // MARK: Keeping publications

  /// Keeps received publications for the clients that follow their topics.
  func keep(_ works: [MessageReceiver.Work]) {
    guard revision > 0 else { return }
    for work in works {
      switch work {
      case .published(let published) where published.publication.topic != .everybody:
        keep(.published(published.publication, missed: published.missed, previous: published.previous))
      case .orderBroken(let position): keep(.orderBroken(position))
      case .gap(let gap): if gap.isForClients { keep(.gap(gap)) }
      case .published, .message, .buffered: break
      }
    }
  }

  func keep(_ news: TopicPollResponse.News) {
    guard revision > 0 else { return }
    let waiters = state.withLock { state in
      state.log.append(news).sorted().compactMap { state.waiters.removeValue(forKey: $0) }
    }
    for waiter in waiters { waiter.resume() }
  }

  // MARK: Answering clients

  /// Answers a client's query for publications: at once if there are new ones, otherwise when one arrives, or when a
  /// third of the query's timeout is over.
  func answer(_ request: ReceivedMessage) async throws -> [UInt8] {
    guard let mesh = request.mesh else { throw MessageError(.noHandler, "only members forward publications") }
    let client = request.sender
    var query = try TopicPollRequest(request.bytes)
    follow(query.topics, by: client)
    // The client's session may have ended just before these topics were noted. Then nothing else would remove them.
    guard mesh.hasClient(client) else {
      forget(client)
      throw MessageError(.notMember, "node \(client) is not a client of this member")
    }
    let valued = query.newTopics.filter { $0.order == .latest }
    if !valued.isEmpty, !query.isReserve {
      let values = await mesh.latestValues(in: valued)
      state.withLock { state in
        for value in values { _ = state.log.append(.published(value, missed: 0), for: client) }
      }
    }
    let longest = min(query.longest, mesh.driver.configuration.messaging.messageLimit)
    let begun = !query.readsGaps ? [] : !query.isReserve ? query.newTopics : query.position == 0 ? query.topics : []
    let earlier = begun.isEmpty ? [] : await mesh.earlierPublications(in: begun)
    let end = mesh.clock.now + (request.timeout ?? .zero) / 3
    while true {
      let (page, isClosed) = state.withLock { ($0.log.page(for: query, of: client, longest: longest), $0.isClosed) }
      let isDue = !page.news.isEmpty || page.isBroken || query.isReserve || !query.newTopics.isEmpty
      guard !isDue, !isClosed, !Task.isCancelled, mesh.clock.now < end else {
        return page.beginning(with: earlier, within: min(longest, 1 << 20)).bytes
      }
      query.position = page.position
      await mesh.clock.limit(to: end - mesh.clock.now) { await self.waitForItems(of: client, after: page.position) }
    }
  }

  private func follow(_ topics: Set<Topic>, by client: NodeID) {
    state.withLock { state in
      state.log.follow(topics, by: client)
      knownRevision.store(state.log.revision, ordering: .releasing)
    }
  }

  private func waitForItems(of client: NodeID, after position: UInt64) async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
        let done = state.withLock { state -> CheckedContinuation<Void, Never>? in
          guard !state.isClosed, !Task.isCancelled, state.log.last == position else { return continuation }
          return state.waiters.updateValue(continuation, forKey: client)
        }
        done?.resume()
      }
    } onCancel: {
      release(client)
    }
  }

  private func release(_ client: NodeID) {
    state.withLock { $0.waiters.removeValue(forKey: client) }?.resume()
  }

  // MARK: The end of clients, and of this member

  /// Forgets the topics of a client whose session has ended, and keeps no more publications for it.
  func forget(_ client: NodeID) {
    guard revision > 0 else { return }
    follow([], by: client)
    release(client)
  }

  /// Answers all waiting queries, because this member is about to leave.
  func close() {
    let waiters = state.withLock { state in
      state.isClosed = true
      defer { state.waiters = [:] }
      return state.waiters.valuesInOrder
    }
    for waiter in waiters { waiter.resume() }
  }
}
