import ShoalAdmin
import MeshTestSupport
import TestSupport
import Testing

struct CallBudgetsTests {
  @Test("waits that have used up their budgets leave room for all other calls, and give their places back")
  func budgets() throws {
    let budgets = APIConcurrencyLimits(ordinary: 2, connections: 16, logger: LogLines().logger)
    var places = try (0..<8).map { _ in try budgets.admit(.acquireLock) }
    places += try (0..<2).map { _ in try budgets.admit(.awaitChange) }
    let refused = ClientOperation.allCases.filter { operation in
      do { _ = try budgets.admit(operation) } catch { return true }
      return false
    }
    #expect(refused == [.ask, .acquireLock, .takeJob, .fetchBatch, .awaitChange])
    places += try (0..<2).map { _ in try budgets.admit(.setEntry) }
    #expect(throws: AdminFailure.self) { try budgets.admit(.getEntry) }
    for operation: ClientOperation in [.renewLock, .releaseLock, .finishJob, .inspect, .maintain, .administer] {
      #expect(try budgets.admit(operation) == nil)
    }
    places.removeFirst()
    #expect(try budgets.admit(.takeJob) != nil)
    withExtendedLifetime(places) {}
  }
}
