#if Tools
import Shoal
import ShoalCore
import Synchronization

/// Records when real members suspect each other, declare each other dead, and learn updates. Each member reports from
/// its own event loop.
final class Recorder: Sendable {
  private struct Node {
    let name: String
    var isRunning = true
    var fingerprint: UInt64 = 0
    var members = 0
    /// When the member's view last changed, in nanoseconds of a monotonic clock.
    var changed: UInt64 = 0
  }

  /// What the others noticed of a member that has crashed, left or stood still.
  private struct Watch {
    let id: NodeID
    let since: UInt64
    var firstSuspected: UInt64?
    var deadAt: [UInt64] = []
    /// When each member, by its number, declared the watched member dead or heard its goodbye.
    var goneAt: [Int: UInt64] = [:]
  }

  private struct Update {
    let claim: ShoalCore.MembershipUpdate.Claim
    let since: UInt64
    var copies = 0
    var knowers: Set<Int> = []
    var learnedAfter: [Duration] = []
  }

  private struct State {
    var nodes: [Node] = []
    /// The sum of the lengths of all member lists, and the times at which it rose to a multiple of the members so far.
    var known = 0
    var knownMembers: [(time: UInt64, sum: Int)] = []
    var watches: [String: Watch] = [:]
    var unsuspected: [String] = []
    var updates: [Update] = []
    /// Members that have crashed or stood still. Declaring them dead is no error.
    var afflicted: Set<String> = []
    var falseDeaths: Set<ShoalCore.MembershipUpdate.Claim> = []
  }

  private let state = Mutex(State())

  func add(_ name: String) -> NodeObserver {
    state.withLock { state in
      state.nodes.append(Node(name: name))
      return NodeObserver(recorder: self, number: state.nodes.count - 1)
    }
  }

  func beginMeasuring() { state.withLock { $0.falseDeaths = [] } }

  /// Records from now on when others suspect a member or declare it dead.
  func watch(_ name: String, _ id: NodeID, isRunning: Bool, isHealthy: Bool) {
    state.withLock { state in
      state.watches[name] = Watch(id: id, since: Machine.now)
      state.unsuspected.append(name)
      if !isHealthy { state.afflicted.insert(name) }
      guard !isRunning else { return }
      for number in state.nodes.indices where state.nodes[number].name == name { state.nodes[number].isRunning = false }
    }
  }

  func watchUpdate(of id: NodeID, incarnation: UInt64) {
    let claim = ShoalCore.MembershipUpdate.Claim(id: id, incarnation: incarnation)
    state.withLock { $0.updates.append(Update(claim: claim, since: Machine.now)) }
  }

  // MARK: Getters

  /// When the last running member came to the view that all now have; nil while views differ.
  var oneView: UInt64? {
    state.withLock { state in
      let running = state.nodes.filter(\.isRunning)
      let isOne = running.allSatisfy { $0.members == running.count && $0.fingerprint == running[0].fingerprint }
      return isOne ? running.map(\.changed).max() : nil
    }
  }

  /// When the view of each running member last changed.
  var viewChanges: [UInt64] { state.withLock { $0.nodes.filter(\.isRunning).map(\.changed) } }

  /// How the sum of the lengths of all member lists has grown.
  var knownMembers: [(time: UInt64, sum: Int)] { state.withLock { $0.knownMembers } }

  func isGoneEverywhere(_ name: String) -> Bool {
    state.withLock { state in
      state.nodes.indices.allSatisfy { !state.nodes[$0].isRunning || state.watches[name]?.goneAt[$0] != nil }
    }
  }

  /// Time until the last running member declared the watched member dead or heard its goodbye; nil while a running
  /// member has done neither.
  func timeUntilGone(_ name: String) -> Duration? {
    guard isGoneEverywhere(name) else { return nil }
    return state.withLock { state in
      state.watches[name].flatMap { watch in
        watch.goneAt.values.max().map { Machine.duration(from: watch.since, to: $0) }
      }
    }
  }

  func verdicts(on name: String) -> Verdicts {
    guard let watch = state.withLock({ $0.watches[name] }) else { return Verdicts() }
    func after(_ time: UInt64?) -> Duration? { time.map { Machine.duration(from: watch.since, to: $0) } }
    return Verdicts(
      firstSuspected: after(watch.firstSuspected), firstDead: after(watch.deadAt.min()),
      lastDead: after(watch.deadAt.max()), goneAfter: watch.goneAt.values.compactMap(after))
  }

