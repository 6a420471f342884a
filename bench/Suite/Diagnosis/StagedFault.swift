#if Tools
import ShoalCore

/// A random fault whose truth is known: its lines for a scenario, and what a right report says.
struct StagedFault {
  enum Kind: String, CaseIterable {
    case kill = "process killed"
    case powerLoss = "power loss, then a start"
    case silentMachine = "machine stays silent"
    case crashLoop = "crash loop"
    case hang = "hang, then killed"
    case leave = "graceful restart"
    case pause = "pause"
    case freeze = "freeze"
    case slow = "slow process"
    case unplugged = "member cut off"
    case inbound = "member receives nothing"
    case outbound = "member sends nothing"
    case rejecting = "firewall rejects"
    case rack = "two members cut off, each alone"
    case partition = "network partition"
    case allLinks = "all links down"
    case link = "one broken link"
    case udp = "UDP blocked at a member"
    case memberLoss = "loss at a member"
    case loss = "loss on all links"
    case delay = "slow link at a member"
    case disk = "full disk"
    case wrongKey = "wrong key"
    case workersGone = "most members are workers that stay silent"

    /// Whether the fault shows only in failed probes and late timers, in a cluster of equal members.
    var isBasic: Bool { ![.delay, .disk, .wrongKey, .workersGone].contains(self) }

    /// The number of members that the fault needs at least.
    var victims: Int { [.rack, .partition, .link].contains(self) ? 2 : [.allLinks, .loss].contains(self) ? 0 : 1 }

    /// The titles of the causes in a right report, without restarts.
    var titles: Set<String> {
      switch self {
      case .kill, .powerLoss, .crashLoop: ["crash"]
      case .silentMachine, .workersGone: ["unknown"]
      case .hang: ["pause", "crash"]
      case .leave: ["leave"]
      case .pause: ["pause"]
      case .freeze: ["freeze"]
      case .slow: ["pause (slow)"]
      case .unplugged, .rack, .partition, .allLinks: ["partition"]
      case .inbound: ["partition (inbound)"]
      case .outbound: ["partition (outbound)"]
      case .rejecting: ["partition (inbound, rejecting)"]
      case .link: ["partition (one link)"]
      case .udp: ["partition (only UDP)"]
      case .memberLoss, .loss: ["loss"]
      case .delay: ["slow link"]
      case .disk: ["failing disk"]
      case .wrongKey: ["mismatch", "partition"]
      }
    }
  }

  let kind: Kind
  let members: [String]
  let lines: [String]

  /// - Parameter start: in milliseconds.
  init(_ kind: Kind, members: [String], start: Int, nodes: Int, random: inout PRNG) {
    func draw(_ seconds: ClosedRange<Int>) -> Int {
      seconds.lowerBound * 1_000 + random.below((seconds.count - 1) * 1_000)
    }
    let (who, length, percent) = (members.joined(separator: " "), draw(4...30), 10 + random.below(31))
    func at(_ offset: Int = 0, _ text: String) -> String { "at \(start + offset)ms \(text)" }
    func lasting(_ text: String, _ time: Int? = nil) -> [String] { [at(0, "\(text) for \(time ?? length)ms")] }
    (self.kind, self.members) = (kind, members)
    lines =
      switch kind {
      case .kill: [at(0, "kill \(who)")] + (random.below(2) == 0 ? [] : [at(length, "start \(who)")])
      case .powerLoss: [at(0, "crash \(who)"), at(length, "start \(who)")]
      case .silentMachine, .workersGone: [at(0, "crash \(who)")]
      case .crashLoop: [at(0, "kill \(who) repeat 4 every 8s"), at(draw(1...5), "start \(who) repeat 4 every 8s")]
      case .hang: [at(0, "pause \(who)"), at(length, "kill \(who)"), at(length + 500, "start \(who)")]
      case .leave: [at(0, "restart \(who)")]
      case .pause: lasting("pause \(who)", draw(2...20))
      case .freeze: lasting("freeze \(who)", draw(2...20))
      case .slow: lasting("slow \(80 + random.below(120))ms \(who)", draw(20...60))
      case .unplugged, .partition: lasting("cut \(who)")
      case .inbound: lasting("cut \(who) inbound")
      case .outbound: lasting("cut \(who) outbound")
      case .rejecting: lasting("cut \(who) inbound rejecting")
      case .rack: lasting("cut \(who) separately")
      case .allLinks: lasting("cut all")
      // The two members probe each other about twelve times.
      case .link: lasting("cut \(members[0]) from \(members[1])", length + 6_000 * nodes)
      case .udp: lasting("cut \(who) udp", draw(20...60))
      case .memberLoss: lasting("lose \(percent)% \(who)", draw(60...180))
      case .loss: lasting("lose \(percent)%", draw(60...180))
      case .delay: lasting("delay \(100 + random.below(300))ms \(who)", draw(20...60))
      case .disk: lasting("fill-disk \(who)")
      case .wrongKey: lasting("wrong-key \(who)", draw(10...30))
      }
  }
}

