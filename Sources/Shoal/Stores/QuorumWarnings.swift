package import Logging
import ShoalCore
import Synchronization

/// The kinds of work for which a member has warned that it has no quorum.
package final class QuorumWarnings: Sendable {
  /// Work that is exclusive only with a quorum.
  package enum Work: Sendable {
    case locks, jobs, topics
  }

  fileprivate let given = Mutex<Set<Work>>([])
}

extension ByteStore {
  /// The logger of the member or client.
  package var logger: Logger { driver.reporter.logger }

  /// Whether the member has stores but no quorum. False for a client.
  package var lacksQuorum: Bool {
    (driver as? StoreDriver).map { $0.hasStores && $0.member.read { $0.quorum == .none && !$0.hasQuorum } } ?? false
  }

  /// Logs a warning if the member has stores but no quorum, once for each member and kind of work.
  package func warnWithoutQuorum(of work: QuorumWarnings.Work) {
    guard lacksQuorum, let stores = driver as? StoreDriver,
      stores.quorumWarnings.given.withLock({ $0.insert(work).inserted })
    else { return }
    let logger = driver.reporter.logger
    switch work {
    case .locks:
      logger.warning(
        "a lock is used without a quorum, so both sides of a network partition can hold it; set --expected-size or --voter on the servers, or coordination.quorum in Swift"
      )
    case .topics:
      logger.warning(
        "a durable topic is used without a quorum, so a network partition can lose its publications; set --expected-size or --voter on the servers, or coordination.quorum in Swift"
      )
    case .jobs:
      logger.warning(
        "jobs are used without a quorum, so both sides of a network partition can run the same job; set --expected-size or --voter on the servers, or coordination.quorum in Swift"
      )
    }
  }
}
