#if Tools
import ArgumentParser
import Foundation
import Logging
import NIOCore
import NIOPosix
import Shoal
import ShoalCharts
import ShoalCore
import ShoalTesting

struct IdentitiesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "identities",
    abstract: "What identities cost: join time, idle traffic and detection time, with and without them.",
    discussion: """
      Whole members run in virtual time, with their real handshakes and encryption. Virtual time counts no CPU time and \
      has unlimited bandwidth. For CPU time, add --transport loopback --identities to a scenario.
      A third cluster has no identities, but tags that make its members' records as long.
      Example: shoal-bench identities --nodes 200
      """)

  @Option(help: "Number of members. 1,000 take a few minutes.")
  var nodes = 1_000

  @Option(help: "Random seed of the first run. Later runs use the following seeds.")
  var seed: UInt64 = 1

  @Option(help: "How many runs. Each figure is their median.")
  var runs = 3

  @OptionGroup var file: ReportFile

  /// What one cluster has shown. Times are in seconds, and bytes are for one member.
  private struct Costs {
    let join, joinBytes, idleBytes, silent, killed: Double
  }

  private static let idleTime = 10
  /// A tag that takes as many bytes in a record as a credential.
  private static let padding = ["padding": String(repeating: "x", count: 197)]

  func validate() throws {
    try check("--nodes", nodes, in: 20...1_000)
    try check("--runs", runs, in: 1...100)
  }

  func run() throws {
    try file.begin()
    let results = try (0..<UInt64(runs)).map { run in
      try MultiThreadedEventLoopGroup.singleton.next().makeFutureWithTask { [self] in
        async let identified = measure(seed: seed &+ run, authority: MeshAuthority.generate())
        return try await [measure(seed: seed &+ run), measure(seed: seed &+ run, tags: Self.padding), identified]
      }.wait()
    }
    let figures: [(name: String, title: String, value: KeyPath<Costs, Double>, unit: String)] = [
      ("join", "all join at once through one seed node: time to converge", \.join, "s"),
      ("join_bytes", "bytes sent per member until then", \.joinBytes, "B"),
      ("idle_bytes", "idle: bytes sent per member", \.idleBytes, "B/s"),
      ("silent", "2 % of the machines fall silent at once: time until all declare one dead", \.silent, "s"),
      ("killed", "2 % of the processes are killed at once: time until all declare one dead", \.killed, "s"),
    ]
    var samples = Samples()
    for costs in results { samples.add(Metric("join_ratio", "1"), costs[2].join / costs[0].join) }
    let rows = figures.map { figure in
      [figure.title]
        + ["key", "padded", "identities"].enumerated().map { place, kind in
          let metric = Metric("\(kind)_\(figure.name)", figure.unit)
          for costs in results { samples.add(metric, costs[place][keyPath: figure.value]) }
          return ChartTextFormatter.figure(samples.figures(of: metric).p50, unit: figure.unit)
        }
    }
    let text =
      "\(ChartTextFormatter.count(nodes, "whole member")) in virtual time, medians of \(ChartTextFormatter.count(runs, "run")).\n\n"
      + ChartTextFormatter.markdown([["", "cluster key", "cluster key, records as long", "identities"]] + rows)
    try file.finish(
      Report(
        "identities --nodes \(nodes) --seed \(seed) --runs \(runs)", transport: .simulated, nodes: nodes, seed: seed,
        runs: runs, samples: samples, markdown: text))
  }

  private func measure(seed: UInt64, authority: MeshAuthority? = nil, tags: [String: String] = [:]) async throws
    -> Costs
  {
    try await TestCluster.run(members: 1, seed: seed) { configuration in
      (configuration.placement, configuration.stateFile, configuration.logger.logLevel) = (nil, nil, .critical)
      configuration.seeds = Array(configuration.seeds.prefix(1))
      configuration.tags = tags
      guard let authority else { return }
      // The clock of a test cluster starts in the year 2026.
      let identity = Result { [name = configuration.name, cluster = configuration.clusterID] in
        try authority.issue(name, clusterID: cluster, validFor: .seconds(4e9), from: Date(timeIntervalSince1970: 0))
      }
      configuration.identity = IdentityConfiguration { (try identity.get(), [authority.publicKey]) }
    } test: { cluster in
      let begin = cluster.elapsed
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 1..<nodes { group.addTask { try await cluster.addMember() } }
      }
      let members = cluster.members
      try await cluster.wait { members.allSatisfy { $0.fingerprint == members[0].fingerprint } }
      let (join, joinBytes) = ((cluster.elapsed - begin) / .seconds(1), bytes(of: members))
      // Probes carry the updates of the joins for a while.
      try await cluster.run(for: .seconds(40))
      let before = bytes(of: members)
      try await cluster.run(for: .seconds(Self.idleTime))
      return Costs(
        join: join, joinBytes: joinBytes, idleBytes: (bytes(of: members) - before) / Double(Self.idleTime),
        silent: try await detection(in: cluster) { await cluster.powerOff($0) },
        killed: try await detection(in: cluster) { await cluster.crash($0) })
    }
  }

  /// The mean number of bytes that the members have sent, with the IPv4 and UDP headers of their datagrams.
  private func bytes(of members: [Mesh]) -> Double {
    members.map(\.sentBytes).reduce(0, +) / Double(members.count)
  }

  /// Ends 2 % of the members at once, and returns the median time until all others have declared one of them dead.
  private func detection(in cluster: TestCluster, end: (Mesh) async -> Void) async throws -> Double {
    var victims = Array(cluster.members.suffix(max(1, nodes / 50)))
    for victim in victims { await end(victim) }
    let (begin, others) = (cluster.elapsed, cluster.members)
    var times: [Double] = []
    try await cluster.wait {
      victims.removeAll { victim in
        let isGone = others.allSatisfy { $0.member(victim.id)?.status.isLiving != true }
        if isGone { times.append((cluster.elapsed - begin) / .seconds(1)) }
        return isGone
      }
      return victims.isEmpty
    }
    return times[times.count / 2]
  }
}
#endif