/// A random cluster with random faults that leave a majority of its members healthy, or all of its servers.
struct StagedIncident {
  let faults: [StagedFault]
  let hasBackgroundLoss: Bool
  /// The healthy member that is asked.
  let reporter: String
  let text: String

  private static let servers = ["node-0", "node-1", "node-2"]

  /// - Parameters:
  ///   - nodes: nil for 3 to 200 members, and at least 5 for two faults.
  ///   - isBasic: whether there are only basic faults, and no workers.
  init(seed: UInt64, faults count: Int, nodes: Int?, isBasic: Bool) {
    var random = PRNG(seed: StableHash.combine(seed, UInt64(count)))
    let sizes = [3, 4, 5, 5, 7, 7, 9, 12, 20, 35, 60, 100, 200].filter { $0 > 2 * count }
    let nodes = nodes ?? sizes[random.below(sizes.count)]
    var free = (0..<nodes).map { "node-\($0)" }
    random.shuffle(&free)
    // The coordinator is the first victim in a third of the incidents.
    if random.below(3) == 0, let place = free.firstIndex(of: "node-0") { free.swapAt(0, place) }
    let hasWorkers = !isBasic && nodes > Self.servers.count && random.below(2) == 0
    let mayLoseWorkers = hasWorkers && count == 1 && nodes >= 2 * Self.servers.count
    var (faults, spare) = ([StagedFault](), (nodes - 1) / 2)
    for number in 0..<count {
      let room = spare - (count - 1 - number)
      // A cut of all links hides any other fault, and a second loss cannot be told from the first.
      let kinds = StagedFault.Kind.allCases.filter { kind in
        (kind.victims <= room || kind == .link && count == 1) && (count == 1 || kind != .allLinks)
          && (kind != .workersGone || mayLoseWorkers) && (kind.isBasic || !isBasic)
          && !(kind.titles == ["loss"] && faults.contains { $0.kind.titles == ["loss"] })
      }
      let kind = kinds[random.below(kinds.count)]
      var victims = kind == .partition ? 2 + random.below(room - 1) : kind.victims
      if kind == .workersGone {
        free = free.filter { !Self.servers.contains($0) } + Self.servers
        victims = (nodes + 1) / 2
      }
      let start = 20_000 + random.below(15_000)
      faults.append(
        StagedFault(kind, members: Array(free.prefix(victims)), start: start, nodes: nodes, random: &random))
      free.removeFirst(victims)
      spare -= victims
    }
    let (hasQuorum, loss) = (random.below(2) == 0 || hasWorkers, random.below(3) == 0 ? 1 + random.below(5) : 0)
    (self.faults, hasBackgroundLoss, reporter) = (faults, loss > 0, free[0])
    let settings = (hasQuorum ? ["set coordination.quorum=expectedSize:3"] : []) + (loss > 0 ? ["loss \(loss)%"] : [])
    let roles = hasWorkers ? ["servers \(Self.servers.count)"] : []
    text = (["members \(nodes)"] + roles + settings + faults.flatMap(\.lines)).joined(separator: "\n")
  }
}
#endif
