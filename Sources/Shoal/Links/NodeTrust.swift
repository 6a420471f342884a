import Logging
import ShoalCore
import ShoalSecurity
import Synchronization

/// The identity, CAs and bans of one member or client. Any task can read them. They change only on the event loop.
final class NodeTrust: Sendable {
  /// What an identity's loader has returned.
  typealias Loaded = (identity: MeshIdentity, authorities: [MeshAuthority.PublicKey])

  private struct Notes {
    /// The last error of the loader, which is logged once.
    var loadFailure: String?
    /// Why a member has refused this process as banned.
    var ban: String?
    var complaints = Complaints()
  }

  private let trust: Mutex<Trust>
  /// The policy that the next start would find.
  private let kept: Mutex<TrustPolicy>
  private let notes = Mutex(Notes())
  private let load: IdentityConfiguration.Loader
  private let path: String?
  private let holder: Holder
  private let reporter: Reporter

  /// The process for which a certificate must have been issued.
  struct Holder {
    let clusterID: String
    /// The member's name; nil for a client, which takes the name of its certificate.
    let name: String?
  }

  /// The largest trust file that is read, in bytes. A policy takes less.
  private static let fileLimit = 1 << 16

  /// Reads the identity and the kept policy, and draws the key of this process.
  ///
  /// - Parameter path: the file for the policy; nil keeps it in memory only.
  /// - Throws: `MeshError` with code `.invalidConfiguration` when other members would refuse the identity.
  init(_ configuration: IdentityConfiguration, of holder: Holder, path: String?, reporter: Reporter) throws(MeshError) {
    let runtime = reporter.runtime
    (load, self.path, self.holder, self.reporter) = (configuration.load, path, holder, reporter)
    var policy = TrustPolicy(isRequired: configuration.isRequired)
    if let path, let stored = try Self.read(path, from: runtime.disk) {
      // Only an operator's decision outranks the configuration.
      policy =
        stored.version > TrustPolicy.settled
        ? stored : stored.requiring(configuration.isRequired, version: TrustPolicy.configured)
    }
    var secret: [UInt8] = []
    for _ in 0..<4 { secret.write(runtime.randomNumber()) }
    let loaded = try Self.loaded(by: configuration.load)
    trust = Mutex(try Self.checked(loaded, of: holder, policy: policy, secret: secret, now: runtime.now))
    kept = Mutex(policy)
  }

  var current: Trust { trust.withLock { $0 } }
  /// Why this process has stopped as banned; nil when it has not.
  var ban: String? { notes.withLock(\.ban) }

  func noteBan(_ reason: String) { notes.withLock { $0.ban = reason } }

  /// Throws what a start with this identity would throw.
  static func check(_ configuration: IdentityConfiguration, of holder: Holder, now: Now) throws(MeshError) {
    _ = try checked(try loaded(by: configuration.load), of: holder, now: now)
  }

  // MARK: Changes

  /// Takes over the later decisions of a member's policy. Returns whether there were any.
  func adopt(_ policy: TrustPolicy, mayRequire: @autoclosure () -> Bool) -> Bool {
    let former = current
    guard policy != former.policy else { return false }
    let next = former.adopting(policy, mayRequire: mayRequire(), now: reporter.runtime.now)
    guard next.policy != former.policy else { return false }
    trust.withLock { $0 = next }
    if next.policy.isRequired != former.policy.isRequired {
      reporter.logger.notice(next.policy.isRequired ? "identities are required now" : "identities are optional now")
    }
    for entry in next.policy.entries where entry != former.policy.entry(entry.name, isSigned: entry.isSigned) {
      reporter.logger.notice(
        entry.scope == .everything ? "a name is banned" : "a ban is lifted", metadata: ["name": "\(entry.name)"])
    }
    reporter.runtime.task { self.keep() }
    return true
  }

  /// Reads the identity again. Returns it if it has changed and is valid. Do not call it on the event loop, because it
  /// may wait for a disk.
  func reload() -> Loaded? {
    let former = current
    do throws(MeshError) {
      let loaded = try Self.loaded(by: load)
      let (new, old) = (loaded.identity.certificate, former.own.certificate)
      let isChanged = new != old || loaded.authorities != former.authorities
      if isChanged { _ = try Self.checked(loaded, of: holder, now: reporter.runtime.now) }
      guard new.role == old.role, new.name.utf8.elementsEqual(old.name.utf8) else {
        throw MeshError(.invalidConfiguration, "the certificate has another name or role, which needs a restart")
      }
      notes.withLock { $0.loadFailure = nil }
      return isChanged ? loaded : nil
    } catch {
      // The end of a message may name the present time, so only its start is compared.
      let cause = String(error.message.prefix { $0 != "," })
      if notes.withLock({ exchange(&$0.loadFailure, with: cause) }) != cause {
        reporter.logger.error(
          "a changed identity is not used, and the previous one stays", metadata: ["reason": "\(error)"])
      }
      return nil
    }
  }

