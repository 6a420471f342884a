import ShoalSimulator
import TestSupport
import Testing

extension Scenario {
  /// Plays scenarios in which the checkers must find nothing, and returns the sum of their faults.
  ///
  /// `make planted-bugs` plays more seeds, by `SHOAL_CHECKER_SEEDS`, and expects a finding.
  @discardableResult
  static func expectSound(
    _ seeds: ClosedRange<UInt64>, _ scenario: (UInt64) -> Scenario?, sourceLocation: SourceLocation = #_sourceLocation
  ) -> FaultCounts {
    (chosenSeeds("SHOAL_CHECKER_SEEDS") ?? seeds).reduce(FaultCounts()) { faults, seed in
      guard let outcome = scenario(seed)?.run() else { return faults }
      for violation in outcome.violations { Issue.record("seed \(seed): \(violation)", sourceLocation: sourceLocation) }
      return faults + outcome.faults
    }
  }
}
