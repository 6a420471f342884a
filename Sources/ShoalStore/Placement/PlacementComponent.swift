package import ShoalCore

/// Places partitions on members: the coordinator plans the map, and all members use it.
///
/// ```
/// members join and leave, copies are made ─▶ coordinator plans ─▶ register: all agree ─▶ all use the map, targets copy
/// ```
package struct PlacementComponent: RecordPersisting {
  package static let name = PartitionMapSummary.componentName
  /// Time for which changes among members are collected, so that they lead to one new partition map.
  private static let gathering = Duration.milliseconds(10)
  /// Delay before the partition map, or the answer to it, is sent again to a member that a message has not reached.
  private static let patience = Duration.seconds(1)
  /// Interval at which a member that has put an offer aside checks whether its vote still is blank.
  private static let blankVoteInterval = Duration.milliseconds(100)

  package let configuration: PlacementConfiguration
  private let observer: (any PlacementObserver)?

  private var register: PartitionMapRegister
  /// When this component is woken next; nil for never.
  private var wakeTime: Duration?
  /// When the coordinator has something to do; nil for never.
  private var coordinateAt: Duration?
  /// When a missing partition map is reported as a failure; nil while there is a map, or none is expected.
  private var noMapAt: Duration?
  /// The coordinator that may have missed this member's answer to its map, and when it gets the answer again.
  private var unanswered: (coordinator: NodeID, due: Duration)?
  /// This member's work as the coordinator; nil while another member coordinates.
  private var coordinator: PlacementCoordinator?
  /// All present and former members that may run placement, so that returning members are recognized.
  private var members: [NodeID: Member] = [:]
  private var moves = PendingPartitionMoves()
  private var pause = BalancingPause()
  /// Records that an earlier process has left on disk, until the stores have taken them.
  private var records = PackedRecords()
  /// Whether the application was told that the cluster has other partitions than configured.
  private var hasToldPartitions = false
  /// The application was told of all losses of entries that the map of this version shows.
  private var toldLosses = PlacementMap.Version(epoch: 0, coordinator: 0, revision: 0)
  /// Whether the next map that this member makes reports all partitions as possibly incomplete.
  private var doubtsMap = false
  /// The members without placement that say that the cluster had stores before they started empty.
  private var witnesses: Set<NodeID> = []
  /// The summary of the partitions in this member's record.
  private var summary: PartitionMapSummary?
  /// Who has the partition map, as the engine was last told.
  private var holders = MapHolders.unneeded
  /// The stores of this member; nil before this node is a member, and in clusters without stores.
  private var stores: StoreEngine?
  /// Tells from the partition maps when partitions move; nil when the observer does not want to hear of it.
  private var rebalancings: RebalancingWatch?

  package init(
    _ configuration: PlacementConfiguration, observer: (any PlacementObserver)? = nil
  ) {
    self.configuration = configuration
    self.observer = observer
    register = PartitionMapRegister(configuration)
    rebalancings = observer?.hearsRebalancings == true ? RebalancingWatch(configuration) : nil
  }

  /// The partition map in force.
  package var map: PlacementMap { register.map }

  /// The invariant that this member's stores break; nil if all hold.
  package var brokenInvariant: String? { stores?.brokenInvariant }

  // MARK: Methods that the node calls

  /// Restores the partition map from disk. Errors are ignored: the node has checked the state before, and does not
  /// start when it cannot read it.
  package mutating func restore(_ state: [UInt8]) { try? register.restore(state) }

  package mutating func restore(_ records: [[UInt8]: [UInt8]]) { restore(packed: PackedRecords(records)) }

  package mutating func restore(packed records: PackedRecords) { self.records = records }

  package mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
    if stores == nil, configuration.hasStores {
      startStores(in: &context)
    }
    tellHolders(in: &context)
    switch event {
    case .coordinatorChanged(let reign): follow(reign, in: &context)
    case .reaped(let member):
      members[member.id] = nil
      register.forget(member.id)
      guard !member.lacksPlacement else { return }
      stores?.forget(member.id)
    default:
      guard let member = event.member else { return }
      guard !member.lacksPlacement else { return follow(withoutPlacement: member, in: &context) }
      members[member.id] = member
      register.noteName(of: member)
      if case .joined = event {
        register.missed(member.id)
        expectMap(with: member, at: context.now)
      }
      if case .recovered = event { register.missed(member.id) }
    }
    replan(in: &context)
  }

  private mutating func startStores(in context: inout ComponentContext) {
    if configuration.isOnDisk, records.isEmpty, !register.latest.disks.isEmpty { observer?.fail(.emptyDisk) }
    stores = StoreEngine(map: map, configuration, observer: observer, in: context)
    if stores?.restore(&records, in: &context) == false { observer?.fail(.damagedRecords) }
    if stores?.isDiskIncomplete == true {
      observer?.fail(.incompleteDisk)
      register.noteMissedMap()
    } else {
      register.claim(stores?.recordedPartitions ?? [], at: context.nodeID)
    }
  }

  /// Follows a member that runs without placement. It may report that the cluster had stores before.
  private mutating func follow(withoutPlacement member: Member, in context: inout ComponentContext) {
    register.exclude(member)
    if summary == nil { summarize(in: &context) }
    if member.status.isLiving, member.partitions?.flags.contains(.hadStores) == true {
      witnesses.insert(member.id)
      replan(in: &context)
    } else {
      witnesses.remove(member.id)
    }
  }

  /// Tells members without placement about the partitions, while this member coordinates.
  private mutating func summarize(in context: inout ComponentContext) {
    var next: PartitionMapSummary?
    if register.hasOutsiders, register.isCoordinating {
      if map.version.epoch > 0 {
        next = PartitionMapSummary(map.summaryFlags(configuration), firstEpoch: map.firstEpoch)
      }
      if register.isStalled, configuration.hasStores {
        next = PartitionMapSummary(next?.flags.union(.unavailable) ?? .unavailable, firstEpoch: map.firstEpoch)
      }
    }
    if exchange(&summary, with: next) != next { context.publish(next) }
  }

  /// Expects a new partition map when a member joins while the present map has too few copies, since the new member
  /// gets some.
  private mutating func expectMap(with member: Member, at now: Duration) {
    guard map.version.epoch > 0, map.copies < configuration.copies, member.placementWeight > 0 else { return }
    stores?.awaitMap(until: now + PlacementView.mapPatience)
    observer?.expectMap()
  }

  package mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
    do throws(WireError) {
      if StoreMessage.isStoreMessage(message) {
        receive(try StoreMessage(message.rawSpan), from: sender, in: &context)
      } else if let message = try PartitionMapMessage(message.rawSpan) {
        react(to: register.receive(message, from: sender, in: &context), in: &context)
      } else if let message = try ReplicaMessage(message) {
        take(message, from: sender, in: &context)
      } else {
        moved(try PartitionMoveMessage(message.rawSpan), by: sender, in: &context)
      }
    } catch {
      if let answer = StoreMessage.answer(toUnreadable: message) { context.send(answer.bytes, to: sender) }
    }
  }

  package mutating func finished(
    _ message: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, in context: inout ComponentContext
  ) {
    guard outcome != .delivered else { return }
    stores?.undelivered(to: receiver, at: context.now)
    followStores(in: &context)
    if unanswered == nil, context.seats != nil, members[receiver] != nil, register.isAuthor(receiver) {
      unanswered = (receiver, context.now + Self.patience)
      answerAgain(in: &context)
    }
    guard coordinator != nil, context.peers.contains(receiver) else { return }
    register.missed(receiver)
    replan(after: Self.patience, in: &context)
  }

  package mutating func wake(in context: inout ComponentContext) {
    wakeTime = nil
    if register.hasDeferred { react(to: register.takeDeferred(in: &context), in: &context) }
    react(to: register.written(in: &context), in: &context)
    let permitsItself = context.isCoordinating && register.isLatest(map.version)
    stores?.advance(permitsItself: permitsItself, in: &context)
    stores?.sweepCallers(at: context.now) { [members] in members[$0] != nil }
    followStores(in: &context)
    endRebalancing(in: &context)
    answerAgain(in: &context)
    if coordinator != nil { coordinate(in: &context) } else { missMap(in: &context) }
  }

  private mutating func answerAgain(in context: inout ComponentContext) {
    guard let (coordinator, due) = unanswered else { return }
    if context.now < due { return wake(at: due, in: &context) }
    unanswered = nil
    register.answerAgain(coordinator, in: &context)
  }

  /// Does the coordinator's work when it is due.
  private mutating func coordinate(in context: inout ComponentContext) {
    if let coordinateAt, context.now < coordinateAt { return wake(at: coordinateAt, in: &context) }
    coordinator?.beginPlanning()
    coordinator?.look(at: members, in: &context)
    react(to: register.advance(in: &context), in: &context)
    if register.awaitsVoters(in: context) { observer?.fail(.awaitsVoters) }
    coordinator?.giveUpLateMoves(at: context.now)
    plan(in: &context)
    register.catchUp(in: &context)
    arm(in: &context)
  }

  /// Reports a failure when there is no partition map although a coordinator should have sent one.
  private mutating func missMap(in context: inout ComponentContext) {
    guard let due = noMapAt else { return }
    if context.now < due { return wake(at: due, in: &context) }
    noMapAt = nil
    // A coordinator with placement waits for voters, which `isStalled` reports.
    if map.version.epoch == 0, let coordinator = context.coordinator?.coordinator,
      members[coordinator]?.runsPlacement != true
    {
      observer?.fail(.noMap(coordinator: coordinator))
    }
  }

  private mutating func react(to news: PartitionMapRegister.News?, in context: inout ComponentContext) {
    if !register.isCoordinating, coordinator.take() != nil { summarize(in: &context) }
    switch news {
    case .holds:
      use(in: &context)
      replan(in: &context)
    case .mayBeOutdated:
      doubtsMap = true
      replan(in: &context)
    case .mayChange: replan(in: &context)
    case nil: break
    }
    if register.hasDeferred { wake(at: context.now + Self.blankVoteInterval, in: &context) }
    tellHolders(in: &context)
    guard register.watchAgreement(in: context) else { return }
    observer?.noteStall(register.isStalled)
    summarize(in: &context)
  }

  private mutating func tellHolders(in context: inout ComponentContext) {
    let next = register.holders(in: context)
    if exchange(&holders, with: next) != next { context.publish(next) }
  }

  // MARK: Planning partition maps as the coordinator

  private mutating func follow(_ reign: Reign?, in context: inout ComponentContext) {
    if let reign, reign.coordinator == context.nodeID {
      if context.isElectedByBlankMajority, configuration.hasStores { register.noteMissedMap() }
      coordinator = PlacementCoordinator(configuration, observer: observer)
      react(to: register.begin(epoch: reign.epoch, in: &context), in: &context)
      arm(in: &context)
    } else {
      react(to: register.end(), in: &context)
    }
    guard coordinator == nil else { return }
    tellOutcomes(in: &context)
    // A missing partition map is reported only after `moveTimeout`. By then, a coordinator that has a map has sent it.
    if map.version.epoch == 0, reign != nil {
      let due = context.now + configuration.moveTimeout
      noMapAt = due
      wake(at: due, in: &context)
    }
  }

  /// Schedules the planning of the next partition map, which covers everything that happens until then.
  private mutating func replan(after span: Duration = gathering, in context: inout ComponentContext) {
    guard coordinator != nil else { return }
    coordinator?.plan(at: context.now + span)
    arm(in: &context)
  }

  private mutating func plan(in context: inout ComponentContext) {
    guard register.mayWrite,
      var next = coordinator?.nextMap(
        after: register.latest, members: members, peers: register.peers(in: context),
        participants: register.participants, balances: context.now >= pause.end, in: context)
    else { return }
    if configuration.hasStores, !register.latest.hasPast { next.firstEpoch = context.coordinator?.epoch ?? 0 }
    if exchange(&doubtsMap, with: false) || !witnesses.isEmpty && next.firstEpoch > 0, configuration.hasStores {
      for number in next.partitions.indices { next.partitions[number].lostAt = register.latest.version }
      next.firstEpoch = 0
    }
    // A new coordinator always offers a first partition map, even without changes, so that all members have one version.
    guard next != register.latest || !register.isOfThisTerm else { return }
    next.rename { members[$0]?.name }
    next.numberMoves { context.next() >> 1 | 1 }
    observer?.offer(next)
    react(to: register.write(next, in: &context), in: &context)
  }

  /// Handles a member's report on a partition that it copies.
  private mutating func moved(_ report: PartitionMoveMessage, by target: NodeID, in context: inout ComponentContext) {
    if coordinator?.moved(report, by: target, in: register.latest, at: context.now) == true { replan(in: &context) }
  }

  private mutating func take(_ message: ReplicaMessage, from sender: NodeID, in context: inout ComponentContext) {
    if case .giveUp = message { register.giveUpVoters() }
    if coordinator?.take(message, from: sender) == true { replan(in: &context) }
  }

  // MARK: Requests of operators

  /// Tells the coordinator that an operator knows of all losses of entries that the map of a version shows.
  package mutating func acknowledgeLosses(upTo version: PlacementMap.Version, in context: inout ComponentContext) {
    tell(.acknowledge(version), in: &context)
  }

  /// Notes whether this member is about to coordinate without a majority of the former voters. Those may have made a
  /// later map and acknowledged writes without the living members, so any partition may have lost entries.
  package mutating func expectForcedQuorum(_ isExpected: Bool) { doubtsMap = isExpected }

  /// Whether this member coordinates, and makes no map because absent voters may have a later one.
  package func awaitsVoters(in context: borrowing ComponentContext) -> Bool { register.awaitsVoters(in: context) }

  /// Tells the coordinator that partitions are to go on without the members that are absent now.
  package mutating func giveUpAbsentMembers(in context: inout ComponentContext) { tell(.giveUp, in: &context) }

  private mutating func tell(_ message: ReplicaMessage, in context: inout ComponentContext) {
    guard let receiver = context.coordinator?.coordinator else { return }
    if receiver == context.nodeID {
      take(message, from: receiver, in: &context)
    } else {
      context.send(message.bytes, to: receiver)
    }
  }

  // MARK: Copying partitions to this member

  private mutating func use(in context: inout ComponentContext) {
    if !hasToldPartitions,
      map.sharedCount != configuration.partitions || !map.homes.hasRules(of: StoreHomeRegions(configuration))
    {
      hasToldPartitions = true
      observer?.fail(
        map.sharedCount == configuration.partitions ? .otherHomes : .otherPartitions(count: map.sharedCount))
    }
    if configuration.hasStores { pause.follow(map, members, at: context.now) }
    tellLosses()
    summarize(in: &context)
    let own = map.partitions.enumerated().flatMap { number, partition in
      partition.moves.filter { $0.target == context.nodeID }.map { PartitionMoveID(partition: number, move: $0) }
    }
    moves.follow(own, hasApplicationData: observer?.publish(map, moves: own, at: context.nodeID) == true)
    let name = members[context.nodeID]?.name
    let former = Set(map.names.filter { $0.value == name }.keys)
    let isLeaving = members[context.nodeID]?.flags.contains(.leaving) ?? false
    stores?.use(register.map, former: former, isLeaving: isLeaving, in: &context)
    for key in own where key.move.source == nil && stores?.lacksRecords(of: key.partition) == true {
      report(.failed, of: key, in: &context)
    }
    tellOutcomes(in: &context)
    finishMoves(in: &context)
    followStores(in: &context)
    let map = map
    coordinator?.follow(map, at: context.now)
    arm(in: &context)
    if let begun = rebalancings?.follow(map, members, at: context.now) { observer?.note(begun, at: context.nodeID) }
    endRebalancing(in: &context)
  }

  /// Reports partitions that have restarted without some of their entries, each loss once.
  private mutating func tellLosses() {
    let lost = map.unacknowledgedLosses.filter { number in
      map.partitions[number].lostAt.map { $0 >= toldLosses } ?? false
    }
    toldLosses = map.version
    if !lost.isEmpty { observer?.fail(.lostEntries(partitions: lost)) }
  }

  /// Reports the end of a rebalancing when it is due, and otherwise schedules the next call of `wake` for it.
  private mutating func endRebalancing(in context: inout ComponentContext) {
    if let ended = rebalancings?.end(at: context.now) { observer?.note(ended, at: context.nodeID) }
    if let due = rebalancings?.nextDeadline { wake(at: due, in: &context) }
  }

  /// Handles the application's report that it is still copying a partition, has copied it, or has failed to.
  package mutating func report(
    _ outcome: PartitionMoveProgress, of key: PartitionMoveID, in context: inout ComponentContext
  ) {
    guard map.partitions.indices.contains(key.partition), map.partitions[key.partition].moves.contains(key.move) else {
      return
    }
    if outcome == .done {
      moves.noteApplicationDone(key)
      finishMoves(in: &context)
    } else {
      if outcome == .failed { moves.fail(key) }
      tell(outcome, key, in: &context)
    }
  }

  /// Reports copies of partitions as complete once they have the application's data as well as all entries.
  private mutating func finishMoves(in context: inout ComponentContext) {
    let complete = moves.finish { stores?.isComplete($0.partition, from: $0.move.source) ?? true }
    for key in complete { tell(.done, key, in: &context) }
  }

  /// Reports again which partitions this member has copied or could not copy, since the coordinator may have changed.
  private mutating func tellOutcomes(in context: inout ComponentContext) {
    for (key, outcome) in moves.ended { tell(outcome, key, in: &context) }
  }

  private mutating func tell(
    _ outcome: PartitionMoveProgress, _ key: PartitionMoveID, in context: inout ComponentContext
  ) {
    guard let receiver = context.coordinator?.coordinator else { return }
    let report = PartitionMoveMessage(partition: key.partition, move: key.move.id, outcome: outcome)
    if receiver == context.nodeID {
      moved(report, by: receiver, in: &context)
    } else {
      context.send(report.bytes, to: receiver)
    }
  }

  /// Schedules the next call of `wake` for the time of the coordinator's next task.
  private mutating func arm(in context: inout ComponentContext) {
    guard let coordinator else { return }
    let deadlines = [register.nextDeadline, coordinator.nextDeadline(after: context.now)]
    coordinateAt = deadlines.compactMap { $0 }.min()
    if let coordinateAt { wake(at: coordinateAt, in: &context) }
  }

  private mutating func wake(at due: Duration, in context: inout ComponentContext) {
    if let wakeTime, wakeTime <= due { return }
    wakeTime = due
    context.wake(after: due - context.now)
  }

  // MARK: Calls to stores

  /// Begins a call to a store; see `StoreEngine.begin`. Without stores it ends at once.
  package mutating func begin(
    _ operation: StoreOperation, on key: EntryKey, partition: Int? = nil, at replica: NodeID? = nil, timeout: Duration,
    token: UInt64,
    in context: inout ComponentContext
  ) {
    guard stores != nil else {
      observer?.finished(token, .notApplied(.noOwner))
      return
    }
    stores?.begin(operation, on: key, partition: partition, at: replica, timeout: timeout, token: token, in: &context)
    followStores(in: &context)
  }

  private mutating func receive(_ message: StoreMessage, from sender: NodeID, in context: inout ComponentContext) {
    if case .report(let time, let version) = message {
      if coordinator?.reports.note(from: sender, at: context.now) != false { replan(in: &context) }
      // A member that counts as dead or has an old map gets no permission to serve: others may own its partitions.
      guard context.isCoordinating, register.isLatest(version),
        members[sender]?.status.isLiving == true
      else { return }
      context.send(StoreMessage.permit(time).bytes, to: sender)
    } else if case .unread = message {
      observer?.fail(.unread(by: sender))
    } else {
      stores?.receive(message, from: sender, in: &context)
      // A large partition on a slow link may take longer than `moveTimeout`.
      if case .patch(let patch) = message, !patch.isWhole,
        let key = moves.progress(of: patch.partition, every: configuration.moveTimeout / 4, at: context.now)
      {
        tell(.progress, key, in: &context)
      }
    }
    followStores(in: &context)
  }

  /// - Parameter replica: the member that is asked first, for a read that any replica may answer.
  package mutating func begin(_ call: StoreCallRequest, at replica: NodeID? = nil, in context: inout ComponentContext) {
    let key = call.store.isEmpty ? "" : EntryKey("\(call.store)/\(call.key)")
    begin(
      call.operation, on: key, partition: call.partition, at: replica, timeout: call.timeout, token: call.token,
      in: &context)
  }

  /// Takes the result of the application's updates of an entry; see `EntryUpdateBatch`.
  package mutating func updated(
    _ key: EntryKey, ticket: UInt64, _ result: EntryUpdateResult, in context: inout ComponentContext
  ) {
    stores?.updated(key, ticket: ticket, result, in: &context)
    followStores(in: &context)
  }

  /// Reports copies whose entries have all arrived, and schedules the next call of `wake` for the stores.
  private mutating func followStores(in context: inout ComponentContext) {
    finishMoves(in: &context)
    if let report = stores?.takeOwnReport() { take(.report(report), from: context.nodeID, in: &context) }
    if let due = stores?.nextDeadline { wake(at: due, in: &context) }
  }
}
