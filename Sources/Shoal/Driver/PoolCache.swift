import ShoalCore
import Synchronization

/// The pool of each set of tags that a caller has asked for, kept until the view changes or the pool's time runs out.
final class PoolCache: Sendable {
  /// Capacity in pools. A further pool drops all others.
  private static let poolLimit = 256

  private let kept = Mutex<(revision: UInt64, pools: [[String: String]: MemberPool])>((0, [:]))

  func pool(tagged tags: [String: String], at driver: EngineDriver, make: () -> MemberPool) -> MemberPool {
    let revision = driver.viewRevision
    let known = kept.withLock { $0.revision == revision ? $0.pools[tags] : nil }
    if let known, known.validUntil.map({ driver.runtime.monotonic < $0 }) ?? true { return known }
    let pool = make()
    kept.withLock { kept in
      guard revision >= kept.revision else { return }
      if revision > kept.revision || kept.pools.count == Self.poolLimit { kept = (revision, [:]) }
      kept.pools[tags] = pool
    }
    return pool
  }
}
