import ShoalCore
import ShoalStore

extension StoreOperation {
  /// The kind under which this operation is counted; nil for a wait for changes.
  var meteredCall: MeteredCall? {
    switch self {
    case .get, .getNearest, .getByMajority, .compare: .storeRead
    case .set, .update, .merge, .raise: .storeWrite
    case .list(_, let waits): waits ? nil : .storeList
    }
  }
}

extension CallMeters {
  /// Counts a store call. A failed compare-and-set is a result, not an error.
  func note(_ call: MeteredCall?, since start: Instant, with outcome: StoreOutcome) {
    guard let call else { return }
    note(call, since: start)
    switch outcome {
    case .unknown: note(.timeout, of: call)
    case .notApplied(.full): note(.full, of: call)
    case .notApplied(.notUnderstood): note(.failed, of: call)
    case .notApplied(.conditionFailed): break
    case .notApplied: note(.unavailable, of: call)
    default: break
    }
  }
}
