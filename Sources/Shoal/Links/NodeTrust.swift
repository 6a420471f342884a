import Logging
import ShoalCore
import ShoalSecurity
import Synchronization

/// The identity, CAs and bans of one member or client. Any task can read them. They change only on the event loop.
final class NodeTrust: Sendable {
  /// What an identity's loader has returned.
  typealias Loaded = (identity: MeshIdentity, authorities: [MeshAuthority.PublicKey])

  /// What has gone wrong lately, for logs and health reports.
  struct Troubles {
    /// Why the identity cannot be read again.
    fileprivate(set) var loading: String?
    /// Why the trust file cannot be written.
    fileprivate(set) var writing: String?
    /// Why a member has last refused this process, and when.
    fileprivate(set) var refusal: (reason: String, at: Instant)?
    /// Why this process has stopped as banned.
    fileprivate(set) var ban: String?
    /// When this client last logged that its certificate ends, in seconds since 1970.
    fileprivate var remindedAt: UInt64 = 0
  }

  private let trust: Mutex<NodeTrustConfiguration>
  /// The policy that this process has last written to its file.
  private let kept = Mutex<TrustPolicy?>(nil)
  private let notes = Mutex(Troubles())
  private let load: IdentityConfiguration.Loader
  private let file: TrustPolicyFile?
  private let holder: Holder
  private let reporter: Reporter

  /// The process for which a certificate must have been issued.
  struct Holder {
    let clusterID: String
    /// The member's name; nil for a client, which takes the name of its certificate.
    let name: String?
  }

  /// Reads the identity and the kept policy, and draws the key of this process.
  ///
  /// - Parameter paths: the files from which the policy is read. It is written to the first one.
  /// - Throws: `MeshError` with code `.invalidConfiguration` when other members would refuse the identity.
  init(_ configuration: IdentityConfiguration, of holder: Holder, paths: [String], reporter: Reporter)
    throws(MeshError)
  {
    let runtime = reporter.runtime
    let files = paths.map { TrustPolicyFile(path: $0, clusterID: holder.clusterID, disk: runtime.disk) }
    (load, file, self.holder, self.reporter) = (configuration.load, files.first, holder, reporter)
    var policy = TrustPolicy(isRequired: configuration.isRequired)
    for file in files {
      guard let stored = try file.read() else { continue }
      // Only an operator's decision outranks the configuration.
      let decided =
        stored.version > TrustPolicy.settled ? stored : stored.requiring(false, version: TrustPolicy.configured)
      policy = policy.merged(with: decided, mayRequire: false) { _ in true }
    }
    var secret: [UInt8] = []
    for _ in 0..<4 { secret.write(runtime.randomNumber()) }
    let loaded = try Self.loaded(by: configuration.load)
    trust = Mutex(try Self.checked(loaded, of: holder, policy: policy, secret: secret, now: runtime.now))
  }

  var current: NodeTrustConfiguration { trust.withLock { $0 } }
  var troubles: Troubles { notes.withLock { $0 } }

  func noteRefusal(_ reason: String) { notes.withLock { $0.refusal = (reason, reporter.runtime.monotonic) } }
  func noteBan(_ reason: String) { notes.withLock { $0.ban = reason } }

  /// Throws what a start with this identity would throw.
  static func check(_ configuration: IdentityConfiguration, of holder: Holder, now: Now)
    throws(MeshError)
  {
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
      notes.withLock { $0.loading = nil }
      return isChanged ? loaded : nil
    } catch {
      // The end of a message may name the present time, so only its start is compared.
      let logged = notes.withLock { exchange(&$0.loading, with: error.message) }
      if logged?.prefix(while: { $0 != "," }) != error.message.prefix(while: { $0 != "," }) {
        reporter.logger.error(
          "could not reload the identity; keeping the previous one", metadata: ["reason": "\(error)"])
      }
      return nil
    }
  }

  /// Logs once an hour that a client's certificate needs renewal. Members have health reports for that.
  func remindOfExpiry() {
    let (certificate, now) = (current.own.certificate, reporter.runtime.now.wallSeconds)
    guard holder.name == nil, now >= certificate.renewalTime else { return }
    guard now >= notes.withLock({ $0.remindedAt }) + 3_600 else { return }
    notes.withLock { $0.remindedAt = now }
    reporter.logger.warning(
      "this client's certificate needs renewal; members refuse it once it has expired",
      metadata: ["expires": "\(UTCTime.text(certificate.validity.upperBound))"])
  }

  func renew(_ loaded: Loaded) {
    let former = current
    trust.withLock { $0 = former.renewed(loaded.identity, authorities: loaded.authorities) }
    for entry in former.policy.entries where entry.scope != .nothing && !current.policy.entries.contains(entry) {
      reporter.logger.warning(
        "a signed ban was dropped, because its CA is no longer trusted", metadata: ["name": "\(entry.name)"])
    }
    reporter.runtime.task { self.keep() }
    reporter.logger.notice(
      "reloaded the identity",
      metadata: [
        "until": "\(UTCTime.text(loaded.identity.certificate.validity.upperBound))",
        "trusts": "\(loaded.authorities.map(\.id))",
      ])
  }

  // MARK: The trust file

  /// Writes the policy to its file, if it has changed. Do not call it on the event loop, because it may wait for a disk.
  ///
  /// - Returns: the policy; nil when it has decisions that could not be written.
  @discardableResult
  func keep() -> TrustPolicy? {
    // The lock is held during the write, so that an earlier policy never overwrites a later one.
    kept.withLock { kept in
      let policy = current.policy
      guard let file, policy != kept else { return policy }
      do throws(DiskFailure) { try file.write(policy) } catch {
        let reason = "\(file.path) \(error.what)"
        if notes.withLock({ exchange(&$0.writing, with: reason) }) == nil {
          reporter.logger.error(
            "cannot save the ban list; make the file writable, or set a state file",
            metadata: ["reason": "\(reason)"])
        }
        return policy.entries.isEmpty && policy.version <= TrustPolicy.settled ? policy : nil
      }
      notes.withLock { $0.writing = nil }
      kept = policy
      return policy
    }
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
  ) throws(MeshError) -> NodeTrustConfiguration {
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
    let trust: NodeTrustConfiguration
    do {
      trust = try NodeTrustConfiguration(
        loaded.identity, authorities: loaded.authorities, policy: policy, processSecret: secret)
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
