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
      Run it in the project's folder. agent and demo are targets of make, and baseline is make agent of release 0.4.0. \
      ci is .ci/run, without a cached build of the last release.
      Example: shoal-bench build swift-test
      """)

  enum Job: String, CaseIterable, ExpressibleByArgument {
    case baseline, agent, demo
    case swiftTest = "swift-test"
    case ci

    var command: String {
      switch self {
      case .baseline, .agent: "make agent"
      case .demo: "make demo"
      case .swiftTest: "swift test"
      case .ci: ".ci/run"
      }
    }
  }

  @Argument(help: "What to measure.")
  var job: Job

  @OptionGroup var file: ReportFile

  /// The commit of release 0.4.0, with which the goal for `make agent` compares.
  private static let baseline = "70d7164a"

  func run() throws {
    try file.begin()
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-bench-\(UUID().uuidString)").path
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try shell(
      #"git clone --quiet . "$0/shoal" && git -C "$0/shoal" checkout --quiet \#(job == .baseline ? Self.baseline : "HEAD")"#,
      in: folder)
    let (start, before) = (ContinuousClock.now, Self.childrenSeconds)
    // The variables of a calling make would change the command's options.
    let log = try shell(
      #"cd "$0/shoal" && env -u MAKEFLAGS -u MAKELEVEL -u SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH XDG_CACHE_HOME="$0/cache" \#(job.command) 2>&1"#,
      in: folder)
    let (time, used) = ((ContinuousClock.now - start) / .seconds(1), Self.childrenSeconds - before)
    var samples = Samples()
    samples.add(Metric("wall_time", "s"), time)
    samples.add(.cpuSeconds, used)
    let steps = log.split(separator: "── Times\n").dropFirst().last.map { "\n\n```\n\($0)```" } ?? ""
    let cpu = "\(ChartTextFormatter.grouped(Int(used))) s of CPU time"
    let text =
      job == .baseline
      ? "`\(job.command)` of release 0.4.0 takes \(cpu) in a clean clone."
      : "`\(job.command)` takes \(Int(time) / 60) min \(Int(time) % 60) s in a clean clone, and \(cpu).\(steps)"
    try file.finish(Report("build \(job.rawValue)", transport: .loopback, nodes: 0, samples: samples, markdown: text))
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
