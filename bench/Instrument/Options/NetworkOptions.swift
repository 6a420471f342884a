#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

/// The options that describe the simulated network.
struct NetworkOptions: ParsableArguments, Sendable {
  @Option(
    parsing: .unconditional,
    help: "Packet loss, as in 2% or 0.02; at most 90%. Lost TCP segments are retransmitted.", transform: Quantity.share)
  var loss = 0.0

  @Option(help: "even: datagrams are lost independently; bursts: ten in a row on average between two nodes.")
  var lossPattern = LossPatternName.even

  @Option(
    parsing: .unconditional,
    help: "One-way latency, as in 40ms; or lan, 0.2 to 0.5 ms; or wan, 20 to 80 ms. Default: lan.",
    transform: Latency.init)
  var latency: Latency?

  @Option(
    parsing: .unconditional,
    help: "Maximum random delay added to each packet, as in 5ms. Default: 0.3ms, for wan 60ms.",
    transform: Quantity.duration)
  var jitter: Duration?

  @Option(
    parsing: .unconditional, help: "Bandwidth of each node's link in each direction, as in 10Mbit. Default: no limit.",
    transform: Quantity.bandwidth)
  var bandwidth: Int?

  @OptionGroup var regions: RegionOptions

  func validate() throws {
    try check("--loss", loss, in: 0...0.9, " (90%)")
    if lossPattern == .bursts, (loss * 100).rounded() / 100 != loss {
      throw ValidationError("--loss must be whole percent with --loss-pattern bursts, but is \(loss)")
    }
    try check("--latency", conditions.latency / .seconds(1), in: 0.000_001...10, " seconds")
    try check("--jitter", conditions.jitter / .seconds(1), in: 0...10, " seconds")
  }

  var isDefault: Bool { conditions == .lan && lossPattern == .even }

  var conditions: NetworkConditions {
    var conditions = NetworkConditions.lan
    conditions.latency = latency?.shortest ?? conditions.latency
    conditions.jitter = jitter ?? latency?.jitter ?? conditions.jitter
    conditions.bytesPerSecond = bandwidth
    conditions.topology = regions.topology
    if lossPattern == .even { conditions.lossPerMillion = Int((loss * 1_000_000).rounded()) }
    return conditions
  }

  /// Loss in bursts, as a fault that goes on all the time; nil when there is none.
  var bursts: Fault? {
    guard lossPattern == .bursts, loss > 0 else { return nil }
    return .bursts(.all, percent: Int((loss * 100).rounded()), length: 10)
  }

  /// The network in words: its latency, loss and bandwidth.
  var facts: [String] {
    let (shortest, longest) = (conditions.latency, conditions.latency + conditions.jitter)
    let lost = "\(ChartTextFormatter.number(loss * 100)) % loss\(lossPattern == .bursts ? " in bursts" : "")"
    return [
      "latency \(Quantity.text(shortest))\(Quantity.text(longest) != Quantity.text(shortest) ? " to \(Quantity.text(longest))" : "")",
      loss > 0 ? lost : "no loss",
    ] + (bandwidth.map { ["links of \(Quantity.text(bytesPerSecond: $0))"] } ?? []) + regions.facts
  }
}

/// The value of `--latency`: a time, or the name of a network, which has its own jitter.
struct Latency: Sendable {
  let shortest: Duration
  let jitter: Duration?

  init(_ text: String) throws {
    (shortest, jitter) =
      switch text {
      case "lan": (NetworkConditions.lan.latency, nil)
      case "wan": (.milliseconds(20), .milliseconds(60))
      default: (try Quantity.duration(text), nil)
      }
  }
}

/// Whether packets from one member to another are lost evenly or in bursts, which follow Gilbert (1960).
enum LossPatternName: String, ExpressibleByArgument, CaseIterable, Sendable { case even, bursts }
#endif
