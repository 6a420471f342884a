import Logging
import ShoalCore

/// Warns when this member has a job for the coordinator, and the coordinator has none. Agents are the usual cause: they
/// often join first, and so coordinate.
extension Mesh {
  /// How long a new coordinator gets to start its job.
  private static let jobPatience = Duration.seconds(10)

  /// Counts `body` as a job of this member while it runs, and watches the coordinators meanwhile.
  func asJob(_ body: () async throws -> Void) async rethrows {
    publisher.publish([]) { $0.jobCount += 1 }
    let watch = driver.runtime.task { await self.watchCoordinators() }
    defer {
      watch.cancel()
      publisher.publish([]) { $0.jobCount -= 1 }
    }
    try await body()
  }

  private func watchCoordinators() async {
    let events = publisher.subscribe()
    repeat {
      guard let term = coordinator, term.coordinator != id, publisher.read({ $0.checkedTerm }) != term else { continue }
      guard (try? await clock.sleep(for: Self.jobPatience)) != nil else { return }
      guard coordinator == term else { continue }
      // Of several jobs, only the first asks.
      var isFirst = false
      publisher.publish([]) { isFirst = exchange(&$0.checkedTerm, with: term) != term }
      if isFirst { await warnUnlessJobRuns(at: term.coordinator) }
    } while await events.next() != nil
  }

  private func warnUnlessJobRuns(at id: NodeID) async {
    guard let leader = member(id), !leader.record.predatesPools, !leader.hasFailedJob else { return }
    guard await ask(.hasJob, of: leader) == false, coordinator?.coordinator == id else { return }
    driver.logger.warning(
      "this member has a job for the coordinator, but the coordinator has none; make members without the job --not-eligible, or run the job there too",
      metadata: ["coordinator": "\(leader.name)"])
  }
}
