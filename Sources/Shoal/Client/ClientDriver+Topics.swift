import Logging
import NIOCore
import ShoalCore

/// How a client gets publications. One member passes them on, and a second member is ready to take its place.
extension ClientDriver {
  /// How long a member may take to answer. It answers within a third of this time, even if nothing was published.
  private static let answerTimeout = Duration.seconds(3)
  /// Wait before a member is asked again, when none has answered.
  private static let retryInterval = Duration.milliseconds(100)

  /// Fetches publications for the handlers of this client until it is closed.
  func followTopics() async {
    var progress = PublicationDeduplicator(client: nodeID)
    for await _ in subscriber.signals {
      while let round = subscriber.nextRound() {
        guard let source = subscriber.source ?? newSource() else {
          try? await clock.sleep(for: Self.retryInterval)
          continue
        }
        switch await ask(source, for: round) {
        case .success(let page):
          subscriber.answered(page, to: round)
          progress.restart(round.restarted)
          await hand(over: progress.take(page, topics: round.topics, newTopics: round.newTopics))
          subscriber.confirm(progress.has)
          renewReserve(for: round)
        case .failure(let error):
          guard error.code != .cancelled, error.code != .stopped else { continue }
          if let page = subscriber.replaceSource() {
            await hand(over: progress.take(page, topics: round.topics, newTopics: round.newTopics))
          } else {
            try? await clock.sleep(for: Self.retryInterval)
          }
        }
      }
      for member in subscriber.takeIdleMembers() {
        _ = await ask(member, TopicPollRequest(isReserve: true, topics: []))
      }
    }
  }

  /// Chooses the member that passes publications on to this client, if possible the one from which the client knows the
  /// other members. Returns nil while there is none.
  private func newSource() -> ClientTopicSubscriber.Source? {
    do throws(MessageError) { return try helper(besides: subscriber.unable).map { subscriber.setSource($0.id) } } catch
    {
      if error.code == .noHandler, subscriber.admitsNotice() {
        logger.notice("no member can forward publications to this client; upgrade the members")
      }
      return nil
    }
  }

  // MARK: Asking members

  private func ask(_ source: ClientTopicSubscriber.Source, for round: ClientTopicSubscriber.Round) async
    -> ClientTopicSubscriber.Answer
  {
    let query = TopicPollRequest(
      position: source.position, longest: messageLimit, topics: round.topics, newTopics: round.newTopics)
    let question = runtime.task { await self.ask(source.member, query) }
    subscriber.waits(question, for: round)
    return await question.value
  }

  private func ask(_ member: NodeID, _ query: TopicPollRequest) async -> ClientTopicSubscriber.Answer {
    // The request travels in the flow of replies, because busy handlers cannot delay that flow.
    let draft = MessageGate.Draft(
      kind: .request, peer: member, lane: .replies, name: ClientRequest.topics, payload: query.bytes)
    do throws(MessageError) {
      let answer = try await gate.ask(draft, timeout: Self.answerTimeout)
      guard let page = try? TopicPollResponse(answer) else {
        throw MessageError(.notDecodable, "node \(member) sent an invalid reply to a request for publications")
      }
      return .success(page)
    } catch {
      switch error.code {
      case .noHandler, .remoteFailure, .notDecodable: subscriber.noteUnable(member, among: read { $0.members })
      default: failedCalls.note(error, of: member)
      }
      return .failure(error)
    }
  }

  /// Has a second member keep the same publications, ready to replace the first one. Asks it from time to time for the
  /// number of its latest publication.
  private func renewReserve(for round: ClientTopicSubscriber.Round) {
    guard let members = subscriber.beginRenewal() else { return }
    runtime.task { [self] in
      let reserve = members.reserve?.member ?? (try? helper(besides: subscriber.unable.union([members.source])))?.id
      guard let reserve else { return subscriber.endRenewal(nil) }
      let query = TopicPollRequest(
        isReserve: true, position: members.reserve?.position ?? 0, longest: messageLimit, topics: round.topics,
        newTopics: round.newTopics)
      let page = try? await ask(reserve, query).get()
      subscriber.endRenewal(
        page.map { ClientTopicSubscriber.Source(member: reserve, position: $0.position) }, news: page?.news ?? [])
    }
  }

  /// Passes publications, and reports of gaps, to the handlers of this client.
  private func hand(over news: [TopicPollResponse.News]) async {
    guard !news.isEmpty else { return }
    var arrivals = MessageReceiver.Arrivals()
    for one in news {
      switch one {
      case .published(let publication, _, _):
        let cost = ChunkLimits.cost(of: publication.payload.count)
        subscriber.received(cost: cost)
        arrivals.append(.published(.init(publication: publication, cost: cost, origin: nil)))
      case .orderBroken(let position): arrivals.append(.orderBroken(position))
      case .gap(let gap): arrivals.append(.gap(gap))
      case .failed, .earlier: break
      }
    }
    try? await eventLoop.submit { [self, arrivals] in messages.receiver.take(arrivals) }.get()
  }
}
