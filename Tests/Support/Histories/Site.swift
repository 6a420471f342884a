/// The machines of a history as their operator knows them. It tells which steps are possible, and what Shoal owes.
struct Site {
  struct Machine {
    enum Kind { case server, tieBreaker, worker }
    enum Process { case running, paused, down }

    /// The name of its member.
    let name: String
    var kind = Kind.server
    var process = Process.running
    /// Whether it has the name of another machine.
    var isNamesake = false
    /// Whether it is on the far side of the network partition.
    var isFar = false
    /// Whether a server runs with the settings of a worker.
    var isDemoted = false
    var isDrained = false
    var isEvicted = false
    /// Whether no process has used its disk yet.
    var isBlank = false
    /// Whether it has lost its disk, or was given up by an operator, since the cluster was last healthy.
    var isLost = false
    /// Whether it has run as a worker since the cluster was last healthy.
    var wasDemoted = false

    var label: String { isNamesake ? name + "2" : name }
    var keepsData: Bool { kind == .server && !isDemoted }
  }

  private(set) var machines: [Machine]

  init(_ start: History.Start) {
    machines = ["a", "b", "c"].map { Machine(name: $0) }
    switch start {
    case .three, .hadSpare: break
    case .spare: machines.append(Machine(name: "d"))
    case .tieBreaker: machines[2] = Machine(name: "t", kind: .tieBreaker)
    case .workers: machines += ["w", "x"].map { Machine(name: $0, kind: .worker) }
    }
  }

  func index(of label: String?) -> Int? { machines.firstIndex { $0.label == label } }

  // MARK: Steps

  private var isCut: Bool { machines.contains(where: \.isFar) }

  var possibleSteps: [Step] {
    // Workers are alike, so only the first one is hit. A namesake stays as it is until the end.
    let targets = machines.filter { $0.name != "x" && !$0.isNamesake }
    return targets.flatMap { machine in acts(on: machine).map { Step(act: $0, machine: machine.label) } }
      + (isCut ? [.add, .heal] : [.add]).map { Step(act: $0, machine: nil) }
  }

  private func acts(on machine: Machine) -> [Step.Act] {
    let others = machines.filter { $0.label != machine.label }
    let hasNamesake = others.contains { $0.name == machine.name }
    return Step.Act.allCases.filter { act in
      switch act {
      case .stop, .pause: machine.process == .running
      case .kill: machine.process != .down
      case .wipe: machine.kind != .worker && !machine.isBlank
      case .start: machine.process == .paused || machine.process == .down && !hasNamesake
      case .demote: machine.process == .down && machine.kind == .server && !hasNamesake
      case .drain: machine.process == .running && machine.keepsData && !machine.isDrained
      case .evict: machine.kind != .worker && !machine.isEvicted && others.contains { $0.process == .running }
      case .cut: !machine.isFar && machine.process != .down && others.contains { !$0.isFar }
      case .namesake:
        machine.kind == .server && machine.process != .down && (isCut || machine.process == .paused)
          && !machines.contains(where: \.isNamesake)
      case .add, .heal: false
      }
    }
  }

  func after(_ step: Step) -> Site {
    var site = self
    if let index = index(of: step.machine) {
      site.apply(step.act, to: index)
    } else if step.act == .add {
      site.machines.append(Machine(name: "n\(machines.count { $0.name.hasPrefix("n") } + 1)"))
    } else {
      for index in machines.indices { site.machines[index].isFar = false }
    }
    return site
  }

  private mutating func apply(_ act: Step.Act, to index: Int) {
    var machine = machines[index]
    switch act {
    case .stop, .kill: machine.process = .down
    case .pause: machine.process = .paused
    case .wipe: (machine.process, machine.isBlank, machine.isLost) = (.down, true, true)
    case .start where machine.process == .paused: machine.process = machine.isEvicted ? .down : .running
    case .start, .demote:
      machine = Machine(
        name: machine.name, kind: machine.kind, isFar: machine.isFar, isDemoted: act == .demote, isLost: machine.isLost,
        wasDemoted: machine.wasDemoted || act == .demote)
    case .drain: machine.isDrained = true
    case .evict:
      (machine.isEvicted, machine.isLost) = (true, true)
      if machine.process == .running { machine.process = .down }
    case .cut: machine.isFar = true
    case .namesake:
      machine.isLost = true
      machines.append(Machine(name: machine.name, isNamesake: true, isFar: isCut && !machine.isFar))
    case .add, .heal: break
    }
    machines[index] = machine
  }

  /// Notes that the cluster is healthy, so that it has made up for all disks that were lost.
  mutating func noteHealth() {
    for index in machines.indices {
      machines[index].isLost = false
      machines[index].wasDemoted = machines[index].isDemoted
    }
  }

  // MARK: What Shoal owes

  /// The number of servers and tie-breakers whose disks are lost or given up.
  var lostDisks: Int { machines.count { $0.isLost } }

  /// Whether acknowledged writes may be lost. A server that is made a worker no longer keeps data, and once a further
  /// server can take its vote, the cluster goes on without its disk.
  var mayLoseWrites: Bool {
    let hasSuccessor = machines.count { $0.kind != .worker && !$0.isNamesake } > 3
    let servers = machines.filter { $0.kind == .server }
    return servers.contains(where: \.isLost) && servers.count { $0.isLost || hasSuccessor && $0.wasDemoted } > 1
  }

  /// The connected majority of the servers and tie-breakers, with their disks; empty if there is none, or all of its
  /// servers are drained. Three voters survive one failure, so further servers do not raise the number that may be missing.
  var majority: [Int] {
    let all = machines.indices.filter { machines[$0].kind != .worker && !machines[$0].isNamesake }
    for isFar in [false, true] {
      let sound = all.filter { index in
        let machine = machines[index]
        return machine.process == .running && machine.isFar == isFar && !machine.isDemoted && !machine.isLost
          && !machines.contains { $0.isNamesake && $0.name == machine.name }
      }
      let hasCandidate = sound.contains { machines[$0].keepsData && !machines[$0].isDrained }
      if sound.count >= all.count - 1, hasCandidate { return sound }
    }
    return []
  }

  /// The servers that must accept writes. A write needs two replicas.
  var owingWrites: [Int] {
    let servers = majority.filter { machines[$0].keepsData }
    let hasTieBreaker = machines.contains { $0.kind == .tieBreaker }
    let missing = machines.count { $0.kind == .server && !$0.isNamesake } - servers.count
    // While a tie-breaker votes, the other two voters are the only ones that keep the partition map.
    return servers.count >= 2 && !(hasTieBreaker && machines.count { $0.kind == .server } == 2 && missing > 0)
      ? servers : []
  }
}
