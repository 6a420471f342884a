import ShoalCore
import Synchronization

/// The topics that a client follows, and the two members that keep publications for it.
///
/// ```
/// source  ── publications, as they come ─▶ client
/// reserve ── its position, every 2 s ────▶ client
/// ```
/// When the source is gone, the reserve takes its place. It repeats what it got after a position up to which the client
/// has everything. With each position, the reserve names its last publications, and the client moves on to that position
/// only when it has them from the source. `PublicationDeduplicator` leaves out what the client already has.
final class ClientTopicSubscriber: Sendable {
  /// A member that keeps publications for this client, and the position after which the client still needs them.
  struct Source: Sendable {
    let member: NodeID
    var position: UInt64 = 0
  }

  typealias Answer = Result<TopicPollResponse, MessageError>

  /// One request for publications, with the topics that the client follows.
  struct Round: Sendable {
    let topics: Set<Topic>
    /// Topics for which no member has answered yet, or that need their latest values again.
    let newTopics: Set<Topic>
    /// Topics with a subscriber that is new since the last answer.
    let restarted: Set<Topic>
    fileprivate let revision: UInt64
    fileprivate let begunAt: MeshClock.Instant
  }

  private struct Reserve {
    var source: Source
    /// The position that the reserve member had at `renewedAt`. `source` takes over this position when the client has
    /// certainly got all publications before it.
    var nextPosition: UInt64
    /// The reserve's last publications up to `nextPosition` that the client has not got yet.
    var awaited: [Publication] = []
    var renewedAt: MeshClock.Instant
    /// Whether the source has sent all that it had, since the reserve began to keep publications.
    var isComplete = false
    /// What the reserve had got before that. It cannot repeat these publications.
    let earlier: [TopicPollResponse.News]
  }

  private struct State {
    var topics: Set<Topic> = []
    var answered: Set<Topic> = []
    var restarted: Set<Topic> = []
    /// Rises with each change of the subscriptions.
    var revision: UInt64 = 0
    /// Bytes of publications that the application has yet to handle.
    var unhandledCost = 0
    var source: Source?
    var reserve: Reserve?
    var isRenewing = false
    var unable: Set<NodeID> = []
    /// A time at which the client had got every publication that the source member had.
    var caughtUpAt: MeshClock.Instant
    /// When to ask the reserve, the member that can replace the source, for its position again.
    var renewalDue: MeshClock.Instant
    /// The request for publications that waits for an answer of the source member.
    var question: Task<Answer, Never>?
    /// Whether the log says already that no member passes publications on.
    var isNoticed = false
    var isClosed = false
  }

  /// Bytes of unhandled publications at which the client fetches no more.
  private static let unhandledLimit = 1 << 20
  private static let renewalInterval = Duration.seconds(2)
  /// How much later the source member may get a publication than a reserve member before release 0.5, which names no
  /// publications.
  private static let overlap = Duration.seconds(1)
  /// Pause before the client asks another member to keep publications in reserve.
  private static let searchInterval = Duration.milliseconds(200)

  private let clock: MeshClock
  private let state: Mutex<State>
  /// Yields when the client may have something to fetch.
  let signals: AsyncStream<Void>
  private let signal: AsyncStream<Void>.Continuation

