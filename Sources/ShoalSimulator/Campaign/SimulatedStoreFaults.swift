import ShoalCore
import ShoalStore

/// Faults that aim at the replicas of stores: several members reboot at once, the last replica loses its disk, and
/// single links break. A scenario has one wiped disk at most.
struct SimulatedStoreFaults {
  private var random: PRNG
  private let world: World
  private let nodes: Int
  private var mayWipe: Bool

  /// Schedules faults until `end`, one every 10 to 40 s.
  ///
  /// - Parameter mayWipe: whether a disk may be lost.
  static func schedule(in world: World, nodes: Int, until end: Duration, mayWipe: Bool, random: PRNG) {
    var faults = SimulatedStoreFaults(random: random, world: world, nodes: nodes, mayWipe: mayWipe)
    var time = Duration.seconds(12)
    while time + .seconds(10) < end {
      faults.draw(at: time, until: end - .seconds(1))
      time += faults.seconds(10...40)
    }
  }

  private mutating func draw(at time: Duration, until end: Duration) {
    var names = (0..<nodes).map { "node-\($0)" }
    for place in names.indices { names.swapAt(place, place + random.below(nodes - place)) }
    switch random.below(4) {
    case 0:
      let rebooted = Nodes.named(Array(names.prefix(1 + random.below(nodes - 1))))
      world.schedule([.at(time, .leave(rebooted)), .at(min(end, time + seconds(2...50)), .restart(rebooted))])
    case 1:
      // Members die one after the other, so that the partition map knows of the first before the next is gone.
      var (last, died) = (time, Array(names.prefix(1 + random.below(3))))
      for name in died {
        last += .milliseconds(random.below(4_000))
        world.schedule([.at(min(end, last), .crash(.named([name])))])
      }
      if mayWipe, let wiped = died.last {
        let keepsState = random.below(3) == 0
        world.after(min(end, last + .milliseconds(1))) { $0.wipe(wiped, keepingState: keepsState) }
        mayWipe = false
      }
      if random.below(4) == 0 { died.removeLast() }
      for name in died { world.schedule([.at(min(end, last + seconds(1...20)), .restart(.named([name])))]) }
    case 2:
      let (drawn, lasts) = (Array(names.prefix(2)), seconds(3...15))
      world.after(time) { world in
        guard let coordinator = world.coordinatorsNow.first?.name else { return }
        // The coordinator then lags behind two replicas that acknowledge writes, and that it holds for silent.
        let others = Nodes.named(world.otherHolders(sharingWith: coordinator) ?? drawn)
        world.schedule([.from(time, for: lasts, .cut(.between(.named([coordinator]), and: others)))])
      }
    default:
      world.schedule([.from(time, for: seconds(3...15), .cut(.between(.named([names[0]]), and: .named([names[1]]))))])
    }
  }

  private mutating func seconds(_ range: ClosedRange<Int>) -> Duration {
    .milliseconds(range.lowerBound * 1_000 + random.below((range.count - 1) * 1_000))
  }
}

extension World {
  /// The other holders of a key that is written for a majority, and of which a member has a copy; nil for no such key.
  fileprivate func otherHolders(sharingWith name: String) -> [String]? {
    guard let map = withComponent(PlacementComponent.self, at: name, { component, _ in component.map }) else {
      return nil
    }
    let holders = MajorityWriteChecker.keys.map {
      map.partitions[map.partition(of: $0)].holders.compactMap { map.names[$0] }
    }
    return holders.first { $0.dropFirst().contains(name) }?.filter { $0 != name }
  }

  /// Gives a machine a new, empty disk, unless a process runs there.
  ///
  /// - Parameter keepingState: whether only the entries of stores are lost, and not the votes and the partition map.
  package func wipe(_ name: String, keepingState: Bool = false) {
    guard let machine = machineByName[name], process(on: machine) == nil else { return }
    let state = keepingState ? machines[Int(machine)].states[PlacementComponent.name]?.state : nil
    if !keepingState { machines[Int(machine)].states = [:] }
    machines[Int(machine)].states[PlacementComponent.name] = PersistedComponentData(state: state, records: [:])
    if !keepingState { machines[Int(machine)].memory = nil }
    wiped.insert(name)
    if !keepingState, seats(at: name) == [StableHash.hash(of: name)] { mapLostAt = now }
  }
}
