import ShoalCore
import Synchronization

/// A value that is derived from a member's view and its doubts, kept until one of them changes.
final class ViewCache<Value: Sendable>: Sendable {
  private let kept = Mutex<(revision: UInt64, value: Value)?>(nil)

  func value(at driver: EngineDriver, make: () -> Value) -> Value {
    let revision = driver.viewRevision
    if let kept = kept.withLock({ $0 }), kept.revision == revision { return kept.value }
    let value = make()
    kept.withLock { $0 = (revision, value) }
    return value
  }
}

extension EngineDriver {
  /// Grows with each change of the member's view or its doubts.
  var viewRevision: UInt64 {
    read { $0.membersRevision + $0.suspectsRevision + $0.doubtsRevision } + unresponsiveMembers.revision
  }
}
