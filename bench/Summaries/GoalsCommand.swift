import ArgumentParser
import ShoalCharts

/// A goal for Shoal: one command line of this program, with bounds as its `--expect` takes them.
package struct Goal: Sendable {
  package let title: String
  package let command: String
  package let bounds: [String]

  init(_ title: String, _ command: String, _ bounds: String...) {
    self.title = title
    self.command = command
    self.bounds = bounds
  }

  package static let all: [Goal] =
    [(2, 7.1), (3, 2.8), (4, 2.8), (5, 2.7), (100, 2.7)].map { nodes, limit in
      Goal("crash, N=\(nodes)", "detect --nodes \(nodes) --runs 100", "dead_everywhere.p50<=\(limit)")
    } + [
      Goal("crash, N=1000", "detect --nodes 1000 --runs 100", "dead_everywhere.p50<=2.7", "first_suspect.p99<=1.1"),
      Goal("crash, N=5000", "detect --nodes 5000 --runs 4", "dead_everywhere.p50<=2.7"),
      Goal("crash, N=1000, 5 % loss", "detect --nodes 1000 --runs 30 --loss 0.05", "dead_everywhere.p50<=2.9"),
      Goal("crash, N=1000, 10 % loss", "detect --nodes 1000 --runs 30 --loss 0.1", "dead_everywhere.p50<=2.9"),
      Goal("killed process, N=100", "detect --nodes 100 --runs 100 --crash killed", "dead_everywhere.p50<=0.9"),
      Goal("killed process, N=1000", "detect --nodes 1000 --runs 30 --crash killed", "dead_everywhere.p50<=0.9"),
      Goal(
        "25 % loss, N=128", "anomaly --runs 10 --blocked 0 --loss 0.25",
        "false_deaths_at_healthy_per_node_hour.mean<=0"),
      Goal(
        "16 of 128 blocked for 32 s", "anomaly --runs 10 --blocked 16 --duration 32",
        "false_deaths_at_healthy_per_node_hour.mean<=0"),
      Goal("whole network out for 12 s, N=128", "outage --runs 10 --duration 12", "false_deaths.max<=0"),
      Goal("a process pauses for 9 s, N=128", "pause --nodes 128 --runs 60 --duration 9", "survived.mean>=1"),
      Goal("idle (at rest), N=100", "steady --nodes 100", "bytes_per_node_second.mean<=190"),
      Goal(
        "idle (at rest), N=1000", "steady --nodes 1000", "bytes_per_node_second.mean<=190",
        "packets_per_node_second.mean<=2.01"),
      Goal("idle (at rest), N=5000", "steady --nodes 5000 --runs 1", "bytes_per_node_second.mean<=190"),
      Goal(
        "one update, N=1000", "disseminate --nodes 1000 --runs 30", "t100.p50<=0.010",
        "transmissions_per_member.mean<=1.1"),
      Goal(
        "one update, N=1000, 10 % loss", "disseminate --nodes 1000 --runs 30 --loss 0.1", "t100.p50<=0.120",
        "transmissions_per_member.mean<=1.5"),
      Goal(
        "one update, N=100, 20 to 80 ms, 10 % loss", "disseminate --runs 60 --latency wan --loss 0.1", "t100.max<=1"),
      Goal(
        "20 updates/s, N=1000", "disseminate --nodes 1000 --runs 2 --rate 20 --duration 10",
        "bytes_per_node_second.mean<=1500"),
      Goal(
        "1,000 nodes join through one seed", "converge --nodes 1000 --runs 3", "time_to_one_view.p50<=5",
        "seed_bytes.p50<=800000"),
      Goal("30/70 network partition for 60 s, N=1000", "split --nodes 1000", "time_to_one_view.p50<=5"),
      Goal("10 of 1,000 crash at once", "rapid --case crash", "removed.mean==10", "wrongly_removed.max<=0"),
      Goal(
        "10 of 1,000 flap one way for 900 s", "rapid --case flap", "removed.mean==10", "wrongly_removed.max<=0",
        "view_changes.max<=10"),
      Goal(
        "10 of 1,000 lose 80 % for 900 s", "rapid --case loss", "time_to_unavailable.max<=30",
        "wrongly_unavailable.max<=0", "wrongly_removed.max<=0",
        "view_changes.max<=10"),
    ]
    + [5, 100, 1_000].map { nodes in
      Goal("the coordinator crashes, N=\(nodes)", "coordinator --nodes \(nodes) --runs 30", "takeover.max<=0.5")
    } + [
      Goal("the coordinator crashes, 5 voters", "coordinator --runs 30 --quorum 5", "takeover.max<=0.5"),
      Goal(
        "one dies and one joins every 2 s, N=200", "churn --nodes 200 --runs 2 --duration 300",
        "coordinator_share.mean>=0.99"),
    ] + regional("N=90", "--nodes 90 --regions 3", runs: 30) + regional("N=3000", "--nodes 3000 --regions 3", runs: 2)
    + regional("N=200+20+1", "--regions 200:20:1", runs: 30) + [
      Goal(
        "three near regions, an uplink is down for 5 s, N=90",
        "outage --nodes 90 --regions 3 --region-latency 2ms --uplink region-1 --duration 5", "false_deaths.max<=0")
    ]

  /// The goals for three regions with round trips of 80, 150 and 220 ms, and 1 % loss between them.
  private static func regional(_ size: String, _ members: String, runs: Int) -> [Goal] {
    let network = "\(members) --region-latency 40ms:75ms:110ms --region-loss 0.01"
    return [
      Goal("three regions, crash, \(size)", "detect \(network) --runs \(runs)", "dead_everywhere.p50<=3"),
      Goal(
        "three regions, idle, \(size)", "steady \(network) --runs \(min(runs / 2, 3))",
        "bytes_per_node_second.mean<=200",
        "cross_region_share.max<=0.1"),
      Goal(
        "three regions, an uplink is down for 5 s, \(size)",
        "outage \(network) --uplink region-1 --duration 5 --runs \(runs / 2)", "false_deaths.max<=0"),
    ]
  }
}

