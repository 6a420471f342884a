import ShoalCore
import Synchronization

/// What a client remembers for its pools. It has no tombstones, so it notes when members come and go.
final class ClientPoolMemory: Sendable {
  /// Most departed members that are remembered. Beyond it, the oldest are forgotten.
  private static let limit = 4_096

  private struct State {
    /// The members that have gone, the latest last.
    var departed: [PoolHistory.Process] = []
    var arrivals: [NodeID: Instant] = [:]
    /// Since when the client has no home member; nil while it has one.
    var homelessSince: Instant?
    /// The client's list, sorted by NodeID.
    var list: [Member] = []
    /// The latest list from a home member. The client empties its own list when it has had no home for a while.
    var lastFromHome: [Member] = []
    var isFollowed = false
  }

  private let state = Mutex(State())
  private let dropouts = PoolDropouts()
  private let keepTime: Nanoseconds

  init(holdTime: Duration) { keepTime = Nanoseconds(holdTime) + PoolRule.togetherTime }

  /// Takes the client's list, and the events that have led to it. Returns whether the doubt has begun or ended.
  func follow(_ events: [MeshEvent], list: [Member], hasHome: Bool, at now: Instant) -> Bool {
    state.withLock { state in
      // A new home counts once it has sent its list.
      let (wasCurrent, isCurrent) = (state.homelessSince == nil, hasHome && !list.isEmpty)
      let isFirstList = exchange(&state.list, with: list).isEmpty
      if isCurrent { state.lastFromHome = list }
      state.homelessSince = isCurrent ? nil : state.homelessSince ?? now
      if !events.isEmpty { note(events, in: &state, at: now) }
      if isFirstList { state.arrivals = [:] }
      return wasCurrent != isCurrent
    }
  }

  private func note(_ events: [MeshEvent], in state: inout State, at now: Instant) {
    var arrived: Set<NodeID> = []
    let before = dropouts.all
    dropouts.follow(events, at: now)
    for event in events {
      if case .left(let member) = event {
        state.departed.append(.init(member, since: now, droppedOutAt: before[member.id]))
      }
      if case .joined(let member) = event { arrived.insert(member.id) }
    }
    for id in arrived { state.arrivals[id] = now }
    let clock = state.homelessSince ?? now
    state.arrivals = state.arrivals.filter { clock.since($0.value) < keepTime }
    state.departed.removeAll { arrived.contains($0.member.id) || clock.since($0.since) >= keepTime }
    state.departed.removeFirst(max(0, state.departed.count - Self.limit))
  }

  /// Returns true at the first call.
  func beginFollowing() -> Bool { state.withLock { !exchange(&$0.isFollowed, with: true) } }

  /// Returns the departed members that a pool may hold.
  func absentIDs(at now: Instant) -> [NodeID] {
    state.withLock { state in
      state.departed.filter { $0.member.standing == .absent && now.since($0.since) < keepTime }.map(\.member.id)
    }
  }

  func noteEvictions(_ ids: Set<NodeID>) {
    state.withLock { state in
      for index in state.departed.indices where ids.contains(state.departed[index].member.id) {
        state.departed[index].member = Member(state.departed[index].member.record, status: .left, leaveReason: .evicted)
      }
    }
  }

  func view(at now: Instant) -> PoolView {
    let state = state.withLock { $0 }
    let living = MemberLists.sorted(state.list)
    var view = PoolView(living: living)
    view.isDoubtful = state.homelessSince != nil
    view.trusted = view.isDoubtful ? MemberLists.sorted(state.lastFromHome) : nil
    view.now = now
    view.history = { [trusted = view.trusted ?? living, dropouts = dropouts.all] in
      let ids = Set(trusted.map(\.id))
      let present = trusted.map {
        PoolHistory.Process($0, since: state.arrivals[$0.id] ?? .zero, droppedOutAt: dropouts[$0.id])
      }
      return PoolHistory(
        processes: present + state.departed.filter { !ids.contains($0.member.id) }, doubtfulSince: state.homelessSince)
    }
    return view
  }
}

extension ClientDriver {
  func pool(tagged tags: [String: String]) -> MemberPool {
    if poolMemory.beginFollowing() { runtime.task { await self.followEvictions() } }
    return publisher.pools.rule.shownPool(tagged: tags, in: poolMemory.view(at: runtime.monotonic))
  }

  /// Asks the home member which departed members were evicted, until the client stops. Its list does not tell that.
  private func followEvictions() async {
    let (events, pause) = (publisher.subscribe(), configuration.client.refreshInterval)
    repeat {
      while case let ids = poolMemory.absentIDs(at: runtime.monotonic), !ids.isEmpty, !publisher.read({ $0.isStopped })
      {
        await askForEvictions(among: ids)
        await clock.limit(to: pause) { [publisher] in await Mesh.waitForStop(publisher.subscribe()) }
      }
    } while await events.next() != nil
  }

  private func askForEvictions(among ids: [NodeID]) async {
    guard let home = read({ engine in engine.home.flatMap { engine.member($0) } }) else { return }
    let evicted = await gate.evicted(among: ids, asking: home, timeout: configuration.client.answerTimeout)
    guard !evicted.isEmpty else { return }
    poolMemory.noteEvictions(Set(evicted))
    publisher.wakeForDoubts()
  }
}

extension MeshClient {
  /// Returns the pool of the members with some tags, as `Mesh.pool(tagged:)` does, from the list that `home` has sent
  /// last. While the client reaches no member, it keeps that list.
  public func pool(tagged tags: [String: String] = [:]) -> MemberPool { driver.pool(tagged: tags) }

  /// Returns the pool of the members with some tags: now, and again whenever one of its answers changes. Each is up to
  /// `client.refreshInterval` old.
  public func pools(tagged tags: [String: String] = [:]) -> MemberPools {
    MemberPools(publisher: driver.publisher, runtime: driver.runtime) { [driver] in driver.pool(tagged: tags) }
  }
}
