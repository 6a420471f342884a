import Foundation
import ShoalAdmin
import ShoalCore
import Testing

extension FieldTests {
  /// Entries in the stores of real agents, while owners are paused and killed, and new members join.
  @Suite struct StoreTests {
    /// Writes rising numbers under a few keys, and remembers which were accepted.
    private final class Writer {
      private static let keys = (0..<12).map { "key:\($0)" }
      private let network: FieldNetwork
      private let name: String
      private var accepted: [String: Int] = [:]
      private var next = 1

      /// - Parameter name: the member that is asked.
      init(_ network: FieldNetwork, at name: String = "n1") {
        self.network = network
        self.name = name
      }

      /// Sets all keys to the next number. Returns whether all were accepted.
      func write() throws -> Bool {
        next += 1
        for key in Self.keys {
          guard try network.shoal(name, "set", "numbers", key, "\(next)").isSuccess else { return false }
          accepted[key] = next
        }
        return true
      }

      /// Checks that a member finds the last accepted number of each key, or a later one.
      func findsAll(_ name: String) throws {
        for (key, least) in accepted {
          let answer = try network.shoal(name, "get", "numbers", key)
          #expect(answer.isSuccess && Int(answer.text) ?? 0 >= least, "\(key) at \(name): \(answer.text), not \(least)")
        }
      }
    }

    private func start(_ names: [String], onDisk: Bool = false, in network: FieldNetwork) throws {
      for name in names {
        try network.startAgent(
          on: name,
          [
            "--copies", "3", "--partitions", "32", "--store-limit", "16", "--expected-size", "3", "--state",
            "\(network.folder)/\(name).state",
          ] + (name == "n1" ? [] : ["--seed", FieldNetwork.seed])
            + (onDisk ? ["--store-file", "\(network.folder)/\(name).entries"] : []))
      }
    }

    /// Whether the processes that run now have one map, in which they hold three replicas of each partition, and own
    /// equal shares. A map from before a crash or a join names other processes.
    private func isComplete(_ network: FieldNetwork, _ names: some Collection<String>) -> Bool {
      let reports = names.compactMap(network.placement)
      let processes = Set(names.compactMap { network.members(at: $0)?.first { $0.isSelf }.map { "\($0.id)" } })
      guard let report = reports.first, reports.count(where: { $0.version == report.version }) == names.count
      else { return false }
      let owned = Dictionary(grouping: report.partitions.compactMap(\.holders.first)) { report.members[$0] }
      let shares = owned.values.map(\.count)
      return report.partitions.allSatisfy { $0.holders.count == 3 && $0.moves == nil } && owned.count == names.count
        && Set(report.members) == processes && (shares.max() ?? 0) - (shares.min() ?? 0) <= 1
    }

    @Test("entries on disk are there again after all agents were killed at once")
    func disk() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try start(names, onDisk: true, in: network)
        try await network.until("all partitions have their copies") { isComplete(network, names) }
        let writer = Writer(network)
        for _ in 0..<3 { try await network.until("entries are taken") { try writer.write() } }
        for _ in 0..<2 {
          for name in names { network.signal(name, SIGKILL) }
          for name in names { _ = try await network.ending(of: name) }
          try start(names, onDisk: true, in: network)
          try await network.until("all partitions have their copies again") { isComplete(network, names) }
          try writer.findsAll("n3")
        }
        try await network.until("entries are taken again") { try writer.write() }
      }
    }

    @Test("no accepted entry is lost when an owner is paused, two others are killed, and three members join at once")
    func survives() async throws {
      try await FieldNetwork.run { network in
        let names = (1...7).map { "n\($0)" }
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try start(Array(names[..<4]), in: network)
        try await network.until("all partitions have their copies") { isComplete(network, names[..<4]) }
        let writer = Writer(network)
        try await network.until("entries are taken") { try writer.write() }

        network.signal("n2", SIGSTOP)
        for _ in 0..<2 { try await network.until("they are taken without a paused owner") { try writer.write() } }
        network.signal("n2", SIGCONT)
        try await network.until("it has its partitions again") { isComplete(network, names[..<4]) }
        try writer.findsAll("n2")

        for name in ["n3", "n4"] {
          network.signal(name, SIGKILL)
          _ = try await network.ending(of: name)
          try await network.until("entries are taken without \(name)") { try writer.write() }
          try start([name], in: network)
          try await network.until("\(name) has its partitions again") { isComplete(network, names[..<4]) }
        }
        try writer.findsAll("n4")

        try start(Array(names[4...]), in: network)
        try await network.until("entries are taken meanwhile") { try writer.write() }
        try await network.until("seven members share all") { isComplete(network, names) }
        try writer.findsAll("n7")
      }
    }

    @Test(
      "moves go on when the coordinator is killed in their midst, and ten restarts of a member give its places to nobody else"
    )
    func moves() async throws {
      try await FieldNetwork.run { network in
        let names = (1...5).map { "n\($0)" }
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try start(Array(names[..<4]), in: network)
        try await network.until("all partitions have their copies") { isComplete(network, names[..<4]) }
        let coordinator = try #require(network.election(at: "n1")?.coordinator?.name)
        let other = try #require(names.first { $0 != coordinator })
        let writer = Writer(network, at: other)
        try await network.until("entries are taken") { try writer.write() }

        // A source or a target that stands still leaves its moves unfinished.
        let source = try #require(names.first { $0 != coordinator && $0 != other })
        network.signal(source, SIGSTOP)
        try start(["n5"], in: network)
        try await network.until("the map names n5") {
          network.placement(at: other)?.nodes?.contains { $0.name == "n5" } == true
        }
        network.signal("n5", SIGSTOP)
        network.signal(coordinator, SIGKILL)
        _ = try await network.ending(of: coordinator)
        for name in [source, "n5"] { network.signal(name, SIGCONT) }
        try await network.until("the others share all") { isComplete(network, names.filter { $0 != coordinator }) }
        try writer.findsAll("n5")

        try start([coordinator], in: network)
        try await network.until("all five share all") { isComplete(network, names) }
        let places = try holders(network, at: other)
        for _ in 0..<10 {
          network.signal("n5", SIGKILL)
          _ = try await network.ending(of: "n5")
          try start(["n5"], in: network)
          try await network.until("n5 is back") { isComplete(network, names) }
        }
        #expect(try holders(network, at: other) == places)
        try writer.findsAll("n5")
      }
    }

    /// The names of each partition's holders, sorted.
    private func holders(_ network: FieldNetwork, at name: String) throws -> [[String]] {
      let report = try #require(network.placement(at: name))
      let nodes = try #require(report.nodes)
      return report.partitions.map { $0.holders.map { nodes[$0].name ?? "?" }.sorted() }
    }
  }
}