struct GoalsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "goals",
    abstract: "Measure every performance goal, and print its result, its target and its command.",
    discussion: """
      Exits 0 also when goals are missed, unless --strict is given.
      Example: shoal-bench goals --quick --only N=1000
      """)

  @Flag(help: "Do a tenth of the runs.")
  var quick = false

  @Flag(help: "Exit 1 when a goal is missed.")
  var strict = false

  @Option(help: "Only goals whose title or command contains this.")
  var only = ""

  @Option(help: "Measure the same commands under another configuration, such as classic for memberlist's.")
  var preset = PresetName.lan

  func run() throws {
    let goals = Goal.all.filter { only.isEmpty || $0.title.contains(only) || $0.command.contains(only) }
    guard !goals.isEmpty else { throw ValidationError("--only '\(only)': no goal's title or command contains it") }
    var rows = [["goal", "figure", "reached", "bound", "result", "command"]]
    var missed = 0
    for (number, goal) in goals.enumerated() {
      var command = goal.command + (preset == .lan ? "" : " --preset \(preset.rawValue)")
      if quick { command += " --runs \(max(1, try Experiment(goal.command).scenario.runs / 10))" }
      let experiment = try Experiment(command)
      let report = try experiment.run(label: "goal \(number + 1) of \(goals.count), \(goal.title): ")
      for bound in goal.bounds {
        let expectation = try Expectation(bound, among: experiment.scenario.metrics)
        let figures = report.figures(expectation.metric)
        let isMet = expectation.isMet(by: figures)
        if !isMet { missed += 1 }
        rows.append([
          goal.title, expectation.title,
          Text.figure(figures[expectation.figure], unit: figures.unit), expectation.boundText,
          isMet ? "met" : "missed", "`shoal-bench \(command)`",
        ])
        Terminal.note(rows[rows.count - 1].joined(separator: "  "))
      }
    }
    Terminal.say(Text.markdown(rows))
    Terminal.say("\(rows.count - 1 - missed) of \(rows.count - 1) goals met.")
    if strict, missed > 0 { throw ExitCode(1) }
  }
}
