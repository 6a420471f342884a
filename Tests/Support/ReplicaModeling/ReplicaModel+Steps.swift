import ShoalCore
import ShoalStore

/// What can happen in `ReplicaModel`.
extension ReplicaModel {
  enum Step {
    case crash(Int), wipe(Int), restart(Int), cut(Int), deafen(Int), reconnect(Int), leave(Int), sayGoodbye(Int),
      timeOut
    /// The coordinator makes the next map, also with a member's finished copy, or with the owner's report.
    case plan, complete(Int), report
    /// A new owner hears from its holders, and from the other members whose bits are set.
    case compare(witnesses: Int)
    case write(Int), copy(from: Int, to: Int), acknowledge(Int), drop(Int)

    static let all: [Step] =
      [.timeOut, .plan, .report] + (0..<16).map { .compare(witnesses: $0) }
      + (0..<4).flatMap { member -> [Step] in
        [Step.crash, Step.wipe, Step.restart, Step.cut, Step.reconnect, Step.leave, Step.sayGoodbye, Step.complete]
          .map { $0(member) } + [.deafen(member), .write(member), .acknowledge(member), .drop(member)]
          + (0..<4).filter { $0 != member }.map { .copy(from: member, to: $0) }
      }
  }

  /// The state after a step; nil when the step is not possible.
  mutating func take(_ step: Step, in state: State) -> State? {
    switch step {
    case .crash, .wipe, .restart, .cut, .deafen, .reconnect, .leave, .sayGoodbye, .timeOut:
      fail(step, in: state).map(withLatestMap)
    case .plan, .complete, .report: coordinate(step, in: state).map(withLatestMap)
    case .compare, .write, .copy, .acknowledge, .drop: replicate(step, in: state)
    }
  }

  /// Lets all members that get maps take their roles in the latest one.
  private func withLatestMap(_ before: State) -> State {
    var state = before
    let partition = maps[Int(state.map)].partition
    for member in 0..<4 where state.replicas[member].reports && state.replicas[member].status != .deaf {
      guard partition.owner == Self.ids[member] else {
        resign(member, in: &state)
        continue
      }
      (state.replicas[member].view, state.replicas[member].follows) = (state.map, nil)
      state.replicas[member].joined &= partition.moves.reduce(0) { $0 | 1 << Self.member($1.target) }
      for other in 0..<4
      where state.replicas[other].follows == Int8(member) && !partition.holders.contains(Self.ids[other]) {
        if state.replicas[member].joined & 1 << other == 0 { state.replicas[other].follows = nil }
      }
    }
    return state
  }

  private static func member(_ id: NodeID) -> Int { Int(id.high) - 1 }

  // MARK: Faults

  private mutating func fail(_ step: Step, in before: State) -> State? {
    var state = before
    let partition = maps[Int(state.map)].partition
    func isKnownDown(_ member: Int) -> Bool {
      state.replicas[member].status == .down && !partition.holders.contains(Self.ids[member])
        && !partition.moves.contains { $0.target == Self.ids[member] }
    }
    switch step {
    case .crash(let member) where state.failures < limits.failures && state.replicas[member].runs:
      state.failures += 1
      end(member, in: &state)
    case .cut(let member)
    where limits.isOnDisk && state.failures < limits.failures && state.replicas[member].status == .up:
      state.failures += 1
      state.replicas[member].status = .cutOff
    case .deafen(let member)
    where state.failures < limits.failures && state.replicas[member].status == .up
      && partition.owner == Self.ids[member]:
      state.failures += 1
      state.replicas[member].status = .deaf
    case .reconnect(let member) where [.cutOff, .deaf].contains(state.replicas[member].status):
      state.replicas[member].status = .up
    case .restart(let member) where isKnownDown(member): state.replicas[member].status = .up
    case .wipe(let member) where isKnownDown(member) && !state.isWiped:
      state.isWiped = true
      state.replicas[member] = Replica()
      // The coordinator recognizes the other disk, and the map goes on naming the former process.
      func renamed(_ ids: [NodeID]) -> [NodeID] { ids.map { $0 == Self.ids[member] ? Self.ids[4] : $0 } }
      var map = maps[Int(state.map)]
      (map.partition.away, map.partition.eligible) = (renamed(partition.away), renamed(partition.eligible))
      map.partition.majority?.members = renamed(partition.majority?.members ?? [])
      for owner in 0..<4 where state.replicas[owner].view == state.map { state.replicas[owner].view = index(of: map) }
      state.map = index(of: map)
    case .leave(let member) where state.leaves < limits.leaves && state.replicas[member].status == .up:
      state.leaves += 1
      state.replicas[member].status = .leaving
    case .sayGoodbye(let member) where state.replicas[member].status == .leaving:
      guard flaw == .leavesAtOnce || !handover(of: member, in: state).isPending else { return nil }
      end(member, in: &state)
    case .timeOut where limits.mayTimeOut: state.hasTimedOut = true
    default: return nil
    }
    return state
  }

