import Logging
import ShoalCore
import ShoalSecurity
import Synchronization

/// The cluster's encryption keys, as one member has them. Any task can read them. They change only on the event loop.
final class NodeKeyring: Sendable {
  /// Nil when this process has no identity.
  let trust: NodeTrust?
  private let keyring: Mutex<Keyring>
  /// The keys that the next start would use, the encrypting one first.
  private let kept: Mutex<[ClusterKey.ID]>
  private let logLimiter = Mutex(LogRateLimiter())
  private let store: (@Sendable ([ClusterKey]) throws -> Void)?
  private let reporter: Reporter

  init(
    _ keyring: Keyring, store: (@Sendable ([ClusterKey]) throws -> Void)?, trust: NodeTrust?,
    reporter: Reporter
  ) {
    self.trust = trust
    self.keyring = Mutex(keyring)
    kept = Mutex(keyring.configured.map(\.id))
    (self.store, self.reporter) = (store, reporter)
  }

  var current: Keyring { keyring.withLock { $0 } }

  /// Takes over the keys as another process has them, if they are newer than the present ones. Returns whether they are.
  func adopt(_ later: Keyring) -> Bool {
    let former = current
    guard later.version > former.version else { return false }
    keyring.withLock { $0 = later }
    guard later.configured.map(\.id) != former.configured.map(\.id) else { return true }
    reporter.logger.notice(
      "the cluster's keyring changed",
      metadata: ["seals": "\(later.sealing.id)", "accepted": "\(later.configured.map(\.id))"])
    reporter.runtime.task { self.keep() }
    return true
  }

  /// Makes the application store the current keys for the next start. Do not call it on the event loop, because it may
  /// wait for a disk.
  ///
  /// - Returns: the stored keys; nil when storing failed.
  @discardableResult
  func keep() -> Keyring? {
    do { return try storeIfChanged() } catch {
      // Other members ask for the keys repeatedly, so the log is limited.
      if logLimiter.withLock({ $0.admit("keys", at: reporter.runtime.monotonic) }) != nil {
        reporter.logger.error(
          "could not save the new keyring; this node may be rejected after a restart",
          metadata: ["reason": "\(error)"])
      }
      return nil
    }
  }

  private func storeIfChanged() throws -> Keyring {
    // The lock is held while the application stores the keys, so that earlier keys never overwrite later ones.
    try kept.withLock { kept in
      let keyring = current
      let ids = keyring.configured.map(\.id)
      if ids != kept {
        try store?(keyring.configured)
        kept = ids
      }
      return keyring
    }
  }
}
