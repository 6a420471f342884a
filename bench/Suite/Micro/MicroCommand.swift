#if Tools
import AllocationCounter
import ArgumentParser

/// An operation that a member performs for a packet. It is measured by itself, without the rest of the member.
package struct MicroOperation {
  /// The operation's name in JSON and after `--operation`.
  package let name: String
  /// Prepares the data for this many steps before each round. The time for this is not measured.
  package let prepare: (_ steps: Int) -> Void
  /// Does the prepared step with this number, from 0 on. Call it once for each step, after `prepare`.
  package let step: (Int) -> Void
  /// How many steps have had the expected result so far, to notice a broken measurement.
  package let successes: () -> Int
}

struct MicroCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "micro",
    abstract:
      "Measure time, allocations and instructions to decode, encode, encrypt, decrypt, reject and answer a packet, and to pick a member.",
    discussion: """
      Times are thread CPU time per operation, over 15 rounds of 20,000. Allocations are allocator calls, counted with \
      glibc only. An engine step receives an encrypted ping, from a different member each time, and encrypts the ack. \
      Instruction counts do not depend on machine load.
      Example: shoal-bench micro --instructions --json micro.json
      """)

  @Option(help: ArgumentHelp("Measure only this operation. May be repeated.", valueName: "name"))
  var operation: [String] = []

  @Flag(help: "Count instructions too, under valgrind: a minute or so.")
  var instructions = false

  @OptionGroup var output: Output

  /// Steps to do for `InstructionCounter`. The command then prepares a fixed number of steps, does only these, and
  /// prints nothing.
  @Option(help: .hidden)
  var steps: Int?

  private static let rounds = 15
  private static let stepsPerRound = 20_000

  private var names: [String] { operation.isEmpty ? MicroOperation.all.map(\.name) : operation }

  private var metrics: [Metric] {
    names.flatMap { name in
      [Metric("\(name)_time", "s"), Metric("\(name)_allocations", "1")]
        + (countsInstructions(of: name) ? [Metric("\(name)_instructions", "1")] : [])
    }
  }

  /// The preparation of a pick varies by more instructions than its steps take.
  private func countsInstructions(of name: String) -> Bool { instructions && !name.hasPrefix("pick") }

  func validate() throws {
    let known = MicroOperation.all.map(\.name)
    for name in operation where !known.contains(name) {
      throw ValidationError("--operation \(name) is none of: \(known.joined(separator: " "))")
    }
    if let steps { try check("--steps", steps, in: 0...InstructionCounter.prepared) }
    _ = try output.expectations(among: metrics)
  }

  func run() throws {
    let chosen = MicroOperation.all.filter { names.contains($0.name) }
    if let steps {
      for each in chosen {
        let operation = try each.make()
        operation.prepare(InstructionCounter.prepared)
        for step in 0..<steps { operation.step(step) }
      }
      return
    }
    try output.begin()
    let counter = instructions ? try InstructionCounter() : nil
    var samples = Samples()
    for each in chosen {
      Terminal.progress(each.name)
      try Self.measure(try each.make(), into: &samples)
      if let counter, countsInstructions(of: each.name) {
        samples.add(Metric("\(each.name)_instructions", "1"), try counter.count(each.name))
      }
    }
    let report = Report(
      "micro",
      command: "micro" + operation.map { " --operation \($0)" }.joined() + (instructions ? " --instructions" : ""),
      transport: .loopback, nodes: MicroOperation.sizes.max() ?? 0, runs: Self.rounds,
      figures: metrics.map { ($0, samples.figures(of: $0)) })
    try output.finish(report, metrics: metrics)
  }

  /// Measures in rounds, of which the first one only warms up. Throws when a step did not have the expected result.
  private static func measure(_ operation: MicroOperation, into samples: inout Samples) throws {
    for round in 0...rounds {
      operation.prepare(stepsPerRound)
      let before = operation.successes()
      let start = thread_cpu_nanoseconds()
      allocation_counter_start()
      for step in 0..<stepsPerRound { operation.step(step) }
      let allocations = allocation_counter_stop()
      let nanoseconds = thread_cpu_nanoseconds() - start
      guard operation.successes() - before == stepsPerRound else {
        throw StepFailure("\(operation.name): only some of \(stepsPerRound) steps did what is measured.")
      }
      guard round > 0 else { continue }
      samples.add(Metric("\(operation.name)_time", "s"), Double(nanoseconds) / 1e9 / Double(stepsPerRound))
      guard allocation_counter_is_available() else { continue }
      samples.add(Metric("\(operation.name)_allocations", "1"), Double(allocations) / Double(stepsPerRound))
    }
  }
}
#endif