  private func end(_ member: Int, in state: inout State) {
    state.replicas[member] =
      limits.isOnDisk ? Replica(status: .down, hasWrite: state.replicas[member].hasWrite) : Replica(status: .gone)
    for other in 0..<4 where state.replicas[other].follows == Int8(member) { state.replicas[other].follows = nil }
  }

  private func handover(of member: Int, in state: State) -> PendingPartitionHandover {
    var map = PlacementMap(count: 1)
    (map.partitions[0], map.copies) = (maps[Int(state.map)].partition, maps[Int(state.map)].copies)
    let members = (0..<4).map { number in
      Member(
        name: "\(number)", id: Self.ids[number], endpoint: Endpoint(v4: 1, port: 1),
        flags: state.replicas[number].status == .leaving ? .leaving : [])
    }
    let living = members.filter { state.replicas[Self.member($0.id)].runs }
    return PendingPartitionHandover(of: members[member], in: map, among: living, seats: nil, hasVote: false)
  }

  // MARK: The coordinator

  private mutating func coordinate(_ step: Step, in state: State) -> State? {
    let partition = maps[Int(state.map)].partition
    let owner = partition.owner.map(Self.member).flatMap { state.replicas[$0].view == state.map ? $0 : nil }
    var news: Int32 = 0
    if case .complete(let member) = step {
      guard let move = partition.moves.first(where: { $0.target == Self.ids[member] }), state.replicas[member].reports,
        move.source.map({ state.replicas[member].follows == Int8(Self.member($0)) }) ?? true
      else { return nil }
      news = 3 + Int32(member)
    } else if case .report = step {
      guard let owner, state.replicas[owner].reports else { return nil }
      guard state.replicas[owner].hasCompared else { return plan(state, news: 2) }
      let isSettled = partition.holders.dropFirst().map(Self.member).allSatisfy {
        state.replicas[$0].follows == Int8(owner) && (state.replicas[$0].hasWrite || !state.isAcknowledged)
      }
      guard isSettled, !partition.allowsMajority(copies: maps[Int(state.map)].copies) else { return nil }
      news = 1
    }
    return plan(state, news: news)
  }

  /// - Parameter news: 1 when the owner's holders are in sync, 2 when the owner waits, 3 plus a member that has copied.
  private mutating func plan(_ before: State, news: Int32) -> State? {
    // A single member that is left acknowledges writes alone, as documented. The model keeps two.
    guard before.replicas.count(where: \.reports) > 1,
      before.replicas.contains(where: { $0.reports && $0.status != .leaving })
    else {
      return nil
    }
    let key = [before.map, news, before.hasTimedOut ? 1 : 0] + before.replicas.map { Int32($0.status.rawValue) }
    var state = before
    state.map = plans[key] ?? index(of: nextMap(after: before, news: news))
    plans[key] = state.map
    return state
  }

  /// Follows `PlacementCoordinator.nextMap`.
  private func nextMap(after state: State, news: Int32) -> Map {
    let latest = maps[Int(state.map)]
    var map = PlacementMap(count: 1)
    map.partitions[0] = latest.partition
    if news == 1 {
      InSyncReplicaTracker.confirm(&map.partitions[0], copies: latest.copies, wantsMajority: limits.isByMajority)
    }
    if flaw != .forgetsEligible { InSyncReplicaTracker.begin(&map.partitions[0]) }
    if news >= 3 { map.complete(0, target: Self.ids[Int(news) - 3]) }
    let standing = { (id: NodeID) -> InSyncReplicaTracker.Standing in
      guard id != Self.ids[4], state.replicas[Self.member(id)].status != .gone else { return .lost }
      return state.replicas[Self.member(id)].reports ? .living : state.hasTimedOut ? .lost : .awaited
    }
    var partition = map.partitions[0]
    if !partition.holders.isEmpty, !partition.holders.contains(where: { standing($0) == .living }) {
      (partition.away, partition.holders, partition.moves) = (partition.holders, [], [])
    }
    let rules = InSyncReplicaTracker(after: map.version, standing: standing)
    rules.prepare(&partition, isOwnerWaiting: news == 2)
    let nodes = (0..<4).filter { state.replicas[$0].reports }.map { member in
      let isLeaving = state.replicas[member].status == .leaving
      return PlacementPlanner.Node(id: Self.ids[member], weight: isLeaving ? 0 : 1, isLeaving: isLeaving)
    }
    var planner = PlacementPlanner(
      nodes: nodes, copies: 3, fewestCopies: nodes.count { $0.weight > 0 } == 1 ? 2 : 0, movesPerTarget: 8,
      awaitsData: true,
      leastHolders: 2, isAwaited: { id, isAlone in isAlone && standing(id) != .lost })
    partition = planner.plan([partition])[0]
    rules.finish(&partition, after: latest.partition, copies: planner.copies)
    return Map(partition: partition, copies: planner.copies)
  }

  // MARK: Owners and other replicas

