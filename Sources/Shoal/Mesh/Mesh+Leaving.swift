import Logging
import NIOCore
public import ShoalCore

extension Mesh {
  /// Leaves gracefully: finishes this member's work, tells the others that it leaves, and then ends as `shutdown()`
  /// does. Others see `.left`, never a failure. Does nothing when this member has stopped already.
  ///
  /// ```
  /// coordinator's jobs ended ─▶ announced ─▶ partitions and vote handed over ─▶ handlers and calls done ─▶ left
  /// within half of `timeout`    200 ms       within 9/10 of the rest            within `timeout`           600 ms
  /// ```
  /// With preset `wan`, the announcement takes 500 ms and the last step 1.5 s. Cancelling the calling task changes
  /// nothing. A job, handler or subscription that calls this is not waited for. So a request handler that wants to
  /// reply first calls this in a new `Task`.
  ///
  /// A member that answers requests or owns store entries first announces that it is leaving. Its record gets the flag
  /// `leaving`, and `isAvailable` becomes false, so callers choose other members. It refuses later requests without
  /// acting on them (`mayHaveArrived` is false). So a caller can ask another member, and no call is lost or made twice.
  ///
  /// A member that keeps data stays until each of its partitions is on two members that stay, and until another member
  /// has its vote. If time runs out, it logs a warning with what it leaves behind. Entries on disk stay there, and
  /// partitions wait for them as after a crash.
  ///
  /// This process's store calls get their outcomes before the member has left. Handlers can use stores until they have
  /// finished. Later calls are refused and change nothing (`mayBeApplied` is false). Later publications
  /// to topics are refused too.
  ///
  /// - Parameter timeout: how long to wait for the handover, running handlers and actors, and unfinished calls and
  ///   messages. Default 10 s. The rest is cut off then: handlers and methods of actors are cancelled, writes
  ///   to stores end as `.unknown`, and messages as `.notDelivered` or `.unknown`.
  public func leave(timeout: Duration = .seconds(10)) async {
    guard phase != .stopped else { return }
    let (caller, end) = (TaskIdentity.current, driver.runtime.monotonic + Nanoseconds(timeout))
    driver.messages.receiver.expectStop(gracefullyUntil: end)
    // The leave runs in a task of its own, because a cancelled task cannot wait.
    await driver.runtime.task { await self.leave(until: end, for: caller) }.value
  }

  private func leave(until end: Instant, for caller: TaskIdentity) async {
    func timeLeft() -> Duration {
      let now = driver.runtime.monotonic
      return .nanoseconds(Int64(clamping: end > now ? end.since(now) : 0))
    }
    await endJobs(within: timeLeft() / 2, except: caller)
    await announcer.stop(within: timeLeft() / 5)
    if phase == .admitted, members.count > 1,
      driver.handlers.answersRequests || driver.read({ $0.hasVote }) || hasVoteToHandOver
        || layers.all.contains(where: { $0.handover != nil })
        || driver.configuration.components.contains(where: { type(of: $0).needsStateFile })
    {
      try? await perform(.announceLeave)
      try? await clock.sleep(for: min(timeLeft(), driver.configuration.gossip.interval))
      await handOver(within: timeLeft() * 9 / 10)
    }
    let receiver = driver.messages.receiver
    for layer in layers.all { await layer.leave(.refuseRequests, within: timeLeft()) }
    await receiver.finish(within: timeLeft(), for: caller)
    for layer in layers.all { await layer.leave(.finishCalls, within: timeLeft()) }
    // Attached layers, such as actors, have taken calls until now, and the last replies may not be in the outbox yet.
    if layers.all.count > layers.configured.count { await receiver.finish(within: timeLeft(), for: caller) }
    for layer in layers.all { await layer.leave(.finishPlugins, within: timeLeft() / 2) }
    for layer in layers.all { await layer.leave(.finishWrites, within: timeLeft()) }
    let hasPublished = driver.gate.closeTopics()
    await driver.gate.waitUntilEmpty(for: timeLeft())
    // A subscriber that sees the leave without this last publication reports a gap.
    if hasPublished {
      _ = try? await publish([UInt8](), to: TopicsByPublisher.end, timeout: min(timeLeft(), .seconds(1)))
    }
    let events = publisher.subscribe()
    if (try? await perform(.leave)) != nil { await Self.waitForStop(events) }
    await finishStop { min(max(timeLeft(), Self.stopPatience / 20), Self.stopPatience) }
  }

  /// Stops at once, without a graceful leave. To other members it looks like a crash. Calling it again does nothing.
  ///
  /// Running handlers and plug-ins are cancelled, and get 2 s to end. No further handler begins, and `handlers` is
  /// empty afterwards.
  public func shutdown() async { await stop(awaitingTasksFor: Self.stopPatience) }

  /// Longest wait for the tasks that a stop has cancelled.
  static let stopPatience = Duration.seconds(2)

  package func stop(awaitingTasksFor limit: Duration) async {
    driver.messages.receiver.expectStop(gracefullyUntil: nil)
    await finishStop { limit }
  }

  /// Closes sockets and files, and waits for the tasks of handlers and plug-ins.
  ///
  /// - Parameter patience: returns how long to wait for cancelled tasks.
  func finishStop(patience: () -> Duration = { stopPatience }) async {
    do { try await driver.eventLoop.flatSubmit { [driver] in driver.close(reason: .shutdown) }.get() } catch {
      driver.abandon()
    }
    let tasks = await plugins.cancel() + driver.messages.receiver.cancelRemaining()
    await driver.runtime.wait(for: tasks, within: patience())
  }

  /// Waits until this member is out of the mesh, and returns the reason; nil when the waiting task was cancelled first.
  public func waitUntilStopped() async -> MeshStopReason? {
    await Self.waitForStop(publisher.subscribe())
    return publisher.read { $0.stopReason }
  }

  /// Interval at which a member that leaves checks whether others have taken over.
  private static let handoverInterval = Duration.milliseconds(20)

  private var hasVoteToHandOver: Bool { driver.read { $0.hasVoteToHandOver($0.myself.name) } }

  /// How far others have taken over this member's vote, and the data of its layers.
  private var handovers: [HandoverProgress] {
    let isVotePending = hasVoteToHandOver && members.canElect(with: driver.read { $0.seatHolders })
    return [HandoverProgress(isPending: isVotePending, leftBehind: isVotePending ? ["vote": "true"] : [:])]
      + layers.all.compactMap(\.handover)
  }

  /// Waits until other members have taken over from this one, and logs what it leaves behind otherwise.
  private func handOver(within limit: Duration) async {
    let end = clock.now + limit
    var rest = handovers
    while rest.contains(where: \.isPending), phase == .admitted, clock.now < end,
      (try? await clock.sleep(for: Self.handoverInterval)) != nil
    {
      rest = handovers
    }
    let leftBehind = rest.reduce(into: Logger.Metadata()) { $0.merge($1.leftBehind) { first, _ in first } }
    guard !leftBehind.isEmpty else { return }
    driver.logger.warning(
      "leaving before the handover is complete; restart this member, and drain it before it leaves",
      metadata: leftBehind.merging(["vote": "\(hasVoteToHandOver)"]) { $1 })
  }

  static func waitForStop(_ events: MemberEventMailbox) async {
    while let event = await events.next() {
      if case .stopped = event { return }
    }
  }
}
