import NIOCore
public import ShoalCore

/// Operations on membership and coordination, for operators. An operation that is not possible is refused with a
/// reason, and changes nothing.
extension Mesh {
  /// Runs `body`, which handles a request from outside the cluster, as part of the trace that the request's headers
  /// name.
  package func continuingTrace<Result: Sendable>(
    of headers: [String: String], _ body: () async throws -> Result
  ) async rethrows -> Result {
    try await driver.messages.tracing.continuing(headers, body)
  }

  /// Makes this member step down (abdicate) as coordinator. Another member takes over, and this one does not coordinate
  /// again until the next term is over.
  ///
  /// Returns at once; the next term begins a moment later, with the reason `abdicated`. Jobs of `whileCoordinating` are
  /// cancelled, and get up to 5 s to end before that.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` when this member does not coordinate, or no other member in
  ///   its view may; `.stopped` when it has stopped.
  public func abdicate() async throws(MeshError) { try await perform(.abdicate) }

  /// Forces a leader election: begins a new term with a higher epoch, for the reason `forced`. The usual rule chooses
  /// the coordinator, which may be the current one.
  ///
  /// - Parameter timeout: how long to wait for the new term. Default 10 s.
  /// - Returns: the new term, as this member sees it.
  /// - Throws: `MeshError` with code `.operationRefused` when no member may coordinate, when this member is cut off or
  ///   coordination is off, and when no new term begins within `timeout`; `.stopped` when this member has stopped.
  public func elect(timeout: Duration = .seconds(10)) async throws(MeshError) -> Reign {
    let before = coordinator?.epoch ?? 0
    let events = engineEvents.makeAsyncIterator()
    try await perform(.elect)
    guard let reign = await reign(above: before, timeout: timeout, in: events) else {
      if let failure = stateFailure {
        throw MeshError(.diskFailed, "\(myself.name) cannot write its state: \(failure)")
      }
      throw MeshError(
        .operationRefused,
        "no new term began within \(timeout): the candidate is not responding, or membership has not converged; try again"
      )
    }
    return reign
  }

  /// Removes a living, suspect or dead member permanently. All members then list it as `left` for the reason `evicted`.
  /// The member stops when it learns of its eviction.
  ///
  /// The process is not banned: a new process with the key may join, even under the same name. See `ban(_:)`.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` for this member itself, an unknown member and a former member;
  ///   `.stopped` when this member has stopped.
  public func evict(_ id: NodeID) async throws(MeshError) { try await perform(.evict(id)) }

  // MARK: Carrying out operations, and waiting for a coordinator

  /// Waits until this member follows a coordinator with an epoch above the given one. Returns nil after the timeout.
  ///
  /// - Parameter events: an iterator that was created before the term was requested, so that it misses nothing.
  package func reign(above epoch: UInt64, timeout: Duration, in events: MeshEvents.Iterator) async -> Reign? {
    await withTaskGroup(of: Reign?.self) { group in
      group.addTask { [self] in
        repeat {
          if let reign = coordinator, reign.epoch > epoch { return reign }
        } while await events.mailbox.next() != nil
        return nil
      }
      group.addTask { [clock] in
        try? await clock.sleep(for: timeout)
        return nil
      }
      let first = await group.next() ?? nil
      group.cancelAll()
      return first
    }
  }

  /// - Parameter done: runs on the event loop if the operation is carried out.
  func perform(_ operation: ShoalCore.OperatorRequest, done: @escaping @Sendable () -> Void = {})
    async throws(MeshError)
  {
    let refusal: OperationRefusal?
    do {
      refusal = try await driver.eventLoop.flatSubmit { [driver] in
        let outcome = driver.eventLoop.makePromise(of: OperationRefusal?.self)
        guard !driver.loop.isClosed else {
          outcome.succeed(.notMember)
          return outcome.futureResult
        }
        driver.step { node, now, outbox in
          do throws(OperationRefusal) {
            try node.engine.perform(operation, now: now, into: &outbox)
            outcome.succeed(nil)
          } catch {
            outcome.succeed(error)
          }
        }
        return outcome.futureResult.always { if case .success(nil) = $0 { done() } }
      }.get()
    } catch { throw MeshError(.stopped, "the node stopped during the request: \(error)") }
    guard let refusal else { return }
    guard phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
    throw MeshError(refusal, name: myself.name)
  }
}

extension MeshError {
  init(_ refusal: OperationRefusal, name: String) {
    let reason =
      switch refusal {
      case .notMember: "\(name) is not a member of a cluster now; wait until it has joined"
      case .coordinationOff: "leader election is disabled on \(name)"
      case .notCoordinating(let follows?): "\(name) is not the coordinator; send this request to \(follows)"
      case .notCoordinating(nil): "\(name) is not the coordinator, and knows of none"
      case .nobodyElseEligible:
        "no other member is eligible as coordinator: the others are observers, excluded, drained, or have stepped down"
      case .nobodyEligible:
        "no member is eligible as coordinator: all members are observers, excluded or drained; undrain one of them"
      case .noQuorum: "\(name) cannot reach a quorum; restart the missing voters, or ask a node that reaches them"
      case .isolated: "\(name) is isolated, or was declared dead; ask another node"
      case .unknownMember: "\(name) knows no such member"
      case .oneself: "\(name) cannot evict itself; make it leave instead"
      case .departed: "it has already left"
      }
    self.init(.operationRefused, reason)
  }
}
