#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Metadata: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "metadata",
    abstract: "One member replaces its metadata: time until 50, 99 and 100 % have it, and what its owner sends.",
    discussion: """
      Bytes are counted for the owner and for all nodes together, until every member has the metadata.
      Example: shoal-bench metadata --nodes 1000 --bytes 60000 --without metadata-from-holders
      """)
  static let metrics: [Metric] = [.t50, .t99, .t100, .ownerBytes, .totalBytes]

  @OptionGroup var options: RunOptions

  @Option(help: "Size of the metadata, 1 to 65,536 bytes.")
  var bytes = 60_000

  func checkOptions() throws { try check("--bytes", bytes, in: 1...65_536) }

  var question: Question {
    Question(
      event: "One member publishes \(ChartTextFormatter.count(bytes, "byte")) of metadata",
      knowledge: "have the metadata",
      origin: "its publication", metric: .t100, length: 1)
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
    let owner = cluster.pick(1)[0]
    cluster.beginMeasuring()
    world.followUpdate(that: owner, .updated)
    let (start, before) = (world.now, (owner: world.traffic(of: owner), all: world.traffic))
    var learnedAfter: [Duration] = []
    world.onEvent = { world, node, event in
      guard case .metadataChanged(let member) = event, member.name == owner, node != owner else { return }
      learnedAfter.append(world.now - start)
    }
    world.setMetadata((0..<bytes).map { UInt8(truncatingIfNeeded: $0 &* 31) }, of: owner)
    let others = cluster.plan.nodes - 1
    _ = world.run(until: { _ in learnedAfter.count >= others }, limit: .seconds(60))
    var samples = Samples()
    samples.add(spread: learnedAfter, among: others)
    samples.add(.ownerBytes, Double(world.traffic(of: owner).since(before.owner).bytes))
    samples.add(.totalBytes, Double(world.traffic.since(before.all).bytes))
    return samples
  }
}
#endif
