#if Tools
import ArgumentParser
import Foundation
import Logging
import NIOCore
import NIOPosix
import Shoal
import ShoalCRDT
import ShoalCharts
import ShoalCore
import ShoalTesting

struct CRDTCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "crdt",
    abstract: "How an update of a replicated value converges, what it costs, and how its metadata grows with restarts.",
    discussion: """
      Whole members run in virtual time, which counts no CPU time and has unlimited bandwidth. Bytes are those of \
      streams, with handshakes and encryption, and without TCP headers.
      Example: shoal-bench crdt --nodes 100 --restarts 1000 --svg crdt.svg
      """)

  @Option(help: "Number of members.")
  var nodes = 1_000

  @Option(help: "How often members of a cluster of three restart without a disk, and increment a counter.")
  var restarts = 10_000

  @Option(help: "Random seed.")
  var seed: UInt64 = 1

  @Option(help: ArgumentHelp("Write the curves as an image.", valueName: "file"))
  var svg: String?

  @OptionGroup var file: ReportFile

  private static let idleSeconds = 128

  func validate() throws {
    try check("--nodes", nodes, in: 2...1_000)
    try check("--restarts", restarts, in: 100...1_000_000)
  }

  func run() throws {
    if let svg { try Terminal.checkWritable(svg) }
    try file.begin()
    let ((lines, rows, measured), sizes) = try MultiThreadedEventLoopGroup.singleton.next().makeFutureWithTask {
      [self] in
      async let sizes = counterSizes()
      return try await (spread(), sizes)
    }.wait()
    let chart = Chart("Members that have the update", over: "time since the update", lines: lines)
    let title = "\(ChartTextFormatter.count(nodes, "member")) in virtual time, Shoal \(ShoalVersion.current)"
    var samples = measured
    samples.add(Metric("counter_growth", "1"), Double(sizes.last) / Double(sizes.first))
    let head = ["", "median member has it", "all have it", "bytes per member, mean", "busiest member"]
    let text = """
      \(title):

      ```
      \(chart.text)
      ```

      \(ChartTextFormatter.markdown([head] + rows))
      Among three members, a counter has \(sizes.first) B after 100 restarts, and \(sizes.last) B after \(ChartTextFormatter.grouped(restarts)).
      """
    try file.finish(
      Report(
        "crdt --nodes \(nodes) --restarts \(restarts) --seed \(seed)", transport: .simulated, nodes: nodes, seed: seed,
        samples: samples, markdown: text))
    if let svg { try Terminal.write(Data(chart.svg(subtitle: title).utf8), to: svg) }
  }

  @Sendable private static func configure(_ configuration: inout MeshConfiguration) {
    (configuration.placement, configuration.stateFile, configuration.logger.logLevel) = (nil, nil, .critical)
  }

  /// Measures two updates of a map with 100 entries, and then the idle cluster.
  private func spread() async throws -> ([ChartLine], [[String]], Samples) {
    try await TestCluster.run(members: 1, seed: seed, configure: Self.configure) { cluster in
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 1..<nodes { group.addTask { try await cluster.addMember() } }
      }
      let members = cluster.members
      try await cluster.wait { members.allSatisfy { $0.fingerprint == members[0].fingerprint } }
      let replicas = members.map { $0.replicated("flags", of: ORMap<String, Bool>.self) }
      replicas[0].update { for number in 0..<100 { $0["flag-\(number)"] = false } }
      // Repairs slow down, and connections close.
      try await cluster.run(for: .seconds(Self.idleSeconds))
      var samples = Samples()
      func bytes(_ name: String, since before: [Double], per seconds: Int? = nil) -> [String] {
        let sent = zip(members, before).map { ($0.streamBytes - $1) / Double(seconds ?? 1) }
        let metric = Metric("\(name)_bytes", seconds == nil ? "B" : "B/s")
        for bytes in sent { samples.add(metric, bytes) }
        return ["mean", "max"].map { ChartTextFormatter.figure(samples.figures(of: metric)[$0], unit: metric.unit) }
      }
      var before = members.map(\.streamBytes)
      try await cluster.run(for: .seconds(Self.idleSeconds))
      var (lines, rows) = ([ChartLine](), [["idle", "", ""] + bytes("idle", since: before, per: Self.idleSeconds)])
      for (place, name) in ["an update that opens connections", "the next update"].enumerated() {
        before = members.map(\.streamBytes)
        let curve = try await update("flag-\(place)", of: replicas, in: cluster)
        try await cluster.run(for: .milliseconds(500))
        lines.append(ChartLine(name, curves: [curve]))
        for time in curve.values { samples.add(Metric("update_\(place + 1)_time", "s"), time) }
        let times = [50, 100].map { ChartTextFormatter.figure(curve.value(percent: $0), unit: "s") }
        rows.append(["\(Chart.letter(ofLine: place)): \(name)"] + times + bytes("update_\(place + 1)", since: before))
      }
      return (lines, rows, samples)
    }
  }

  private func update(_ key: String, of replicas: [Replicated<ORMap<String, Bool>>], in cluster: TestCluster)
    async throws -> ConvergenceCurve
  {
    let begin = cluster.elapsed
    try replicas[0].update { $0[key] = true }.get()
    let times = await withTaskGroup(of: Duration?.self) { group in
      for replica in replicas.dropFirst() {
        group.addTask { await replica.changes.contains { $0[key] == true } ? cluster.elapsed - begin : nil }
      }
      return await group.reduce(into: [Duration]()) { if let time = $1 { $0.append(time) } }
    }
    return ConvergenceCurve(times: times, of: nodes - 1)
  }

  /// Returns the size of a counter after 100 restarts, and after all of them. Fails if the counter is ever wrong.
  private func counterSizes() async throws -> (first: Int, last: Int) {
    try await TestCluster.run(members: 3, seed: seed, timeLimit: .seconds(60 * restarts), configure: Self.configure) {
      cluster in
      var sizes: [Int] = []
      for count in 1...restarts {
        let counter = try await cluster.restart(count % 3, keepingDisk: false).replicated("starts", of: PNCounter.self)
        counter.update { $0.increment() }
        try await cluster.run(for: .seconds(1))
        try await cluster.wait {
          cluster.members.allSatisfy { $0.replicated("starts", of: PNCounter.self).value.value == count }
        }
        if count == 100 || count == restarts { sizes.append(try counter.value.encodedBytes().count) }
      }
      return (sizes[0], sizes[sizes.count - 1])
    }
  }
}
#endif