  init(clock: MeshClock) {
    self.clock = clock
    state = Mutex(State(caughtUpAt: clock.now, renewalDue: clock.now))
    (signals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  // MARK: Subscriptions and handled publications

  /// Carries out a command about subscriptions or handled publications. Returns false for other commands.
  func takes(_ command: MessageCommand) -> Bool {
    switch command {
    case .subscribe(let topics, let gained): follow(topics, gained: gained)
    case .publicationsHandled(let cost): state.withLock { $0.unhandledCost -= cost }
    case .send, .publish, .consumed, .endClient: return false
    }
    signal.yield()
    return true
  }

  private func follow(_ topics: Set<Topic>, gained: Set<Topic>) {
    let question = state.withLock { state in
      state.topics = topics
      state.answered.formIntersection(topics)
      // A new subscriber gets the latest values of a topic even if the topic has other subscribers.
      let restarted = gained.filter { $0.order == .latest || !state.answered.contains($0) }
      state.answered.subtract(restarted)
      state.restarted.formUnion(restarted)
      state.revision += 1
      state.renewalDue = clock.now
      return state.question
    }
    // The request under way lacks the new topics, and its answer may take a second. A new request replaces it.
    question?.cancel()
  }

  func received(cost: Int) { state.withLock { $0.unhandledCost += cost } }

  /// Returns the topics to ask for next; nil without topics, and while the application has too many unhandled
  /// publications.
  func nextRound() -> Round? {
    state.withLock { state in
      guard !state.isClosed, !state.topics.isEmpty, state.unhandledCost < Self.unhandledLimit else { return nil }
      return Round(
        topics: state.topics, newTopics: state.topics.subtracting(state.answered), restarted: state.restarted,
        revision: state.revision, begunAt: clock.now)
    }
  }

  // MARK: Members

  /// The member that passes publications on; nil while there is none.
  var source: Source? { state.withLock(\.source) }

  /// Members whose release cannot pass publications on to clients.
  var unable: Set<NodeID> { state.withLock(\.unable) }

  /// Notes that a member cannot pass publications on to clients. Forgets members that are gone.
  ///
  /// - Parameter members: all present members.
  func noteUnable(_ member: NodeID, among members: [Member]) {
    state.withLock { $0.unable = $0.unable.intersection(members.map(\.id)).union([member]) }
  }

  /// Returns whether to log that no member passes publications on. This is true once, until a member does.
  func admitsNotice() -> Bool {
    state.withLock { state in
      defer { state.isNoticed = true }
      return !state.isNoticed
    }
  }

  func setSource(_ member: NodeID) -> Source {
    state.withLock { state in
      let source = Source(member: member)
      state.source = source
      if state.reserve?.source.member == member { state.reserve = nil }
      return source
    }
  }

  /// Notes the task that waits for the answer to a request, so that a change of the subscriptions can cancel it.
  func waits(_ question: Task<Answer, Never>, for round: Round) {
    let isOutdated = state.withLock { state in
      state.question = question
      return state.revision != round.revision || state.isClosed
    }
    if isOutdated { question.cancel() }
  }

  /// Notes a page of publications, with which the source member has answered a request.
  func answered(_ page: TopicPollResponse, to round: Round) {
    state.withLock { state in
      state.source?.position = page.position
      if !page.hasMore {
        state.caughtUpAt = round.begunAt
        state.reserve?.isComplete = true
      }
      state.isNoticed = false
      guard state.revision == round.revision else { return }
      // After missed publications, the client needs the latest values of its topics again.
      state.answered = page.isBroken ? round.topics.filter { $0.order != .latest } : round.topics
      state.restarted = []
    }
  }

  /// Makes the reserve member the source of publications, because the present source does not answer.
  ///
  /// - Returns: a page that tells which publications the reserve cannot repeat; nil when there is no reserve.
  func replaceSource() -> TopicPollResponse? {
    state.withLock { state in
      let page = state.reserve.map { TopicPollResponse(position: 0, isBroken: !$0.isComplete, news: $0.earlier) }
      state.source = state.reserve?.source
      state.reserve = nil
      state.renewalDue = clock.now
      return page
    }
  }

  /// Forgets the publications that the reserve has named and that the client has got.
  func confirm(_ isReceived: (Publication) -> Bool) {
    state.withLock { state in
      let topics = state.topics
      state.reserve?.awaited.removeAll { one in isReceived(one) || !topics.contains { $0.matches(one.topic) } }
    }
  }

  /// Begins to renew what is known of the reserve member, if that is due. `endRenewal` must follow.
  ///
  /// - Returns: the members that are source and reserve now; nil when no renewal is due.
  func beginRenewal() -> (source: NodeID, reserve: Source?)? {
    state.withLock { state in
      guard let source = state.source, !state.isRenewing, state.renewalDue <= clock.now else { return nil }
      state.isRenewing = true
      state.renewalDue = clock.now + Self.renewalInterval
      return (source.member, state.reserve.map { Source(member: $0.source.member, position: $0.nextPosition) })
    }
  }

  /// Notes the position of the reserve, the member that can replace the source of publications.
  ///
  /// - Parameters:
  ///   - answer: nil when no member could be asked, or when it did not answer.
  ///   - news: names the reserve's last publications up to its position.
  func endRenewal(_ answer: Source?, news: [TopicPollResponse.News] = []) {
    state.withLock { state in
      state.isRenewing = false
      guard let answer, answer.member != state.source?.member else {
        state.reserve = nil
        state.renewalDue = min(state.renewalDue, clock.now + Self.searchInterval)
        return
      }
      guard let reserve = state.reserve, reserve.source.member == answer.member else {
        state.reserve = Reserve(source: answer, nextPosition: answer.position, renewedAt: clock.now, earlier: news)
        return
      }
      guard reserve.awaited.isEmpty, state.caughtUpAt - reserve.renewedAt >= Self.overlap else { return }
      state.reserve?.source.position = reserve.nextPosition
      state.reserve?.nextPosition = answer.position
      state.reserve?.awaited = news.compactMap { if case .published(let last, _, _) = $0 { last } else { nil } }
      state.reserve?.renewedAt = clock.now
    }
  }

  /// Removes and returns the members that keep publications for this client, once it follows no topics any more.
  func takeIdleMembers() -> [NodeID] {
    state.withLock { state in
      guard state.topics.isEmpty else { return [] }
      defer { (state.source, state.reserve) = (nil, nil) }
      return [state.source?.member, state.reserve?.source.member].compactMap { $0 }
    }
  }

  func close() {
    state.withLock { $0.isClosed = true }
    signal.finish()
  }
}
