#if Tools
import ArgumentParser
import Foundation
import ShoalCharts
import ShoalSimulator
import Synchronization

/// Plays random faults in many small simulated clusters, and checks that no rule of the protocol breaks.
struct CampaignCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "campaign",
    abstract: "Run random fault scenarios, and check the invariants.",
    discussion: "Exits 1 at the first scenario that violates an invariant, and prints the command that reproduces it.")

  @Option(name: .customLong("seeds"), help: "How many scenarios to run.")
  var count: Int = 100

  @Option(
    name: .customLong("seed"), help: "Random seed of the first scenario. Later scenarios use the following seeds.")
  var firstSeed: UInt64 = 1

  @Option(help: "How long faults are injected in each scenario, in ticks of 100 ms of virtual time.")
  var ticks: Int = Scenario.defaultTicks

  @Option(help: "How many scenarios to run in parallel. Default: one per processor.")
  var jobs: Int = ProcessInfo.processInfo.activeProcessorCount

  @Flag(
    help: "Run small clusters with stores on disk, each once. Without this flag, only some scenarios have stores.")
  var stores = false

  @Flag(
    help:
      "Inject permanent faults, such as broken links. There must still be a coordinator, and every key must accept writes."
  )
  var lasting = false

  @Flag(help: "Continue after a failure, and list all failures at the end.")
  var keepGoing = false

  func validate() throws {
    try check("--seeds", count, in: 1...1_000_000)
    try check("--ticks", ticks, in: 10...100_000)
    try check("--jobs", jobs, in: 1...256)
    if lasting, stores || ticks != Scenario.defaultTicks {
      throw ValidationError("--lasting uses its own scenarios; leave out --stores and --ticks.")
    }
  }

  func run() throws {
    if count == 1 { describe(firstSeed) }
    let started = ContinuousClock().now
    let progress = Mutex(CampaignProgress(total: count))
    var campaign = Campaign(firstSeed: firstSeed, count: count, ticks: ticks, jobs: jobs, storesOnDisk: stores)
    campaign.areFaultsLasting = lasting
    let report = campaign.run { report in
      progress.withLock { $0.show(report) }
      return keepGoing || report.failures.isEmpty
    }
    if let failure = report.failures.first { tell(failure) }
    summarise(report, took: ContinuousClock().now - started)
    guard report.failures.isEmpty, missing(in: report).isEmpty else { throw ExitCode(1) }
  }

  /// Faults that happened too rarely to be tested. Not reported with `--stores`, because small clusters cannot show all
  /// of them.
  private func missing(in report: CampaignReport) -> [String] { stores || lasting ? [] : report.missing }

  private func describe(_ seed: UInt64) {
    let text =
      lasting ? "\(PermanentFaultScenario(seed: seed))" : "\(Scenario(seed: seed, ticks: ticks, storesOnDisk: stores))"
    print("Scenario \(seed): \(text)\n")
  }

  private func command(seed: UInt64, count: Int = 1) -> String {
    guard lasting else { return FailureText.command(seed: seed, count: count, ticks: ticks, stores: stores) }
    return "shoal-bench campaign --seeds \(count) --seed \(seed) --lasting"
  }

  /// Prints a scenario that failed: its options, what broke, the events before, and the command to play it again.
  private func tell(_ failure: ScenarioOutcome) {
    if count > 1 { describe(failure.seed) }
    print(FailureText.text(failure))
    print("\nRun it again: \(command(seed: failure.seed))\n")
  }

  private func summarise(_ report: CampaignReport, took elapsed: Duration) {
    print(
      "\(report.scenarios) scenarios, each run \(stores || lasting ? "once" : "twice"), \(report.eventsHandled) events, "
        + "\(report.virtualTime.components.seconds) s of virtual time, in \(ChartTextFormatter.time(elapsed))")
    print("Events in these scenarios:")
    print(ChartTextFormatter.table(report.faults.all.map { [$0.name, "\($0.count)"] }))
    if let healing = report.healing {
      print(
        "Convergence time after the last fault: median \(ChartTextFormatter.time(healing.half)), max \(ChartTextFormatter.time(healing.slowest))"
      )
    }
    let missing = missing(in: report)
    if !missing.isEmpty {
      print(
        "[19 notVacuous] These events were too rare to be tested: \(missing.joined(separator: ", "))"
      )
    }
    if report.failures.isEmpty {
      print("No invariant was broken.")
    } else {
      let seeds = report.failures.map { "\($0.seed)" }.joined(separator: " ")
      print("\(report.failures.count) scenarios broke an invariant; seeds: \(seeds)")
    }
    print("Command: \(command(seed: firstSeed, count: count))")
  }
}

/// Shows how far a campaign has come.
private struct CampaignProgress {
  private let total: Int
  private let started = ContinuousClock().now
  private var failuresTold = 0

  init(total: Int) { self.total = total }

  mutating func show(_ report: CampaignReport) {
    if report.failures.count > failuresTold, let latest = report.latestFailure {
      failuresTold = report.failures.count
      Terminal.note("seed \(latest.seed): \(latest.violations.first.map { "\($0)" } ?? "")")
    }
    let elapsed = (ContinuousClock().now - started).components.seconds
    let left = elapsed * Int64(total - report.scenarios) / Int64(max(1, report.scenarios))
    Terminal.progress("\(report.scenarios) of \(total) scenarios, \(report.failures.count) failed, \(left) s to go")
  }
}

/// The text about a scenario that broke an invariant.
enum FailureText {
  private static let violationsShown = 10

  /// Lists the broken rules of a failed scenario, and the last events of the members concerned.
  static func text(_ failure: ScenarioOutcome) -> String {
    var lines = ["Broken:"] + failure.violations.prefix(violationsShown).map { "  \($0)" }
    let others = failure.violations.count - violationsShown
    if others > 0 { lines.append("  … and \(others) more") }
    lines += ["", "Events at the affected members before the first violation:"] + failure.lastEvents.map { "  \($0)" }
    return lines.joined(separator: "\n")
  }

  /// Returns the command line that plays these scenarios again.
  static func command(seed: UInt64, count: Int = 1, ticks: Int, stores: Bool = false) -> String {
    "shoal-bench campaign --seeds \(count) --seed \(seed) --ticks \(ticks)\(stores ? " --stores" : "")"
  }
}
#endif
