#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCharts

struct BuildCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "build",
    abstract: "Measure how long a build or a test run takes in a clean clone of the current commit.",
    discussion: """
      Run it in the project's folder. agent, demo and quick are targets of make, and picture is README's make bench. \
      baseline and released-agent are make agent of releases 0.4.0 and 0.6.0. ci is .ci/run with an empty cache. \
      ci-cached uses your own cache, and first fills it if it is empty. \
      ci-repeated measures .ci/run with an empty cache, then after that green run, and then after a red one. \
      The jobs named reference measure commit \(BuildCommand.reference), with which the goals compare.
      Example: shoal-bench build swift-test
      """)

  enum Job: String, CaseIterable, ExpressibleByArgument {
    case baseline
    case referenceAgent = "reference-agent"
    case referenceQuick = "reference-quick"
    case referenceCI = "reference-ci"
    case releasedAgent = "released-agent"
    case agent, demo, quick, picture
    case swiftTest = "swift-test"
    case ci
    case cachedCI = "ci-cached"
    case repeatedCI = "ci-repeated"

    /// The jobs that a page or a goal needs. `shoal-bench results` measures them in this order, so the divisor of a
    /// ratio comes first.
    static let published: [Job] = [
      .demo, .referenceAgent, .agent, .releasedAgent, .picture, .referenceQuick, .quick, .swiftTest, .repeatedCI,
    ]

    var command: String {
      switch self {
      case .baseline, .referenceAgent, .releasedAgent, .agent: "make agent"
      case .picture:
        #"make bench ARGS="disseminate --nodes 1000 --latency 40ms --jitter 5ms --loss 0.02 --svg convergence.svg""#
      case .demo: "make demo"
      case .referenceQuick, .quick: "make quick"
      case .swiftTest: "swift test"
      case .referenceCI, .ci, .cachedCI, .repeatedCI: ".ci/run"
      }
    }

    /// The measured runs of the command, which share one cache.
    var runs: [Run] {
      switch self {
      case .cachedCI: [Run(words: " with its cache", preparation: ".ci/run --fill-cache")]
      case .repeatedCI: [Run(words: " without a cache"), .afterGreen, .afterRed]
      case .baseline, .referenceAgent, .referenceQuick, .referenceCI, .releasedAgent, .agent, .demo, .quick, .picture,
        .swiftTest, .ci:
        [Run()]
      }
    }

    /// The commit to measure, and the words that name it in the report.
    var source: (commit: String, words: String) {
      switch self {
      case .baseline: ("70d7164a", " of release 0.4.0")
      case .referenceAgent, .referenceQuick, .referenceCI: (BuildCommand.reference, " of \(BuildCommand.reference)")
      case .releasedAgent: ("1ee590fa", " of release 0.6.0")
      case .agent, .demo, .quick, .picture, .swiftTest, .ci, .cachedCI, .repeatedCI: ("HEAD", "")
      }
    }
  }

  /// One measured run of a job's command, in a clean clone.
  struct Run: Hashable {
    /// The prefix of the run's metrics.
    var prefix = ""
    /// The words that tell the run from others in the report.
    var words = ""
    /// A command that runs first, in a clone of its own, and is not measured.
    var preparation: String?

    static let afterGreen = Run(prefix: "after_green_", words: " after a green run")
    /// A broken link fails a test of the manual, and changes nothing that is compiled.
    static let afterRed = Run(
      prefix: "after_red_", words: " after a red run",
      preparation: "sh -c 'echo \"[a](missing.md)\" >>README.md && ! .ci/run'")
  }

  @Argument(help: "What to measure.")
  var job: Job

  @OptionGroup var file: ReportFile

  /// The commit with which the goals for build times compare.
  static let reference = "e31c1dc5"

  func run() throws {
    try file.begin()
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-bench-\(UUID().uuidString)").path
    defer { try? FileManager.default.removeItem(atPath: folder) }
    var samples = Samples()
    var times: [Run: Double] = [:]
    var paragraphs: [String] = []
    for run in job.runs {
      if let preparation = run.preparation {
        try clone(into: folder)
        try execute(preparation, in: folder)
      }
      try clone(into: folder)
      let (start, before) = (ContinuousClock.now, Self.childrenSeconds)
      let log = try execute(job.command, in: folder)
      let (time, used) = ((ContinuousClock.now - start) / .seconds(1), Self.childrenSeconds - before)
      samples.add(Metric("\(run.prefix)wall_time", "s"), time)
      samples.add(Metric("\(run.prefix)cpu_seconds", "s"), used)
      times[run] = time
      let steps = log.split(separator: "── Times\n").dropFirst().last.map { "\n\n```\n\($0)```" } ?? ""
      let cpu = "\(ChartTextFormatter.grouped(Int(used))) s of CPU time"
      let subject = "`\(job.command)`\(job.source.words)\(run.words)"
      paragraphs.append(
        "\(subject) takes \(Int(time) / 60) min \(Int(time) % 60) s in a clean clone, and \(cpu).\(steps)")
    }
    if let red = times[.afterRed], let green = times[.afterGreen] {
      samples.add(Metric("red_over_green", "1"), red / green)
    }
    let text = paragraphs.joined(separator: "\n\n")
    try file.finish(Report("build \(job.rawValue)", transport: .loopback, nodes: 0, samples: samples, markdown: text))
  }

  /// Makes a clean clone in the folder, in place of an earlier one.
  private func clone(into folder: String) throws {
    try shell(
      #"rm -rf "$0/shoal" && git clone --quiet . "$0/shoal" && git -C "$0/shoal" checkout --quiet \#(job.source.commit)"#,
      in: folder)
  }

  /// Runs a command in the clone, and returns its output.
  @discardableResult private func execute(_ command: String, in folder: String) throws -> String {
    let cache = job == .cachedCI ? "" : #"XDG_CACHE_HOME="$0/cache""#
    // The variables of a calling make would change the command's options.
    return try shell(
      #"cd "$0/shoal" && env -u MAKEFLAGS -u MAKELEVEL -u SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH \#(cache) \#(command) 2>&1"#,
      in: folder)
  }

  /// Runs a script that finds the folder in `$0`, and returns its output.
  @discardableResult private func shell(_ script: String, in folder: String) throws -> String {
    let child = try Children.run("/bin/sh", ["-c", script, folder], label: job.command)
    let log = String(decoding: child.output, as: UTF8.self)
    guard child.ending == .success else {
      throw StepFailure("\((log + child.errors).suffix(8_000))\n\(job.command) could not be measured: \(child.ending).")
    }
    return log
  }

  /// The CPU time of all programs that this one has waited for.
  private static var childrenSeconds: Double {
    var usage = tms()
    _ = unsafe times(&usage)
    return Double(usage.tms_cutime + usage.tms_cstime) / Double(sysconf(Int32(_SC_CLK_TCK)))
  }
}
#endif
