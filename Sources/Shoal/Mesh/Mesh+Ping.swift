import NIOCore
public import ShoalCore

/// The transport of a ping.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum PingPath: Sendable, Hashable, CaseIterable {
  /// One UDP packet each way, as the failure detector sends them. Either may be lost.
  case datagram
  /// A request over the encrypted TCP connection to the peer, which is opened first if necessary.
  case channel
}

extension Mesh {
  /// Probes a member now, for example because a health check or a call to it has failed. Returns at once.
  ///
  /// The probe is an ordinary one. A member that answers stays alive, and a silent one becomes a suspect.
  ///
  /// - Returns: whether the member is now being probed or is suspected. False if it is no other living member, if its
  ///   region is cut off, and beyond 8 extra probes a second (16 at once).
  @discardableResult
  public func probe(_ peer: NodeID) async -> Bool {
    let isProbing = try? await driver.eventLoop.submit { [driver] in
      driver.step { node, now, outbox in node.engine.perform(.probe(peer), now: now, into: &outbox) }
      return !driver.loop.isClosed && driver.engine.isExamining(peer)
    }.get()
    return isProbing ?? false
  }

  /// Measures one round trip to a member. The member answers by itself, whatever handlers it has and however busy they
  /// are.
  ///
  /// Over UDP, the event loop measures the time. Over the channel, the caller measures it, so the result includes two
  /// hops between tasks. A ping without an answer only throws an error; the member does not become a suspect.
  ///
  /// - Parameter peer: the member to measure.
  /// - Parameter path: UDP, or the connection for messages.
  /// - Parameter timeout: how long to wait for the answer. Default 2 s.
  /// - Throws: `MessageError`: `.timedOut`, `.notMember`, `.outboxFull` when 64 pings over UDP wait for answers
  ///   already, or the reason why the request did not arrive.
  public func ping(
    _ peer: NodeID, over path: PingPath = .datagram, timeout: Duration = .seconds(2)
  ) async throws(MessageError) -> Duration {
    guard driver.read({ $0.isLivingPeer(peer) }) else { throw phase == .stopped ? .stopped : .notMember(peer) }
    switch path {
    case .datagram:
      let limit = Nanoseconds(timeout)
      return try await driver.pings.ping(peer, timeout: timeout) { [driver] token in
        driver.eventLoop.execute {
          driver.step { node, now, outbox in
            node.engine.measure(peer, token: token, timeout: limit, now: now, into: &outbox)
          }
        }
      }
    case .channel:
      let start = driver.runtime.monotonic
      // The request travels in the flow of replies, because busy handlers cannot delay that flow.
      let request = MessageGate.Draft(
        kind: .request, peer: peer, lane: .replies, name: Message.pingName, payload: [])
      _ = try await driver.gate.ask(request, timeout: timeout)
      return .nanoseconds(Int64(clamping: driver.runtime.monotonic.since(start)))
    }
  }
}
