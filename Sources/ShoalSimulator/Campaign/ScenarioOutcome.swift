/// The result of one run of a scenario.
public struct ScenarioOutcome: Sendable, Hashable {
  /// The random seed of the scenario.
  public let seed: UInt64
  /// A hash over everything that has happened: equal for equal runs.
  public let traceHash: UInt64
  /// Number of events, such as packets and wake-ups, that the simulated world has handled.
  public let eventsHandled: UInt64
  /// How long the scenario took, in virtual time.
  public let virtualTime: Duration
  /// Counts of the faults, and of the members' reactions.
  public let faults: FaultCounts
  /// Time from the end of all faults until the members' views converged; nil when they never did.
  public let healedAfter: Duration?
  /// The invariants that were broken.
  public internal(set) var violations: [Violation]
  /// The last events of the members that the first violation is about; empty when there is none.
  public let lastEvents: [String]
}

extension Scenario {
  /// Runs the scenario twice and compares: the same random seed must give the same bytes. The second run has no
  /// checkers, so the comparison also shows that checkers change nothing.
  public func run() -> ScenarioOutcome {
    var outcome = check()
    if let violation = DeterminismChecker.check(outcome, playOnce()) { outcome.violations.append(violation) }
    return outcome
  }

  /// Plays the scenario once, with all checks except for the comparison with a second run.
  package func check() -> ScenarioOutcome {
    var run = ScenarioRun(self, checks: .all)
    return run.play()
  }

  /// Plays the scenario once without checks, to compare the outcome with that of another run or build.
  package func playOnce() -> ScenarioOutcome {
    var run = ScenarioRun(self, checks: .off)
    return run.play()
  }

  /// Runs and checks the scenario as `run` does, and also returns a timeline (`story`) of what happened, as readable
  /// lines.
  public func tell() -> (outcome: ScenarioOutcome, story: [String]) { tell { _ in } }

  /// Tells the scenario, and lets `prepare` see its world before the first node starts.
  package func tell(preparing prepare: (World) -> Void) -> (outcome: ScenarioOutcome, story: [String]) {
    var run = ScenarioRun(self, checks: .all)
    prepare(run.world)
    let timeline = ScenarioTimeline()
    run.world.onEvent = { world, node, event in timeline.hear(event, by: node, at: world.now) }
    var outcome = run.play()
    if let violation = DeterminismChecker.check(outcome, playOnce()) { outcome.violations.append(violation) }
    return (outcome, timeline.lines(of: self, outcome: outcome))
  }
}
