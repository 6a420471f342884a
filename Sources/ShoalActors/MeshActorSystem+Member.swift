package import Shoal
import Synchronization

/// Stops actors when they are idle, when their keys move, and when their member leaves, is cut off or stops.
extension MeshActorSystem: FeatureLayer {
  /// How far the graceful leave of the member has come. Calls that actors make are taken until the last phase.
  enum LeaveState: Comparable {
    case staying
    /// The handlers of messages finish their work, for which they may call actors.
    case refusingRemoteCalls
    case refusingLocalCalls
    case finished
  }

  /// Interval at which this member checks whether others have declared it dead, since no event reports that.
  private static let outageInterval = Duration.milliseconds(500)
  /// Interval at which a member that leaves checks whether its actors have ended.
  private static let leaveInterval = Duration.milliseconds(5)

  /// Connects this actor system to its member, until the member stops.
  func follow(_ mesh: Mesh, idleTime: Duration) {
    registry.join(mesh)
    mesh.attach(self)
    answerHandovers(in: mesh)
    followMap(of: mesh)
    // Detached tasks go on when the service that creates this actor system shuts down gracefully. They end with the
    // member.
    clock.runtime.detachedTask { [self] in await followMembers(of: mesh) }
    clock.runtime.detachedTask { [self] in
      let search = clock.runtime.task { [self] in
        while (try? await clock.sleep(for: idleTime)) != nil { running.stopIdle() }
      }
      for await _ in mesh.placement.maps { followMap(of: mesh) }
      search.cancel()
    }
  }

  private func followMembers(of mesh: Mesh) async {
    let watch = clock.runtime.task { [self] in
      while !isStandalone, (try? await clock.sleep(for: Self.outageInterval)) != nil { noteOutage(mesh.outage) }
    }
    for await event in mesh.engineEvents {
      if case .snapshot(let members) = event { registry.note(living: members.map(\.id)) }
      if let id = event.member?.id { registry.follow(id, in: mesh) }
      noteOutage(mesh.outage)
    }
    watch.cancel()
    methods.cancelAll()
    noteOutage(ActorCallError(.stopped, "this member has stopped"))
    registry.finish()
  }

  /// Records why keyed actors cannot be called from this process now, or nil when they can. If there is a reason, this
  /// also stops all keyed actors of this member, since other members may have started them.
  private func noteOutage(_ reason: ActorCallError?) {
    let isOver = outage.withLock { outage in
      // The code `.stopped` is final. A last periodic check may still report an earlier state, which is ignored.
      if outage?.code != .stopped { outage = reason }
      return outage == nil
    }
    if !isOver { running.stopAll(.outdated) }
  }

  // MARK: Leaving

  var isLeaving: Bool { leaveState.withLock { $0 != .staying } || mesh?.myself.flags.contains(.leaving) == true }

  package func report(to facts: inout PeerFacts) { facts.actors = self.facts }

  package func leave(_ phase: LeavePhase, within limit: Duration) async {
    if phase == .refuseRequests { beginLeave() }
    if phase == .finishCalls { await clock.limit(to: limit) { await self.finishCalls() } }
  }

  private func beginLeave() {
    leaveState.withLock { $0 = max($0, .refusingRemoteCalls) }
    methods.endWaits()
  }

  /// Stops all actors, and waits until their calls and those of this process have ended.
  private func finishCalls() async {
    leaveState.withLock { $0 = max($0, .refusingLocalCalls) }
    defer { leaveState.withLock { $0 = .finished } }
    // Running methods may start further actors of this member.
    repeat {
      running.stopAll(.leaving)
      if running.isEmpty, methods.isEmpty, sentCalls.load(ordering: .relaxed) == 0 { return }
    } while (try? await clock.sleep(for: Self.leaveInterval)) != nil
  }
}

extension Mesh {
  /// Why other members may have taken over keys that this member still counts as its own; nil if nothing suggests that.
  fileprivate var outage: ActorCallError? {
    if coordinationState == .isolated, !isIsolated {
      return ActorCallError(
        .unavailable, "other members consider this member dead until its connection has been stable for a while")
    }
    return lacksQuorum ? ActorCallError(.unavailable, "no quorum; see mesh.health") : nil
  }

  /// Whether a quorum is configured, and this member sees too few of its voters. False before the voters are known for
  /// the first time.
  private var lacksQuorum: Bool {
    let seats = seats
    return !seats.isEmpty && (isIsolated || seats.count { $0.isPresent } < quorum.majority)
  }
}
