import ArgumentParser
import Foundation
import ShoalBench
import ShoalCore
import TestSupport
import Testing

/// Command lines that are accepted or refused.
@Suite struct CommandTests {
  private func parse(_ line: String) throws {
    _ = try ShoalBench.parseAsRoot(line.split(separator: " ").map { $0.filter { $0 != "'" } })
  }

  @Test(
    "a wrong option is refused",
    arguments: [
      "detect --nodes 0", "detect --nodes 1", "detect --nodes 100001", "detect --nodes 100000", "detect --nodes x",
      "detect --runs 0", "converge --over -1", "detect --loss 2", "detect --loss nan", "detect --crash loudly",
      "detect --loss 0.005 --loss-pattern bursts", "detect --preset none", "detect --without juries",
      "detect --expect t50.p50<=1", "split --duration 0", "churn --nodes 7", "disseminate --rate -1",
      "pause --kind nap", "views --nodes 14", "views --runs 0", "lifeguard --runs 0",
      "anomaly --blocked 126", "rapid --case none", "coordinator --quorum 2", "coordinator --quorum 5 --nodes 4",
      "coordinator --lease 2", "coordinator --quorum 5 --lease nan", "metadata --bytes 0", "nonsense",
      "anomaly --transport loopback", "detect --loss 0.1 --transport loopback",
      "converge --nodes 100000 --transport loopback",
      "converge --expect cpu_seconds.max<=1", "message --rounds 0", "micro --operation none",
      "compare memberlist --nodes 1", "isolate --nodes 20", "store --rounds 0", "build nothing", "detect --latency 40",
      "detect --latency -1ms", "detect --latency 11s",
      "detect --latency 0", "detect --jitter 1h", "detect --bandwidth 10", "detect --bandwidth 0Mbit",
      "detect --bandwidth 10MBps",
      "detect --latency 40ms --transport loopback", "detect --bandwidth 1Gbit --transport loopback",
      "detect --set fanout",
      "detect --set gossip.fanout=17", "detect --set gossip.fanout=x", "detect --set detection.toleratedFreeze=4",
      "detect --set detection.toleratedFreeze=99999999999999999999h",
      "detect --set coordination.quorum=voters:5 --nodes 4",
      "detect --config missing.yaml", "detect --html a --csv ./a", "sim --html -", "advise --nodes 2",
      "advise --freeze 2min",
      "advise --runs 0", "detect --regions 0", "detect --regions 3:", "detect --regions 300", "detect --zones 0",
      "detect --region-latency 40ms", "detect --regions 3 --region-latency 1ms:2ms",
      "detect --regions 2 --region-loss 1",
      "detect --regions 2 --transport loopback", "detect --topology missing.txt", "outage --uplink region-0",
      "outage --regions 3 --uplink mars", "tiers --nodes 8", "tiers --duration 0", "tiers --transport loopback",
      "busy --nodes 9", "busy --runs 0", "detect --amid-updates -1", "leave --amid-deploy 101",
    ])
  func refused(line: String) { #expect(throws: (any Error).self) { try parse(line) } }

  @Test(
    "a number that is refused is named",
    arguments: [
      ("sim --nodes -5", "-5"), ("sim --ticks 3", "3"), ("detect --runs -7", "-7"), ("coordinator --quorum 40", "40"),
    ])
  func namedNumbers(line: String, number: String) {
    let error = #expect(throws: (any Error).self) { try parse(line) }
    #expect(error.map { ShoalBench.message(for: $0) }?.contains(" is \(number)") == true)
  }

  @Test("every goal, and every command of the tour and of the results, can be run as it stands")
  func commands() throws {
    let goals = try Goal.all
    #expect(goals.count > 20)
    for goal in goals {
      if let command = goal.command { try parse("\(command) --expect \(goal.bound)") }
      for name in [goal.report, goal.over].compactMap(\.self) {
        #expect(SeriesEntry.results.contains { $0.name == name }, "\(name)")
      }
    }
    for entry in SeriesEntry.tour + SeriesEntry.results { try parse(entry.command) }
    #expect(Set(SeriesEntry.results.map(\.name)).count == SeriesEntry.results.count)
  }

  @Test(
    "README's figures and the pages of results are what the goals and the kept reports give, and all reports come from a quiet machine"
  )
  func published() throws {
    let folder = "\(ProjectFile.root)/bench/results"
    for file in try FileManager.default.contentsOfDirectory(atPath: folder)
    where file != ReportsPage.fileName && !file.hasSuffix(".md.in") {
      #expect(SeriesEntry.results.contains { "\($0.name).json" == file }, "the pages leave out \(file)")
      #expect(try Report(path: "\(folder)/\(file)").flaw == nil)
    }
    let pages = try PublishedPages.all(from: folder)
    #expect(pages.map(\.path).contains("\(ProjectFile.root)/README.md") && pages.count == 3)
    for (path, text) in pages {
      let isCurrent = try String(contentsOfFile: path, encoding: .utf8) == text
      #expect(isCurrent, "write \(path) again: make bench ARGS=\"results --only none\"")
      let prose = text.replacing(/```[^`]*```|`[^`]*`|\]\([^)]*\)/, with: "")
      #expect(prose.matches(of: /\w+_\w+/).map(\.0) == [])
    }
  }

  @Test("README's figures are all of this release")
  func release() throws {
    let isCurrent = try ProjectFile.text("README.md").contains("Measured with Shoal \(ShoalVersion.current).\n")
    #expect(isCurrent, "measure them again: make bench-full")
  }

  @Test("RESULTS.md shows each figure once")
  func complete() throws {
    let template = try ProjectFile.text("bench/results/RESULTS.md.in")
    let figures = template.matches(of: /\{\{(?!commands)[^}]*\}\}/).map(\.0)
    #expect(Dictionary(grouping: figures) { $0 }.filter { $0.value.count > 1 }.map(\.key) == [])
  }

  private static func report(_ scenario: String, _ metric: String, _ value: String, unit: String = "1") -> Data {
    let figures = Figures.names.map { "\"\($0)\": \(value)" }.joined(separator: ", ")
    return Data(
      """
      {"scenario": "\(scenario)", "transport": "loopback", "nodes": 2, "seed": 1, "runs": 1, "preset": "lan",
       "machine": "", "version": "0.1.0", "metrics": {"\(metric)": {"n": 1, \(figures), "unit": "\(unit)"}}}
      """.utf8)
  }

  @Test("a mass join is published although it has kept the machine busy")
  func busyJoin() throws {
    #expect(try Report(Self.report("converge", "guarded_share", "0.5"), name: "report").flaw == nil)
  }

  @Test(
    "a report from a busy or overloaded machine is not fit to publish",
    arguments: [("others_cpu_share", "Other programs took up to 50 %"), ("guarded_share", "late in 50 %")])
  func flawed(metric: String, reason: String) throws {
    #expect(try Report(Self.report("detect", metric, "0.5"), name: "report").flaw?.contains(reason) == true)
  }
}
