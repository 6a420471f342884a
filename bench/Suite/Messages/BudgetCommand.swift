#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCharts

struct BudgetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "budget",
    abstract:
      "Count the instructions, allocations, system calls and thread wake-ups of a message, a request and a write.",
    discussion: """
      Real members run in one process, each on its own thread, and each figure covers all of them. Instructions and \
      system calls are counted by valgrind, so they repeat closely on a busy machine. The other figures are medians of \
      runs without valgrind, in which the programs take turns. Payloads have 100 B, and 64 writes to 16 partitions are in flight.

      The programs CallWorkload and shoal-bench-tls must be in the same directory as this program; make build builds them.
      Example: shoal-bench budget --only message --only write
      """)

  enum Call: String, CaseIterable, ExpressibleByArgument {
    case message, request, inline, concurrent, write, owner

    var title: String {
      switch self {
      case .message: "one-way message"
      case .request: "request"
      case .inline: "request, inline handler"
      case .concurrent: "request, inline handler, 64 in flight"
      case .write: "write, three replicas"
      case .owner: "write, `.owner` and two replicas"
      }
    }

    /// How often the call is made under valgrind. Other runs make it `fullSpeed` times as often.
    var count: Int {
      switch self {
      case .message: 100_000
      case .request, .inline: 1_000
      case .concurrent: 12_800
      case .write, .owner: 3_200
      }
    }
  }

  @Option(help: "Measure only this call; repeatable.")
  var only: [Call] = []

  @Option(help: "Number of runs without valgrind.")
  var rounds = 5

  @Option(
    help: ArgumentHelp(
      "Also measure this CallWorkload of release 0.5.0. To build it: make .build/rivals/workload-0.5.0",
      valueName: "path"))
  var before: String?

  @Option(
    help: ArgumentHelp("Exit 1 when a call takes 5 % more instructions than in this earlier report.", valueName: "file")
  )
  var hold: String?

  @OptionGroup var file: ReportFile

  private static let fullSpeed = 10
  /// What the programs print, in their order.
  private static let printed = [("time", "s"), ("cpu_time", "s"), ("allocations", "1"), ("wake_ups", "1")]

  func validate() throws { try check("--rounds", rounds, in: 1...100) }

  func run() throws {
    let earlier = try hold.map { try Report(path: $0) }
    try file.begin()
    let own = BuiltPrograms.path(of: "CallWorkload")
    for path in [own, BuiltPrograms.path(of: "shoal-bench-tls"), before].compactMap(\.self)
    where !FileManager.default.isExecutableFile(atPath: path) {
      throw StepFailure(
        "'\(path)' is not there: 'make \(path == before ? ".build/rivals/workload-0.5.0" : "build")' builds it.")
    }
    var (samples, costs, layers) = (Samples(), [[String]](), [[String]]())
    for call in Call.allCases where only.isEmpty || only.contains(call) {
      var subjects = [Subject(name: "shoal", title: "Shoal") { [own, call.rawValue, "\($0)"] }]
      if let before { subjects.append(Subject(name: "before", title: "0.5.0") { [before, call.rawValue, "\($0)"] }) }
      if call == .message || call == .inline {
        // The baseline has no warm-up, so more calls have to cover its handshake.
        subjects.append(
          Subject(name: "tls", title: MetricTitle.rival("tls")) { MessageRival.workload(call.rawValue, count: 3 * $0) })
      }
      for _ in 0..<rounds { for subject in subjects { try time(call, of: subject, into: &samples) } }
      for subject in subjects {
        try count(call, of: subject, into: &samples)
        func row(_ figures: [(String, String)]) -> [String] {
          [call.title, subject.title]
            + figures.map { ChartTextFormatter.figure(samples.figures(of: subject.metric(call, $0, $1)).p50, unit: $1) }
        }
        costs.append(row([("instructions", "1"), ("system_calls", "1")] + Self.printed.reversed()))
        layers.append(row(CallgrindProfile.Layer.allCases.map { ("instructions_\($0)", "1") }))
      }
    }
    let tables = [
      [["each", "by", "instructions", "system calls", "wake-ups", "allocations", "CPU time", "time"]] + costs,
      [["instructions of each", "by"] + CallgrindProfile.Layer.allCases.map(\.title)] + layers,
    ]
    let options = only.map { " --only \($0)" }.joined() + (before.map { " --before \($0)" } ?? "")
    try file.finish(
      Report(
        "budget --rounds \(rounds)\(options)", transport: .loopback, nodes: 4, runs: rounds, samples: samples,
        markdown: tables.map { ChartTextFormatter.markdown($0) }.joined(separator: "\n\n")))
    if let earlier { try requireNoGrowth(from: earlier, to: samples) }
  }

  private func requireNoGrowth(from earlier: Report, to samples: Samples) throws {
    let grown = Call.allCases.compactMap { call -> String? in
      let metric = Metric("shoal_\(call)_instructions", "1")
      guard let now = samples.figures(of: metric).p50 else { return nil }
      guard let before = earlier.figures(metric).p50 else { return "\(call.title): the earlier report has no figure." }
      return now > 1.05 * before ? "\(call.title): \(Int(now)) instructions instead of \(Int(before))." : nil
    }
    guard !grown.isEmpty else { return }
    let advice = "If that is intended, save the new budget with: make bench-full ARGS=\"--only budget\""
    throw StepFailure((grown + [advice]).joined(separator: "\n"))
  }

  /// A program that repeats a call.
  private struct Subject {
    let name: String
    let title: String
    /// Returns the command for a number of calls.
    let command: (Int) -> [String]

    func metric(_ call: Call, _ figure: String, _ unit: String) -> Metric { Metric("\(name)_\(call)_\(figure)", unit) }
  }

  private func time(_ call: Call, of subject: Subject, into samples: inout Samples) throws {
    let command = subject.command(call.count * Self.fullSpeed)
    let child = try Children.run(command[0], Array(command.dropFirst()), label: "\(call.title), \(subject.title)")
    guard let values = try? JSONDecoder().decode([Double].self, from: child.output), values.count == Self.printed.count
    else { throw StepFailure("'\(command[0])' has failed: \(child.errors)") }
    for ((name, unit), value) in zip(Self.printed, values) { samples.add(subject.metric(call, name, unit), value) }
  }

  private func count(_ call: Call, of subject: Subject, into samples: inout Samples) throws {
    let command = subject.command(call.count)
    let profile = try InstructionCounter(of: command[0]).profile(
      Array(command.dropFirst()), label: "\(call.title), \(subject.title)")
    let count = Double(command[2]) ?? 1
    samples.add(subject.metric(call, "instructions", "1"), (profile.instructions.values.reduce(0, +) / count).rounded())
    samples.add(subject.metric(call, "system_calls", "1"), profile.systemCalls / count)
    for layer in CallgrindProfile.Layer.allCases {
      samples.add(
        subject.metric(call, "instructions_\(layer)", "1"), ((profile.instructions[layer] ?? 0) / count).rounded())
    }
  }
}
#endif