  private func replicate(_ step: Step, in before: State) -> State? {
    var state = before
    let latest = maps[Int(state.map)]
    let owner = latest.partition.owner.map(Self.member)
    switch step {
    case .compare(let witnesses):
      guard let owner, state.replicas[owner].view == state.map, !state.replicas[owner].hasCompared else { return nil }
      let heard = (0..<4).filter { witnesses & 1 << $0 != 0 }
      // After a loss an owner asks all members. Otherwise it takes writes only from those that the map names.
      let named = latest.partition.holders + latest.partition.eligible + (latest.partition.majority?.members ?? [])
      guard latest.partition.lostAt != nil || heard.allSatisfy({ named.contains(Self.ids[$0]) }) else { return nil }
      guard latest.partition.holders.allSatisfy({ heard.contains(Self.member($0)) }),
        heard.allSatisfy({ state.replicas[$0].runs }),
        flaw == .hearsTooFew || latest.partition.hasAllWrites(amongHoldersAnd: { heard.contains(Self.member($0)) })
      else { return nil }
      for member in heard where member != owner {
        resign(member, in: &state)
        state.replicas[member].follows = nil
        if state.replicas[member].hasWrite { state.replicas[owner].hasWrite = true }
      }
      state.replicas[owner].hasCompared = true
    case .write(let member) where !state.isWritten && serves(member, in: state):
      (state.isWritten, state.replicas[member].hasWrite) = (true, true)
    case .copy(let source, let target):
      guard let view = state.replicas[source].view.map({ maps[Int($0)].partition }), state.replicas[source].hasCompared,
        state.replicas[target].runs, (view.holders + view.moves.map(\.target)).contains(Self.ids[target]),
        state.replicas[target].follows == Int8(source) || source == owner && state.replicas[source].view == state.map
      else { return nil }
      resign(target, in: &state)
      state.replicas[target].follows = Int8(source)
      if !view.holders.contains(Self.ids[target]) { state.replicas[source].joined |= 1 << target }
      overwrite(target, with: state.replicas[source].hasWrite, in: &state)
    case .acknowledge(let member) where state.replicas[member].hasWrite && serves(member, in: state):
      guard let map = state.replicas[member].view.map({ maps[Int($0)] }) else { return nil }
      let view = map.partition
      func lacks(_ id: NodeID) -> Bool { !state.replicas[Self.member(id)].hasWrite }
      let joined = view.moves.map(\.target).filter { state.replicas[member].joined & 1 << Self.member($0) != 0 }
      guard view.holders.count(where: lacks) <= (view.allowsMajority(copies: map.copies) ? view.majority?.lag ?? 0 : 0),
        !joined.contains(where: lacks)
      else { return nil }
      state.isAcknowledged = true
      if state.replicas.count(where: \.hasWrite) < 2 { state.isAcknowledgedAlone = true }
    case .drop(let member) where state.replicas[member].hasWrite && state.replicas[member].status == .up:
      let (partition, id) = (latest.partition, Self.ids[member])
      let named = partition.holders + partition.away + partition.eligible + (partition.majority?.members ?? [])
      guard let owner, !named.contains(id), !partition.moves.contains(where: { $0.target == id }),
        flaw == .dropsWithoutProof || partition.holders.count >= latest.copies && serves(owner, in: state)
      else { return nil }
      resign(member, in: &state)
      if !state.replicas[owner].hasWrite { overwrite(member, with: false, in: &state) }
      (state.replicas[member].hasWrite, state.replicas[member].follows) = (false, nil)
    default: return nil
    }
    return state
  }

  /// Whether an owner has compared the replicas, may acknowledge writes, and enough of its holders follow it.
  private func serves(_ member: Int, in state: State) -> Bool {
    guard let view = state.replicas[member].view.map({ maps[Int($0)] }), state.replicas[member].hasCompared,
      !view.partition.isFrozen(copies: view.copies)
    else { return false }
    let missing = view.partition.holders.dropFirst().count { state.replicas[Self.member($0)].follows != Int8(member) }
    return missing <= (view.partition.allowsMajority(copies: view.copies) ? view.partition.majority?.lag ?? 0 : 0)
  }

  private func resign(_ member: Int, in state: inout State) {
    guard state.replicas[member].view != nil else { return }
    (state.replicas[member].view, state.replicas[member].hasCompared) = (nil, false)
    state.replicas[member].joined = 0
    for other in 0..<4 where state.replicas[other].follows == Int8(member) { state.replicas[other].follows = nil }
  }

  /// Replaces a replica by the owner's. After a reported loss, a write that the owner lacks is set aside.
  private func overwrite(_ member: Int, with hasWrite: Bool, in state: inout State) {
    let isAfterLoss = maps[Int(state.map)].partition.lostAt != nil
    if state.replicas[member].hasWrite, !hasWrite, isAfterLoss, flaw != .dropsWithoutProof { state.isSetAside = true }
    state.replicas[member].hasWrite = hasWrite
  }
}

extension ReplicaModel.Replica {
  fileprivate var runs: Bool { reports || status == .cutOff }
  /// Whether the coordinator hears this member.
  fileprivate var reports: Bool { status == .up || status == .leaving || status == .deaf }
}
