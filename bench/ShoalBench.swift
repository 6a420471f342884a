#if Tools
package import ArgumentParser

/// Measures what Shoal's protocol engine does, how fast, and at what cost.
@main
package struct ShoalBench: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "shoal-bench",
    abstract: "Measure Shoal's own engine in clusters of any size.",
    discussion: """
      Time is virtual and all randomness comes from --seed, so the same command prints the same figures.
      Every scenario plots a curve, and accepts network options (--latency, --jitter, --loss, --bandwidth, --regions) and \
      settings (--preset, --set, --config, --without). A list in an option compares its values. --html, --svg, --csv \
      and --json write files.
      With --transport loopback, real nodes run on sockets of 127.0.0.1, and time, CPU and memory are measured on this \
      machine.

        shoal-bench detect --nodes 1000 --runs 30
        shoal-bench split --nodes 50 --html split.html
        shoal-bench disseminate --nodes 10,100,1000 --latency 40ms
        shoal-bench steady --nodes 90 --regions 3 --region-latency 75ms
        shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s
        shoal-bench advise --nodes 500 --latency 40ms --loss 0.02
        shoal-bench converge --nodes 500 --transport loopback
        shoal-bench goals --quick
      """,
    groupedSubcommands: [
      CommandGroup(name: "Scenarios", subcommands: scenarios),
      CommandGroup(
        name: "Summaries",
        subcommands: [
          AdviseCommand.self, TourCommand.self, ResultsCommand.self, GoalsCommand.self, AblationCommand.self,
          ReportCommand.self,
          CompareCommand.self, ViewsCommand.self, LifeguardCommand.self, IdentitiesCommand.self, CRDTCommand.self,
          BuildCommand.self,
        ]),
      CommandGroup(
        name: "Single nodes",
        subcommands: [
          MicroCommand.self, ScaleCommand.self, MessageCommand.self, BudgetCommand.self, PlacementCommand.self,
          StoreCommand.self,
          ActorCommand.self, AgentsCommand.self,
        ]),
      CommandGroup(name: "Checks", subcommands: [SimCommand.self, CampaignCommand.self]),
    ])

  static let scenarios: [any ParsableCommand.Type] = [
    Converge.self, Disseminate.self, Metadata.self, Detect.self, Leave.self, Coordinator.self, Steady.self, Split.self,
    Churn.self, Pause.self, Isolate.self, Outage.self, Anomaly.self, Rapid.self, RunFile.self,
  ]

  package init() {}

  package static func main() {
    let words = Array(CommandLine.arguments.dropFirst())
    do {
      if let sweep = try Sweep(words) { return try Study(sweep.experiments, words: words).run() }
      main(try RunFile.withOptionsOfFile(words))
    } catch { exit(withError: error) }
  }
}
#endif
