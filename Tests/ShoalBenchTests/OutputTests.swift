import Foundation
import Programs
import ShoalBench
import Testing

/// What the program `shoal-bench` prints and writes, as a user gets it.
@Suite struct OutputTests {
  private func bench(_ line: String, statuses: [Int32] = [0]) async throws -> FinishedProgram {
    let result = try await FinishedProgram.run(
      [BuiltPrograms.path(of: "shoal-bench")] + line.split(separator: " ").map(String.init))
    try #require(statuses.contains(result.status), "\(result.text)\(result.errors)")
    return result
  }

  private func text(_ path: String) throws -> String { try String(contentsOfFile: path, encoding: .utf8) }

  /// The figures of the times at which the curves in a CSV file reach a share.
  private func figures(ofCurves path: String, at percent: Int) throws -> Figures {
    let rows = try text(path).split(separator: "\n").dropFirst().map {
      $0.split(separator: ",").suffix(3).compactMap { Double($0) }
    }
    return Figures(of: rows.filter { $0[0] == (Double(percent) * $0[1] / 100).rounded(.up) }.map { $0[2] }, unit: "s")
  }

  @Test("the curve's points are the table's t50, t99 and t100, in the samples, the image and the sentence")
  func points() async throws {
    try await withFolder { folder in
      let files = "--csv \(folder)/a.csv --json \(folder)/a.json --svg \(folder)/a.svg"
      let output = try await bench("disseminate --nodes 150 --runs 4 --latency 40ms --loss 0.1 \(files)").text
      let report = try Report(path: "\(folder)/a.json")
      for (metric, percent) in [(Metric.t50, 50), (.t99, 99), (.t100, 100)] {
        #expect(try figures(ofCurves: "\(folder)/a.csv", at: percent) == report.figures(metric))
      }
      let row = try #require(output.firstMatch(of: /t100 +4 +(\S+ m?s) +\S+ m?s +\S+ m?s +(\S+ m?s)/))
      #expect(output.hasSuffix("\(row.1) after its publication (median); the worst of 4 runs takes \(row.2).\n"))
      let image = try text("\(folder)/a.svg")
      #expect(
        image.contains(", worst run \(row.2)") && image.contains("classic SWIM: 100 % at"))
      #expect(
        output.hasPrefix(
          "One update spreads: 150 members, simulated, latency 40 ms to 40.3 ms, 10 % loss, preset lan, 4 runs\n"))
    }
  }

  @Test(
    "every scenario draws a curve that ends where its table says, and recording it changes no figure",
    arguments: [
      ("converge", Metric.timeToOneView), ("converge --over 3", .timeToOneView), ("disseminate --rate 2", .t100),
      ("metadata", .t100), ("detect", .deadEverywhere), ("leave", .leftEverywhere),
      ("coordinator", .timeToOneCoordinator),
      ("split --duration 10", .timeToOneView), ("churn --duration 6", .deadEverywhere),
      ("outage --duration 40", .timeToOneView),
      ("pause --kind freeze --duration 8", .timeToOneView), ("anomaly", .deadEverywhere),
      ("steady", .bytesPerNodeSecond),
      ("rapid --duration 10", .removed),
    ])
  func scenarios(command: String, metric: Metric) async throws {
    try await withFolder { folder in
      let line = "\(command) --nodes 12 --runs 2"
      let output = try await bench("\(line) --csv \(folder)/a.csv --html \(folder)/a.html --json \(folder)/a.json").text
      #expect(output.contains(/100 % ┤.*█/) && output.hasSuffix(".\n"))
      let report = try Report(path: "\(folder)/a.json")
      #expect(try report.json == Experiment(line).run().json)
      let end = try #require(try figures(ofCurves: "\(folder)/a.csv", at: 100).max)
      if metric != .removed { #expect(end == report.figures(metric).max) }
      let page = try text("\(folder)/a.html")
      #expect(page.contains(#""matrix":"#) && page.contains(#""tree":"#) == (command != "steady"))
    }
  }

  @Test(
    "the closing sentences are true, and give reasons",
    arguments: [
      ("pause --duration 30s", "declared dead in 2 of 2 runs. All members", "no healthy member"),
      ("pause --duration 500ms", "declared dead in 0 of 2 runs.", "no healthy member"),
      ("disseminate --set gossip.fanout=2,5", "does not change t100 here, because updates travel along", "noise"),
      ("disseminate --set gossip.fanout=1,5 --preset classic", "goes from", "does not change"),
      ("leave --loss 2% --set messaging.clientLimit=9", "no scenario sends messages", "no loss"),
      ("advise --regions 3 --traffic 1000", "Recommended: preset lan", "preset local"),
      ("advise --traffic 1000 --freeze 200ms", "tolerated-pause: 10", "No safe setting"),
      ("advise --traffic 50", "No safe setting stays within --traffic 50", "Recommended: preset lan"),
    ])
  func sentences(command: String, present: String, absent: String) async throws {
    let output = try await bench("\(command) --nodes 12 --runs 2").text
    #expect(output.contains(present) && !output.contains(absent), "\(output)")
  }

  @Test("a comparison with classic SWIM shows the timeouts and the traffic of both, and written files are named")
  func classic() async throws {
    try await withFolder { folder in
      let result = try await bench("detect --nodes 10 --runs 3 --html \(folder)/a.html")
      #expect(result.text.contains(/\n  Shoal +2\.\d+ s +2 s +\d+ B\/s.*\n  classic SWIM +\d\.\d+ s +4 s +\d+ B\/s/))
      #expect(result.text.contains(/Shoal with classic's timeout +4\.\d+ s +4 s/))
      #expect(
        try result.errors.contains("Wrote \(folder)/a.html") && text("\(folder)/a.html").contains("suspicion timeout"))
    }
  }

  @Test("a page for 1,000 members is under 5 MB")
  func large() async throws {
    try await withFolder { folder in
      _ = try await bench("converge --nodes 1000 --runs 1 --no-classic --html \(folder)/a.html")
      let page = try text("\(folder)/a.html")
      #expect(page.utf8.count < 5_000_000 && page.contains(#""groupSize":10"#))
    }
  }

  @Test("a sweep gives one table with the worst runs, a report for each variant, and applies bounds to all")
  func sweep() async throws {
    let result = try await bench(
      "detect --nodes 10 --runs 5 --set detection.toleratedFreeze=1s,4s --json - --expect dead_everywhere.p50<=3",
      statuses: [1])
    let reports = try JSONDecoder().decode([Report].self, from: Data(result.text.utf8))
    #expect(reports.map { $0.command?.contains("toleratedFreeze=1s --") } == [true, false])
    #expect(
      result.errors.contains(/B: detection.toleratedFreeze=4s +4\.\d+ s +\S+ m?s +[45]\.\d+ s +[\d.]+ +significant/))
    #expect(result.errors.matches(of: /Unmet: .*=(\d)s/).map(\.1) == ["4"])
    let seeds = try await bench("detect --nodes 10 --runs 5 --seed 1,101").text
    #expect(seeds.hasSuffix("which is within the noise.\n"))
  }

  @Test("a variant whose cluster does not form leaves the results of the others, and a failed command no empty file")
  func failedVariant() async throws {
    try await withFolder { folder in
      let output = try await bench("detect --nodes 4 --runs 1 --latency 1ms,2s", statuses: [1]).text
      #expect(output.contains("latency 2s has no result. Seed 1: After 600 s, only 1 of 4 members had joined."))
      #expect(output.hasSuffix(" s (latency 1ms).\n"))
      _ = try await bench("detect --nodes 4 --runs 1 --latency 2s --html \(folder)/a.html", statuses: [1])
      #expect(try FileManager.default.contentsOfDirectory(atPath: folder) == [])
      let slow = try await bench("metadata --nodes 4 --runs 1 --bandwidth 8kbit,9kbit").text
      #expect(slow.hasSuffix("No variant has a median of t100 within the scenario's time limit.\n"))
    }
  }

  @Test("report warns when the better median has the worse worst run, also for reports of earlier releases")
  func report() async throws {
    try await withFolder { folder in
      for (name, median, worst) in [("a", 0.6, 1.7), ("b", 0.8, 1.0)] {
        let json = """
          {"scenario": "disseminate", "transport": "simulated", "nodes": 100, "seed": 1, "runs": 60, "preset": "lan",
           "machine": "", "version": "0.3.0", "metrics": {"t100": {"unit": "s", "n": 60, "p50": \(median), "max": \(worst)}}}
          """
        try json.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8)
      }
      let output = try await bench("report \(folder)/a \(folder)/b").text
      #expect(output.contains(/t100 +600.0 ms +800.0 ms +1.33 +1.700 s +1.000 s +unknown/))
      #expect(output.contains("A has the best median, but its worst run has 1.700 s, against 1.000 s (B)."))
    }
  }

  @Test("the lines that advise prints are a file for an agent, under which a member survives the freeze")
  func advice() async throws {
    try await withFolder { folder in
      let output = try await bench("advise --nodes 12 --runs 3 --latency 40ms --loss 0.02 --freeze 5s").text
      #expect(output.contains(/tolerated freeze 2 s .* s +[1-9]\d* +\d+ B\/s/))
      #expect(output.contains("configuration.detection.toleratedFreeze = .seconds(5)"))
      let thrifty = try await bench("advise --nodes 12 --runs 3 --traffic 100").text
      #expect(thrifty.contains("Recommended: preset wan"))
      let lines = try #require(output.firstMatch(of: /In agent.yaml:\n((?:  .*\n)+)/)).1.replacing("  ", with: "")
      let file = "\(folder)/agent.yaml"
      try String(lines + "insecure: true\n").write(toFile: file, atomically: true, encoding: .utf8)
      let check = try await FinishedProgram.run([BuiltPrograms.shoal, "config", "check", file])
      #expect(check.status == 0, "\(check.errors)")
      let pause = "pause --nodes 12 --runs 3 --kind freeze --duration 5 --expect survived.mean==1"
      _ = try await bench("\(pause) --config \(file)")
      _ = try await bench(pause, statuses: [1])
    }
  }

  @Test("advise gives the time without a coordinator, under the quorum and the lease of an agent's file")
  func adviceWithQuorum() async throws {
    try await withFolder { folder in
      try "expected-size: 3\nlease: 9\n".write(toFile: "\(folder)/a.yaml", atomically: true, encoding: .utf8)
      var outages: [Double] = []
      for option in ["--quorum 3", "--config \(folder)/a.yaml"] {
        let json = try await bench("advise --nodes 7 --runs 3 --json - \(option)").text
        let reports = try JSONDecoder().decode([Report].self, from: Data(json.utf8))
        outages.append(reports.compactMap { $0.figures(.noCoordinator).p50 }.min() ?? 0)
      }
      #expect((1...3.5).contains(outages[0]) && outages[1] > 7, "\(outages)")
    }
  }

  @Test("the help begins with the basic commands, and slips are named")
  func slips() async throws {
    #expect(try await bench("--help").text.contains("BASIC SUBCOMMANDS:\n  detect "))
    #expect(try await bench("--version").text.contains(/^\d+\.\d+\.\d+/))
    #expect(try await bench("detcet", statuses: [64]).errors.contains("did you mean detect?"))
    #expect(try await !bench("report \(#filePath) \(#filePath)", statuses: [1]).errors.contains("DecodingError"))
    _ = try await bench("detect --nodes 5 --runs 1 --expect dead_everywhere.p50<=1min")
    _ = try await bench("detect --nodes 5 --runs 1 --expect dead_everywhere.p50<=900ms", statuses: [1])
  }

  @Test("a median stands beside its uncertainty, which has one digit")
  func uncertainty() async throws {
    #expect(try await bench("detect --nodes 10").text.contains(/dead_everywhere +10 +2\.\d{3} s +\d00 ms +\d\.\d{3} s/))
  }

  @Test("an interrupted comparison prints the variants that are finished")
  func interrupted() async throws {
    // The second variant takes minutes. Its estimate ends with "more.", and its lines of progress name it.
    let script = """
      "$0" converge --nodes 5,1000 --runs 200 2>"$1/errors" &
      until grep -qsE 'more[.]$|variant 2 of 2' "$1/errors"; do sleep 0.1; done
      kill -TERM $!; wait $!
      """
    try await withFolder { folder in
      let result = try await FinishedProgram.run([
        "/bin/sh", "-c", script, BuiltPrograms.path(of: "shoal-bench"), folder,
      ])
      #expect(
        result.status == 143 && result.text.contains(/A: nodes 5 [\s\S]*Interrupted after 1 of 2 variants/),
        "\(result.text)")
    }
  }

  @Test(
    "a UDP block amid loss is no cut, and a cut does not begin with an earlier pause or cut of another member",
    arguments: [(1, 100_107), (2, 100_941), (2, 100_903), (2, 2_701_031_654)])
  func diagnosis(faults: Int, seed: Int) async throws {
    _ = try await bench(
      "diagnose --basic --faults \(faults) --runs 1 --seed \(seed) --expect right.mean==1 --expect silent_differences.max==0"
    )
  }

  @Test(
    "each metric has a meaning, in the terminal and on the page",
    arguments: [
      "converge", "disseminate --zones 2", "metadata", "detect --regions 2", "leave", "coordinator", "steady", "split",
      "churn", "pause", "isolate", "tiers", "outage", "anomaly", "rapid",
    ])
  func meanings(command: String) async throws {
    try await withFolder { folder in
      let files = "--json \(folder)/a.json --html \(folder)/a.html --no-classic"
      let output = try await bench("\(command) --members 24 --runs 1 \(files)").text
      let page = try text("\(folder)/a.html")
      for name in try Report(path: "\(folder)/a.json").metrics.keys {
        let meaning = MetricTitle.of(name)
        #expect(meaning != name && output.contains(meaning) && page.contains("<td>\(meaning)</td>"), "\(name)")
      }
    }
  }

  @Test(
    "the median has one value in the table, the phases and the sentence, and the tree is that of the slowest update")
  func oneValue() async throws {
    try await withFolder { folder in
      let options = "--nodes 40 --latency 40ms --loss 5% --rate 30 --runs 4 --no-classic"
      let output = try await bench("disseminate \(options) --html \(folder)/a.html").text
      let times = try #require(output.firstMatch(of: /until the last member +([\d.]+ m?s) +([\d.]+ m?s)/))
      #expect(output.firstMatch(of: /t100 +\d+ +([\d.]+ m?s)/)?.1 == times.1)
      #expect(output.contains("have the update \(times.1) after") && output.contains("takes \(times.2)"))
      let last = try text("\(folder)/a.html").firstMatch(of: /<tr><td>node-\d+<.td><td>([^<]+)</)?.1
      #expect(last == times.2)
    }
  }

  @Test("random incidents are diagnosed, and no replay differs silently", arguments: [(1, 0.9), (2, 0.8)])
  func diagnosis(faults: Int, share: Double) async throws {
    let bounds = "--expect right.mean>=\(share) --expect healthy_blamed.max==0 --expect silent_differences.max==0"
    _ = try await bench("diagnose --faults \(faults) --nodes 7 --runs 80 \(bounds)")
  }

  @Test("--config takes every option of an agent in a file of another editor, and names a mistyped one")
  func agentFile() async throws {
    try await withFolder { folder in
      let page = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../docs/reference/CONFIGURATION.md")
        .standardized
        .path
      let used = [
        "preset": "wan", "tolerated-freeze": "3", "voter": "[a, b, c]", "lease": "1", "suspicion": "lifeguard",
      ]
      let unset = [
        "config", "expected-size", "tolerated-pause", "policy", "voter-timeout", "leave-for-good", "accept-any-spare",
      ]
      let names = try text(page).matches(of: /\n\| `--([a-z-]+)/).map { String($0.1) }.filter { !unset.contains($0) }
      try #require(names.count > 25)
      let file = "\(folder)/<b>&.yaml"
      let lines = names.map { "\($0): \(used[$0] ?? "1")\r\n" }
      try ("\u{FEFF}" + lines.joined()).write(toFile: file, atomically: true, encoding: .utf8)
      _ = try await bench(
        "coordinator --nodes 5 --runs 1 --config \(file) --json \(folder)/a.json --html \(folder)/a.html")
      let report = try Report(path: "\(folder)/a.json")
      let twin =
        "--preset wan --set detection.toleratedFreeze=3s --quorum 3 --lease 1 --set membership.foundsAloneAfter=1s"
        + " --set membership.foundingPatience=1s"
      #expect(
        try report.preset == "wan"
          && report.metrics == Experiment("coordinator --nodes 5 --runs 1 \(twin)").run().metrics)
      #expect(try !text("\(folder)/a.html").contains("<b>&.yaml"))
      #expect(try text("\(folder)/a.html").contains(/yaml without .*transport/))

      try "tolerated-freze: 3".write(toFile: file, atomically: true, encoding: .utf8)
      #expect(
        try await bench("detect --config \(file)", statuses: [64]).errors.contains("did you mean tolerated-freeze?"))
    }
  }
}
