#if Tools
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalStore

struct PlacementCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "placement",
    abstract:
      "Measure how evenly partitions are spread, and how many move when members change, compared with rendezvous hashing.",
    discussion: """
      Members are generated from the random seed. They alternately join and die. Every planned replica is assumed to \
      be copied at once.

      Example: shoal-bench placement --nodes 100 --partitions 256 --copies 2
      """)

  @Option(help: "How many members, 2 to 1000.")
  var nodes = 20

  @Option(help: "How many partitions, 1 to 65536.")
  var partitions = 256

  @Option(help: "Replicas per partition, 1 to 16.")
  var copies = 2

  @Option(help: "Random seed for generating the members.")
  var seed: UInt64 = 1

  @OptionGroup var file: ReportFile

  func validate() throws {
    try check("--nodes", nodes, in: 2...1_000)
    try check("--partitions", partitions, in: 1...PlacementMap.partitionLimit)
    try check("--copies", copies, in: 1...16)
  }

  func run() throws {
    try file.begin()
    var (samples, step) = (Samples(), "start")
    var random = PRNG(seed: seed)
    var members = (0..<nodes).map { _ in PlacementPlanner.Node(id: NodeID(drawnFrom: &random)) }
    var planned = PlacementMap(count: partitions)
    var hashed = rendezvous(members)
    _ = settle(&planned, members)
    file.say("\(partitions) partitions on \(nodes) members, \(copies) replicas each\n")
    file.say("                     owned by a member   held by a member     copies made")
    file.say("                      least     most      least     most     (least possible)")
    func show(_ name: String, _ partitions: [[NodeID]], moves: (made: Int, least: Int)? = nil) {
      let owned = members.map { member in partitions.count { $0.first == member.id } }
      let held = members.map { member in partitions.count { $0.contains(member.id) } }
      let prefix = "\(step)_\(name.lowercased().prefix { $0 != " " })"
      for count in owned { samples.add(Metric("\(prefix)_owned", "1"), count) }
      for count in held { samples.add(Metric("\(prefix)_held", "1"), count) }
      if let moves { samples.add(Metric("\(prefix)_copies_made", "1"), moves.made) }
      let columns = [owned.min(), owned.max(), held.min(), held.max()].map { "\($0 ?? 0)" }
      file.say(
        pad(name, 20, left: false) + columns.map { pad($0, 9) }.joined() + "     "
          + (moves.map { "\($0) (\($1))" } ?? ""))
    }
    show("Shoal", planned.partitions.map(\.holders))
    show("rendezvous hashing", hashed)

    members.append(.init(id: NodeID(drawnFrom: &random)))
    let share = partitions * min(copies, members.count) / members.count
    let before = hashed
    hashed = rendezvous(members)
    file.say("\na member joins")
    step = "join"
    let moves = settle(&planned, members)
    show("Shoal", planned.partitions.map(\.holders), moves: (moves, share))
    show("rendezvous hashing", hashed, moves: (copiesMade(before, hashed), share))

    let gone = members.removeFirst().id
    file.say("\na member dies")
    step = "death"
    let (lost, lostByHash) = (
      planned.partitions.count { $0.holders.contains(gone) }, hashed.count { $0.contains(gone) }
    )
    let repairs = settle(&planned, members)
    let old = hashed
    hashed = rendezvous(members)
    show("Shoal", planned.partitions.map(\.holders), moves: (repairs, lost))
    show("rendezvous hashing", hashed, moves: (copiesMade(old, hashed), lostByHash))
    let time = lookUp(in: planned)
    file.say("\na look-up takes \(time) ns")
    samples.add(Metric("look_up", "s"), Duration.nanoseconds(time))
    try file.finish(
      Report(
        "placement --nodes \(nodes) --partitions \(partitions) --copies \(copies) --seed \(seed)",
        transport: .simulated,
        nodes: nodes, seed: seed, samples: samples))
  }

  /// Carries out the planner's moves of partitions between members until it plans no more. Returns how many copies were
  /// made from living members.
  private func settle(_ map: inout PlacementMap, _ members: [PlacementPlanner.Node]) -> Int {
    var moves = 0
    while true {
      var planner = PlacementPlanner(nodes: members, copies: copies, movesPerTarget: 8)
      let next = planner.plan(map.partitions)
      guard next != map.partitions else { return moves }
      map.partitions = next
      for (number, partition) in next.enumerated() {
        moves += partition.moves.count { $0.source != nil }
        for move in partition.moves { map.complete(number, target: move.target) }
      }
    }
  }

  private func rendezvous(_ members: [PlacementPlanner.Node]) -> [[NodeID]] {
    (0..<partitions).map { partition in
      func draw(_ id: NodeID) -> UInt64 { StableHash.combine(id.low, UInt64(partition)) }
      return Array(members.map(\.id).sorted { draw($0) > draw($1) }.prefix(copies))
    }
  }

  private func copiesMade(_ old: [[NodeID]], _ new: [[NodeID]]) -> Int {
    zip(old, new).reduce(0) { $0 + Set($1.1).subtracting($1.0).count }
  }

  /// Looks keys up as services do. Returns how many nanoseconds one look-up takes.
  private func lookUp(in map: PlacementMap) -> Int {
    let board = PlacementView(PlacementConfiguration()) { .zero }
    _ = board.publish(map, moves: [], at: .unknown)
    let keys = (0..<1_000).map { "customer:\($0)" }
    var found = 0
    let time = ContinuousClock().measure {
      for _ in 0..<1_000 { for key in keys where board.owner(of: key) != nil { found += 1 } }
    }
    return Int(time / .nanoseconds(1)) / max(1, found)
  }
}
#endif