  var spreads: [Spread] {
    state.withLock { $0.updates.map { Spread(copies: $0.copies, learnedAfter: $0.learnedAfter) } }
  }

  var falseDeaths: Int { state.withLock { $0.falseDeaths.count } }

  // MARK: Reports of members

  fileprivate func stepped(_ number: Int, _ events: [EngineEvent], _ engine: borrowing Engine) {
    let (fingerprint, own) = (engine.fingerprint, engine.myself.id)
    state.withLock { state in
      if state.nodes[number].fingerprint != fingerprint {
        state.nodes[number].fingerprint = fingerprint
        let before = state.known
        state.known += engine.livingCount - state.nodes[number].members
        if state.known / state.nodes.count > before / state.nodes.count {
          state.knownMembers.append((Machine.now, state.known))
        }
        state.nodes[number].members = engine.livingCount
        state.nodes[number].changed = Machine.now
      }
      guard state.nodes[number].isRunning else { return }
      for name in state.unsuspected {
        guard let watch = state.watches[name], engine.suspects(watch.id) else { continue }
        Self.noteSuspicion(of: name, in: &state)
      }
      for event in events { Self.take(event, of: number, own: own, in: &state) }
    }
  }

  private static func noteSuspicion(of name: String, in state: inout State) {
    guard state.watches[name]?.firstSuspected == nil else { return }
    state.watches[name]?.firstSuspected = Machine.now
    state.unsuspected.removeAll { $0 == name }
  }

  private static func take(_ event: EngineEvent, of number: Int, own: NodeID, in state: inout State) {
    switch event {
    case .died(let member):
      if !state.afflicted.contains(member.name) {
        state.falseDeaths.insert(ShoalCore.MembershipUpdate.Claim(id: member.id, incarnation: member.incarnation))
      }
      // When a port refuses connections, a member is suspected and declared dead at the same moment.
      noteSuspicion(of: member.name, in: &state)
      state.watches[member.name]?.deadAt.append(Machine.now)
      state.watches[member.name]?.goneAt[number] = Machine.now
    case .left(let member): state.watches[member.name]?.goneAt[number] = Machine.now
    case .joined(let member), .updated(let member), .recovered(let member):
      for place in state.updates.indices where member.id != own && state.updates[place].claim.id == member.id {
        guard member.incarnation >= state.updates[place].claim.incarnation,
          state.updates[place].knowers.insert(number).inserted
        else { continue }
        state.updates[place].learnedAfter.append(Machine.duration(from: state.updates[place].since, to: Machine.now))
      }
    case .metadataChanged, .suspected, .reaped, .admitted, .joinFailed, .isolated, .isolationEnded, .coordinatorChanged,
      .stopped:
      break
    }
  }

  /// Whether copies of an update are counted, for which all datagrams and frames have to be searched.
  fileprivate var countsCopies: Bool { state.withLock { !$0.updates.isEmpty } }

  fileprivate func sends(_ claims: [ShoalCore.MembershipUpdate.Claim]) {
    state.withLock { state in
      for place in state.updates.indices where claims.contains(state.updates[place].claim) {
        state.updates[place].copies += 1
      }
    }
  }
}

/// Reports the events and updates of one real member to the recorder.
final class NodeObserver: DriverObserver {
  private let recorder: Recorder
  private let number: Int

  fileprivate init(recorder: Recorder, number: Int) {
    self.recorder = recorder
    self.number = number
  }

  func stepped(_ events: [EngineEvent], _ engine: borrowing Engine) {
    recorder.stepped(number, events, engine)
  }

  func sends(datagram: RawSpan) {
    guard recorder.countsCopies else { return }
    var claims: [MembershipUpdate.Claim] = []
    PiggybackedUpdateScanner.forEachClaim(inDatagram: datagram) { claim, _ in claims.append(claim) }
    recorder.sends(claims)
  }

  func sends(frame: RawSpan) {
    guard recorder.countsCopies else { return }
    var claims: [MembershipUpdate.Claim] = []
    PiggybackedUpdateScanner.forEachClaim(inFrame: frame) { claim, _ in claims.append(claim) }
    recorder.sends(claims)
  }
}
#endif
