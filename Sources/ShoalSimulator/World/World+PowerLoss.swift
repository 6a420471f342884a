import ShoalCore
import ShoalStore

/// A loss of power at all machines at once, as in a data centre. One member may come back with an older copy of its
/// entries, with a wrong clock, or with both.
struct PowerLoss: Hashable {
  /// Age, when power is lost, of the older copy that one member comes back with; nil when all members keep their
  /// entries.
  let ageOfCopy: Duration?
  /// When power is lost.
  let starts: Duration
  /// How long the power is away.
  let lasts: Duration
  /// Error of one member's clock when the member starts after the power loss. The clock is set right `timeToSetClocks`
  /// later.
  let clockError: Duration

  static let timeToSetClocks = Duration.seconds(10)
  private static let timeToRecover = Duration.seconds(20)

  /// Whether a fault could keep members away whose entries the older copy lacks. These entries would then be lost.
  func isDisturbed(by fault: ScheduledFault) -> Bool {
    guard ageOfCopy != nil else { return false }
    let end = starts + lasts + Self.timeToRecover
    return fault.starts < end && fault.starts + (fault.lasts ?? .zero) > starts
  }

  /// Picks a random power loss for half of all scenarios with stores on disk; nil for the others, and for those under
  /// 60 s.
  static func draw(seed: UInt64, length: Duration) -> PowerLoss? {
    var random = PRNG(seed: StableHash.combine(seed, 0x504F_5745_52))
    let seconds = Int(length.components.seconds)
    guard random.below(2) == 0, seconds >= 60 else { return nil }
    return PowerLoss(
      ageOfCopy: random.below(2) == 0 ? .seconds(1 + random.below(15)) : nil,
      starts: .seconds(20 + random.below(seconds - 40)), lasts: .seconds(1 + random.below(15)),
      clockError: .seconds([0, 0, 3_600, -3_600][random.below(4)]))
  }
}

extension World {
  func schedule(_ loss: PowerLoss, random: PRNG) {
    var copy: (name: String, records: [[UInt8]: [UInt8]])?
    var random = random
    if let age = loss.ageOfCopy {
      after(loss.starts - age) { world in
        guard !world.admitted.isEmpty else { return }
        let name = world.admitted[random.below(world.admitted.count)]
        copy = world.entriesOnDisk(of: name).map { (name, $0) }
      }
    }
    after(loss.starts) { world in
      // No power loss while a seed node (`keepsOneOf`) has moved: restarted members would look for each other at
      // addresses without a process.
      guard world.keepsOneOf.allSatisfy(world.isAtItsFirstAddress) else { return }
      // An older copy is only put back if other members have all entries, so that it can be completed.
      let isSafe = world.hasAllCopies
      let names = world.admitted
      for name in names { world.crash(name, .power) }
      var wrong = names.first
      if let copy, isSafe, names.contains(copy.name) {
        world.putBack(copy.records, of: copy.name)
        // The member with the older copy also gets the wrong clock. With two copies, only the other member's clock
        // tells how long the latest entries live.
        wrong = copy.name
      }
      world.after(loss.lasts) { world in
        guard let wrong else { return }
        for name in names {
          if name == wrong { world.setClock(of: name, wrongBy: loss.clockError) }
          world.restart(name)
        }
        world.after(PowerLoss.timeToSetClocks) { world in
          // The machine gets the right time also if its process has ended meanwhile.
          let correction = Duration.zero - loss.clockError
          if !world.jumpWallClock(of: wrong, by: correction) { world.setClock(of: wrong, wrongBy: correction) }
        }
      }
    }
  }

  /// Whether all members agree that each partition has complete copies at two running members or more.
  private var hasAllCopies: Bool {
    let running = Set(nodes.filter(\.isAdmitted).map(\.id))
    return admitted.allSatisfy { name in
      let map = withComponent(PlacementComponent.self, at: name) { component, _ in component.map }
      return map?.partitions.allSatisfy { partition in
        partition.holders.count > 1 && partition.moves.isEmpty && partition.away.isEmpty
          && running.isSuperset(of: partition.holders)
      } ?? false
    }
  }

  /// Makes the clock of a machine wrong by `error`, while no process runs there.
  package func setClock(of name: String, wrongBy error: Duration) {
    guard let machine = machineByName[name] else { return }
    machines[Int(machine)].clock.jumpWall(byMilliseconds: error.components.seconds * 1_000)
  }

  /// Copies the store entries from a machine's disk, for `putBack`.
  package func entriesOnDisk(of name: String) -> [[UInt8]: [UInt8]]? {
    machineByName[name].flatMap { machines[Int($0)].states[PlacementComponent.name]?.records }
  }

  /// Deletes the placement of keys from a machine's disk, while no process runs there.
  package func loseMap(of name: String) {
    guard let machine = machineByName[name] else { return }
    let records = machines[Int(machine)].states[PlacementComponent.name]?.records ?? [:]
    machines[Int(machine)].states[PlacementComponent.name] = PersistedComponentData(state: nil, records: records)
  }

  /// Puts an older copy of store entries on a machine's disk, while no process runs there.
  package func putBack(_ copy: [[UInt8]: [UInt8]]?, of name: String) {
    guard let copy, let machine = machineByName[name] else { return }
    let state = machines[Int(machine)].states[PlacementComponent.name]?.state
    machines[Int(machine)].states[PlacementComponent.name] = PersistedComponentData(state: state, records: copy)
  }
}
