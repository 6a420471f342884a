#if Bench
import ArgumentParser
import Foundation
import ShoalCharts
import ShoalCore
import ShoalInput

/// The options that spread a simulated cluster over regions and zones.
struct RegionOptions: ParsableArguments, Sendable {
  private static let regionLimit = 256

  @Option(
    help: ArgumentHelp(
      "Number of regions, as in 3; or the members of each, as in 200:20:1. They are named region-0 and so on.",
      valueName: "count"), transform: Self.counts)
  var regions: [Int]?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "One-way latency between regions, as in 75ms; or one for each pair, as in 40ms:75ms:110ms for regions 0 and 1, "
        + "0 and 2, 1 and 2. Default: 75ms.", valueName: "time"),
    transform: {
      try $0.split(separator: ":", omittingEmptySubsequences: false).map { try Quantity.duration(String($0)) }
    })
  var regionLatency: [Duration]?

  @Option(
    parsing: .unconditional, help: "Packet loss between regions, as in 1%, on top of --loss.", transform: Quantity.share
  )
  var regionLoss = 0.0

  @Option(parsing: .unconditional, help: "Number of zones in each region. They are 0.5 ms apart, one way.")
  var zones = 1

  @Option(
    name: .customLong("topology"),
    help: ArgumentHelp(
      "Take the regions from a file. Each line has a region's name, its members, and the one-way latency to each "
        + "region, as in: eu-west 30 0 40ms 75ms", valueName: "file"), transform: TopologyFile.init)
  var file: TopologyFile?

  private static func counts(_ text: String) throws -> [Int] {
    try text.split(separator: ":", omittingEmptySubsequences: false).map { part in
      guard let count = Int(part), (1...100_000).contains(count) else {
        throw ValidationError(
          "write the number of regions, as in 3, or the member count of each region, as in 200:20:1")
      }
      return count
    }
  }

  /// The members of each region; one each when only their number is given.
  private var sizes: [Int] {
    guard let regions else { return file?.rows.map(\.members) ?? [1] }
    return regions.count == 1 ? Array(repeating: 1, count: regions[0]) : regions
  }

  /// The members of all regions together, if the options name them.
  var memberCount: Int? { file != nil || (regions?.count ?? 0) > 1 ? sizes.reduce(0, +) : nil }

  func validate() throws {
    guard file == nil || regions == nil && regionLatency == nil else {
      throw ValidationError(
        "--topology names the regions and their latencies; leave out --regions and --region-latency")
    }
    try check("the number of regions", sizes.count, in: 1...Self.regionLimit)
    try check("--region-loss", regionLoss, in: 0...0.9)
    try check("--zones", zones, in: 1...1_000)
    guard sizes.count > 1 || regionLatency == nil && regionLoss == 0 else {
      throw ValidationError("--region-latency and --region-loss need several regions; add --regions 3")
    }
    let pairs = sizes.count * (sizes.count - 1) / 2
    if let count = regionLatency?.count, count != 1, count != pairs {
      throw ValidationError("--region-latency has \(count) values; give one, or one for each of the \(pairs) pairs")
    }
    let longest = topology?.regionLatencies?.upperBound ?? .zero
    try check("a latency between regions", longest / .seconds(1), in: 0...10, " seconds")
  }

  /// Nil without any of these options.
  var topology: Topology? {
    guard regions != nil || file != nil || zones > 1 else { return nil }
    let names = file?.rows.map(\.name) ?? sizes.indices.map { "region-\($0)" }
    var topology = Topology(
      zip(names, sizes).map { Topology.Region($0, members: $1, zones: zones) },
      latency: regionLatency?.first ?? .milliseconds(75))
    var pairs = (regionLatency ?? [])[...]
    for (number, one) in names.enumerated() {
      for other in names[(number + 1)...] {
        if let latency = pairs.popFirst() { topology.setLatency(latency, between: one, and: other) }
      }
    }
    for row in file?.rows ?? [] {
      for (other, latency) in zip(names, row.latencies) { topology.setLatency(latency, from: row.name, to: other) }
    }
    topology.lossPerMillion = Int((regionLoss * 1_000_000).rounded())
    return topology
  }

  /// The regions and zones in words.
  var facts: [String] {
    var facts = zones > 1 ? ["\(zones) zones\(sizes.count > 1 ? " in each region" : "")"] : []
    guard let latencies = topology?.regionLatencies else { return facts }
    let (shortest, longest) = (Quantity.text(latencies.lowerBound), Quantity.text(latencies.upperBound))
    facts.insert("\(sizes.count) regions, \(shortest == longest ? "" : "\(shortest) to ")\(longest) apart", at: 0)
    return facts + (regionLoss > 0 ? ["\(ChartTextFormatter.number(regionLoss * 100)) % loss between regions"] : [])
  }
}

/// The value of `--topology`: a matrix of one-way latencies, with one line for each region. `#` begins a comment.
struct TopologyFile: Sendable {
  let path: String
  let rows: [(name: String, members: Int, latencies: [Duration])]

  init(_ path: String) throws {
    let text: String
    do { text = try TextFile.read(path) } catch {
      throw ValidationError("the file cannot be read: \(FileFailure.reason(for: error))")
    }
    let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
      .map { $0.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace).map(String.init) }
      .enumerated().filter { !$1.isEmpty }
    guard !lines.isEmpty else { throw ValidationError("the file names no region; write lines as: eu-west 30 0 40ms") }
    self.path = path
    rows = try lines.map { number, words in
      func wrong(_ what: String) -> ValidationError { ValidationError("line \(number + 1): \(what)") }
      guard words.count == lines.count + 2 else {
        throw wrong("write a name, a number of members, and a latency to each of the \(lines.count) regions")
      }
      guard let members = Int(words[1]), (1...100_000).contains(members) else {
        throw wrong("a region has 1 to 100000 members, not \(words[1])")
      }
      guard words[2 + lines.count(where: { $0.offset < number })] == "0" else {
        throw wrong("write 0 for the latency from a region to itself; --latency sets that")
      }
      guard words[0].utf8.count <= 64, lines.count(where: { $1[0] == words[0] }) == 1 else {
        throw wrong("give each region a name of its own, of at most 64 bytes")
      }
      do { return (words[0], members, try words.dropFirst(2).map(Quantity.duration)) } catch { throw wrong("\(error)") }
    }
  }
}
#endif
