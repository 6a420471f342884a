import Foundation
import ShoalBench
import Testing

@Suite struct ReportTests {
  @Test("JSON has exactly the keys that programs rely on, in SI units")
  func shape() throws {
    let json = try Experiment("detect --nodes 5 --runs 3 --loss 0.05 --without jury").run().json
    let document = try #require(try JSONSerialization.jsonObject(with: json) as? [String: Any])
    let keys: Set = [
      "scenario", "command", "transport", "nodes", "seed", "runs", "preset", "machine", "version", "valid", "metrics",
      "by_run", "phases", "worst_phases",
    ]
    #expect(Set(document.keys) == keys)
    #expect(document["command"] as? String == "shoal-bench detect --nodes 5 --runs 3 --loss 0.05 --without jury")
    let metrics = try #require(document["metrics"] as? [String: [String: Any]])
    #expect(Set(metrics.keys) == ["first_suspect", "first_dead", "dead_everywhere", "false_deaths"])
    for metric in metrics.values { #expect(Set(metric.keys) == ["unit", "n", "p50", "p99", "max", "mean"]) }
    // The value must be in seconds: it takes more than 0.01 and less than 600 seconds to find a death.
    #expect((0.01...600).contains(try #require(metrics["dead_everywhere"]?["p50"] as? Double)))
    #expect(try Report(json, name: "test").figures(.deadEverywhere).n == 3)
  }

  @Test("the same command gives the same bytes, another seed other ones")
  func determinism() throws {
    let first = try Experiment("disseminate --nodes 20 --runs 4").run().json
    #expect(try Experiment("disseminate --nodes 20 --runs 4").run().json == first)
    #expect(try Experiment("disseminate --nodes 20 --runs 4 --seed 2").run().json != first)
  }

  @Test("percentiles are values that were measured, by nearest rank")
  func nearestRank() {
    let hundred = Figures(of: (1...100).map(Double.init).shuffled(), unit: "s")
    #expect(hundred.p50 == 50 && hundred.p99 == 99 && hundred.max == 100 && hundred.mean == 50.5 && hundred.n == 100)
    let three = Figures(of: [3, 1, 2], unit: "s")
    #expect(three.p50 == 2 && three.p99 == 3 && three.max == 3 && three.mean == 2)
  }

  @Test("what did not happen counts as later than everything that did, and nothing measured gives no figure")
  func missing() {
    let mostly = Figures(of: [1, 2, 3], missing: 1, unit: "s")
    #expect(mostly.n == 3 && mostly.p50 == 2 && mostly.p99 == nil && mostly.max == nil && mostly.mean == nil)
    let none = Figures(of: [], unit: "s")
    for name in Figures.names { #expect(none[name] == nil) }
  }

  private static let metrics: [Metric] = [.firstDead, .falseDeaths]

  @Test(
    "a bound is kept or not, and never kept by what did not happen",
    arguments: [
      ("first_dead.p50<=2", true), ("first_dead.p50 < 2", false), ("first_dead.p50>=2", true),
      ("first_dead.p50==2", true),
      ("first_dead.p50>2", false), ("first_dead.max<=1000", false), ("first_dead.max>=0", false),
    ])
  func judging(text: String, isMet: Bool) throws {
    let expectation = try Expectation(text, among: Self.metrics)
    #expect(expectation.isMet(by: Figures(of: [1, 2, 3], missing: 1, unit: "s")) == isMet)
  }

  @Test(
    "a bound that cannot be read is refused with the metrics that there are",
    arguments: [
      "", "first_dead", "first_dead.p50", "first_dead<=1", "first_dead.p51<=1", "first_dead.p50.p99<=1", "t50.p50<=1",
      "first_dead.p50<=", "first_dead.p50<=x", "first_dead.p50<=nan", "first_dead.p50<=inf", "first_dead.p50=1", "<=1",
    ])
  func malformed(text: String) {
    let error = #expect(throws: (any Error).self) { try Expectation(text, among: Self.metrics) }
    #expect(error.map { "\($0)" }?.contains("Metrics here: first_dead false_deaths") == true)
  }
}
