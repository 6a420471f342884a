import ReplicaModeling
import TestSupport
import Testing

/// Every state of a small cluster keeps the promises of docs/guides/STORES.md, and none of the rules can be left out.
struct ReplicaModelTests {
  private static let all = ReplicaModel.Limits(failures: 3)
  private static let reboot = ReplicaModel.Limits(isByMajority: true, failures: 1, leaves: 1)
  private static let majority = ReplicaModel.Limits(isByMajority: true, failures: 3)
  private static let memory = ReplicaModel.Limits(isOnDisk: false, isByMajority: true, failures: 1, leaves: 2)
  private static let scaleDown = ReplicaModel.Limits(isOnDisk: false, isByMajority: true, leaves: 3)
  private static let longAbsence = ReplicaModel.Limits(failures: 3, mayTimeOut: true)

  @Test(
    "no order of crashes, leaves, broken links and one wiped disk loses an acknowledged write",
    .enabled(if: isOptimised),
    arguments: [all, memory, scaleDown] + (LongSearch.isOn ? [majority, reboot, longAbsence] : []))
  func holds(limits: ReplicaModel.Limits) {
    var model = ReplicaModel(limits)
    let (states, fault) = model.search()
    #expect(fault == nil)
    #expect(states > 1_000)
  }

  @Test(
    "without any one of the rules, the search finds a loss", .enabled(if: isOptimised),
    arguments: [
      (ReplicaModel.Flaw.dropsWithoutProof, longAbsence, "no member has"),
      (.leavesAtOnce, scaleDown, "restarts without"),
      (.forgetsEligible, all, "restarts without"), (.hearsTooFew, majority, "the owner lacks"),
    ])
  func needed(flaw: ReplicaModel.Flaw, limits: ReplicaModel.Limits, promise: String) {
    var model = ReplicaModel(limits, flaw: flaw)
    let fault = model.search().fault
    #expect(fault?.contains(promise) == true, "\(fault ?? "nothing")")
  }
}
