import Dispatch
import Synchronization

/// Runs many random scenarios, one for each random seed. Each scenario is a simulated cluster with faults.
public struct Campaign: Sendable {
  /// The random seed of the first scenario. Each further scenario has the next seed.
  public let firstSeed: UInt64
  /// The number of scenarios.
  public let count: Int
  /// How long faults go on in each scenario, in ticks of 100 ms.
  public let ticks: Int
  /// How many scenarios run at once, each on its own thread.
  public let jobs: Int
  /// Whether all scenarios keep store entries on disk. Each scenario then runs only once, without the second run that
  /// checks that the same seed gives the same result.
  public let storesOnDisk: Bool
  /// Whether the scenarios are `PermanentFaultScenario`s instead.
  package var areFaultsLasting = false

  /// Plans a campaign of `count` scenarios.
  public init(
    firstSeed: UInt64, count: Int, ticks: Int = Scenario.defaultTicks, jobs: Int = 1, storesOnDisk: Bool = false
  ) {
    self.firstSeed = firstSeed
    self.count = count
    self.ticks = ticks
    self.jobs = max(1, jobs)
    self.storesOnDisk = storesOnDisk
  }

  private struct Progress {
    var next = 0
    var isOver = false
    var report = CampaignReport()
  }

  /// Runs all scenarios. The report does not depend on the number of jobs, unless `progress` stops early.
  ///
  /// - Parameter progress: called after each scenario, by one thread at a time; return false to stop early.
  public func run(progress: @Sendable (CampaignReport) -> Bool = { _ in true }) -> CampaignReport {
    let state = Mutex(Progress())
    DispatchQueue.concurrentPerform(iterations: min(jobs, max(1, count))) { _ in
      while let offset = take(state) {
        let outcome = play(seed: firstSeed &+ UInt64(offset))
        state.withLock { state in
          state.report.add(outcome)
          if !progress(state.report) { state.isOver = true }
        }
      }
    }
    return state.withLock(\.report)
  }

  private func play(seed: UInt64) -> ScenarioOutcome {
    guard !areFaultsLasting else { return PermanentFaultScenario(seed: seed).check() }
    let scenario = Scenario(seed: seed, ticks: ticks, storesOnDisk: storesOnDisk)
    return storesOnDisk ? scenario.check() : scenario.run()
  }

  private func take(_ state: borrowing Mutex<Progress>) -> Int? {
    state.withLock { state in
      guard !state.isOver, state.next < count else { return nil }
      defer { state.next += 1 }
      return state.next
    }
  }
}
