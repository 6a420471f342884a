#if Bench
import ShoalCharts
import ShoalIncidents

/// Whether a replay with the file's own settings has the outcome of the real cluster.
struct ReplayCheck {
  /// Most runs that the check makes.
  private static let runLimit = 10

  let isReproduced: Bool
  /// The result, for the reader.
  let sentence: String

  /// Whether at least half of the runs have the real outcome.
  static func agree(_ runs: [OutageSummary], with real: OutageSummary, slack: Double = 0) -> Bool {
    2 * runs.count { $0.matches(real, slack: slack) } >= runs.count
  }

  /// Plays the file as it stands. Returns nil for a file that stands for no real incident.
  init?(_ scenario: RunFile) throws {
    let file = scenario.file
    let lacks = file.notReplayed.isEmpty ? "" : " It lacks \(file.notReplayed.joined(separator: ", and "))."
    guard let real = file.observed else {
      guard file.isReconstruction else { return nil }
      isReproduced = true
      sentence =
        "This is a reconstruction, and it cannot be checked: the file does not say what really happened.\(lacks)"
      return
    }
    let words = [
      "run", file.path, "--runs", "\(min(max(3, scenario.runs), Self.runLimit))", "--seed", "\(scenario.options.seed)",
    ]
    let outcome = try Experiment(words: words).play(label: "with the original settings: ")
    let runs = outcome.runs.compactMap(\.play).map { OutageSummary($0.outage) }
    let share = outcome.share(runs.count { $0.matches(real) })
    isReproduced = Self.agree(runs, with: real)
    guard !isReproduced else {
      sentence =
        "This is a reconstruction. With the original settings, \(share) have the real outcome: \(real.text).\(lacks)"
      return
    }
    let others = runs.filter { !$0.matches(real) }.sorted {
      $0.secondsWithoutCoordinator < $1.secondsWithoutCoordinator
    }
    let typical = others[others.count / 2]
    let differsInTerms = !typical.matchesTerms(real)
    sentence = """
      This replay does not reproduce the incident, so do not choose settings by it.\(lacks)
        The cluster had \(differsInTerms ? real.textWithTerms : real.text).
        With the original settings, \(share) have that. A typical other run has \(differsInTerms ? typical.textWithTerms : typical.text).
        Correct the faults in \(file.path) by what you know.
      """
  }
}
#endif