  func renew(_ loaded: Loaded) {
    trust.withLock { $0 = $0.renewed(loaded.identity, authorities: loaded.authorities) }
    reporter.logger.notice(
      "the identity was read again",
      metadata: [
        "until": "\(UTCTime.text(loaded.identity.certificate.validity.upperBound))",
        "trusts": "\(loaded.authorities.map(\.id))",
      ])
  }

  // MARK: The trust file

  /// Writes the policy to its file, if it has changed. Do not call it on the event loop, because it may wait for a disk.
  ///
  /// - Returns: the written policy; nil when writing failed.
  @discardableResult
  func keep() -> TrustPolicy? {
    // The lock is held during the write, so that an earlier policy never overwrites a later one.
    kept.withLock { kept in
      let policy = current.policy
      guard let path, policy.entries != kept.entries || policy.version > max(kept.version, TrustPolicy.settled) else {
        return policy
      }
      do throws(DiskFailure) {
        try reporter.runtime.disk.replace(reporter.runtime.disk.target(of: path), with: policy.encoded)
      } catch {
        if notes.withLock({ $0.complaints.admit("trust", at: reporter.runtime.monotonic) }) != nil {
          reporter.logger.error(
            "the cluster's bans were not kept: let this process write the file, or give it a state file",
            metadata: ["reason": "\(path) \(error.what)"])
        }
        return nil
      }
      kept = policy
      return policy
    }
  }

  private static func read(_ path: String, from disk: any Disk) throws(MeshError) -> TrustPolicy? {
    let bytes: [UInt8]?
    do { bytes = try disk.read(path, limit: fileLimit) } catch {
      throw MeshError(.invalidConfiguration, "\(path) \(error.what); let the user of this process read it")
    }
    guard let bytes else { return nil }
    guard let policy = TrustPolicy(encoded: bytes) else {
      throw MeshError(
        .invalidConfiguration,
        "the file \(path) with the cluster's bans is damaged, or of a later release; remove it, and other members will send them"
      )
    }
    return policy
  }

  // MARK: Checking this process's own identity

  private static func loaded(by load: IdentityConfiguration.Loader) throws(MeshError) -> Loaded {
    do { return try load() } catch {
      throw error as? MeshError ?? MeshError(.invalidConfiguration, "the identity cannot be loaded: \(error)")
    }
  }

  /// Checks an identity as other members will. A ban is left to them, since it may have been lifted.
  private static func checked(
    _ loaded: Loaded, of holder: Holder, policy: TrustPolicy = TrustPolicy(isRequired: true),
    secret: [UInt8] = Array(repeating: 1, count: 32), now: Now
  ) throws(MeshError) -> Trust {
    let certificate = loaded.identity.certificate
    guard certificate.clusterID.utf8.elementsEqual(holder.clusterID.utf8) else {
      throw MeshError(
        .invalidConfiguration,
        "the certificate of \(certificate.name) is for the cluster \"\(certificate.clusterID)\", not \"\(holder.clusterID)\"; "
          + "issue it with that --cluster")
    }
    if let name = holder.name, !name.utf8.elementsEqual(certificate.name.utf8) {
      throw MeshError(
        .invalidConfiguration,
        "the certificate is for the name \"\(certificate.name)\", not \"\(name)\"; give each member its own identity")
    }
    let trust: Trust
    do {
      trust = try Trust(loaded.identity, authorities: loaded.authorities, policy: policy, processSecret: secret)
    } catch {
      throw MeshError(.invalidConfiguration, error.message)
    }
    let isMisused = holder.name != nil && certificate.role != .member
    guard let problem = isMisused ? .notMember : trust.ownProblem(now: now) else { return trust }
    throw MeshError(
      .invalidConfiguration, trust.sentence(problem, about: certificate, now: now),
      mayPass: problem == .expired || problem == .notYetValid)
  }
}
