#if Bench
package import ArgumentParser
import ShoalCore
import ShoalInput

/// Measures what Shoal's protocol engine does, how fast, and at what cost.
@main
package struct ShoalBench: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "shoal-bench",
    abstract: "Measure Shoal's own engine in clusters of any size.",
    discussion: """
        shoal-bench detect --nodes 1000
        shoal-bench disseminate --nodes 10,100,1000 --latency 40ms --html update.html
        shoal-bench advise --nodes 500 --latency 40ms --loss 2%
        shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s

      Time is virtual, so a command prints the same figures on every machine. A list in an option compares its values.
      """,
    version: ShoalVersion.current,
    groupedSubcommands: [
      CommandGroup(
        name: "Basic", subcommands: [Detect.self, Disseminate.self, Converge.self, AdviseCommand.self, RunFile.self]),
      CommandGroup(
        name: "More",
        subcommands: [
          Coordinator.self, Split.self, Outage.self, Pause.self, Isolate.self, Tiers.self, Leave.self, Churn.self,
          Steady.self,
          Metadata.self, Anomaly.self, Rapid.self, ReportCommand.self,
        ]),
    ] + suite)

  static let scenarios: [any ParsableCommand.Type] = [
    Converge.self, Disseminate.self, Metadata.self, Detect.self, Leave.self, Coordinator.self, Steady.self, Split.self,
    Churn.self, Pause.self, Isolate.self, Tiers.self, Outage.self, Anomaly.self, Rapid.self, RunFile.self,
  ]

  /// The advice for what a build with the trait Bench alone lacks.
  static let wholeBuildHint = "This build has only the simulator; make shoal-bench builds the whole program."

  package init() {}

  package static func main() {
    let words = Array(CommandLine.arguments.dropFirst())
    do {
      try suggestCommand(for: words.first)
      if let sweep = try Sweep(words) { return try Study(sweep.experiments, words: words).run() }
      main(try RunFile.withOptionsOfFile(words))
    } catch { exit(withError: error) }
  }

  /// Refuses a word that is no command, if there is better advice than the usage.
  private static func suggestCommand(for word: String?) throws {
    let names = configuration.subcommands.compactMap { $0.configuration.commandName } + ["help"]
    guard let word, !word.hasPrefix("-"), !names.contains(word) else { return }
    if let nearest = SpellingSuggestion.nearest(to: word, among: names) {
      throw ValidationError("\(word.debugDescription) is no command; did you mean \(nearest)?")
    }
    if suite.isEmpty { throw ValidationError("\(word.debugDescription) is no command here. \(wholeBuildHint)") }
  }
}
#endif
