import ShoalCore
import ShoalSecurity

#if canImport(FoundationEssentials)
public import FoundationEssentials
#else
public import Foundation
#endif

/// A name whose certificates all members refuse.
public struct MeshBan: Sendable, Hashable {
  /// The banned member or client.
  public let name: String
  /// When the ban began.
  public var since: Date { Date(timeIntervalSince1970: Double(sinceSeconds)) }
  package let sinceSeconds: UInt64
  /// Whether certificates that were issued after `since` are accepted.
  public let allowsNewCertificates: Bool
  /// Whether a CA has signed the ban, so that no member can lift it.
  public let isSigned: Bool
}

/// Bans members and clients by the names in their certificates. The cluster must require identities.
///
/// Each call returns the living members that have not acknowledged the change. They get it from their next peer, as do
/// members that are down. It is safe to repeat a call.
extension Mesh {
  /// The bans that this member knows, sorted by name.
  public var bans: [MeshBan] {
    (driver.keys.trust?.current.policy.entries ?? []).filter { $0.scope != .nothing }.map { entry in
      MeshBan(
        name: entry.name, sinceSeconds: entry.since,
        allowsNewCertificates: entry.scope == .earlierCertificates, isSigned: entry.isSigned)
    }
  }

  /// Bans a name. All members close its connections, and refuse its certificates until `unban`. A member of that name
  /// is evicted. The name need not be known, since clients are in no member list.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` unless identities are required, for this member's own name,
  ///   and when there are 256 bans; `.invalidConfiguration` for an invalid name; `.stopped`.
  @discardableResult
  public func ban(_ name: String) async throws(MeshError) -> [Member] {
    do { try MeshAuthority.require(name, as: "name") } catch { throw MeshError(.invalidConfiguration, error.message) }
    let known = try requiredTrust().policy.entry(name, isSigned: false)
    if let known, known.scope == .everything { return try await enforce(known) }
    // The CA's clock may be ahead of this member's.
    let issued = member(named: name).flatMap { certificate(of: $0.id) }?.validity.lowerBound ?? 0
    let since = max(driver.runtime.now.wallSeconds, issued + 1)
    return try await enforce(
      BanEntry(name: name, scope: .everything, since: since, version: version(after: known?.version)))
  }

  /// Lifts a ban. A member that has stopped for its ban must be started again.
  ///
  /// - Parameter onlyNewCertificates: keeps refusing the certificates that were issued before the ban, such as a stolen
  ///   one. Default false.
  /// - Throws: `MeshError` with code `.operationRefused` when the name was never banned, or a CA has signed its ban;
  ///   `.stopped`.
  @discardableResult
  public func unban(_ name: String, onlyNewCertificates: Bool = false) async throws(MeshError) -> [Member] {
    let policy = try ownTrust().policy
    let signed = policy.entry(name, isSigned: true)
    guard signed?.scope != .everything else {
      throw MeshError(.operationRefused, "a CA has signed the ban of \(name); lift it with \"shoal ca unban\"")
    }
    guard let known = policy.entry(name, isSigned: false) else {
      throw MeshError(
        .operationRefused,
        signed == nil
          ? "\(name) is not banned" : "the ban list entry of \(name) is signed by a CA; use \"shoal ca unban\"")
    }
    let scope: BanEntry.Scope = onlyNewCertificates ? .earlierCertificates : .nothing
    return try await enforce(
      BanEntry(name: name, scope: scope, since: known.since, version: version(after: known.version)))
  }

  /// Applies a ban, or the end of one, that a CA has signed with `MeshAuthority.signBan` or `signUnban`.
  ///
  /// - Throws: `MeshError` with code `.invalidConfiguration` unless a trusted CA has signed the text for this cluster;
  ///   `.operationRefused` as `ban` does, and when the CA has signed a later decision about the name.
  @discardableResult
  public func apply(signedBan text: String) async throws(MeshError) -> [Member] {
    let trust = try requiredTrust()
    let entry: BanEntry
    do { entry = try BanEntry(text: text) } catch {
      throw MeshError(.invalidConfiguration, "the signed ban cannot be used: \(error)")
    }
    guard entry.isSigned(byOneOf: trust.authorities, clusterID: trust.clusterID) else {
      throw MeshError(
        .invalidConfiguration,
        "the ban of \(entry.name) is not signed for the cluster \"\(trust.clusterID)\" by a CA that \(myself.name) trusts"
      )
    }
    return try await enforce(entry)
  }

  /// Why this member has stopped as banned; nil when it has not.
  package var banNotice: String? { driver.keys.trust?.troubles.ban }

  // MARK: Spreading a decision

  private func requiredTrust() throws(MeshError) -> NodeTrustConfiguration {
    let trust = try ownTrust()
    guard trust.policy.isRequired else {
      throw MeshError(
        .operationRefused,
        "identities are optional in this cluster, so a banned process could return without one; run \"shoal identities require\" first"
      )
    }
    return trust
  }

  /// Returns the version of a decision that replaces an earlier one.
  func version(after earlier: UInt64?) -> UInt64 { max((earlier ?? 0) + 1, driver.runtime.now.wallMilliseconds) }

  /// Applies a decision here, evicts the members that it bans, and sends it to all others.
  private func enforce(_ entry: BanEntry) async throws(MeshError) -> [Member] {
    guard entry.name != myself.name || entry.scope == .nothing || certificate.map(entry.refuses) == false else {
      throw MeshError(.operationRefused, "\(entry.name) cannot ban itself; ask another member")
    }
    await driver.adopt(TrustPolicy(isRequired: false, entries: [entry]))
    let adopted = try ownTrust().policy.entry(entry.name, isSigned: entry.isSigned)
    guard adopted == entry else {
      throw MeshError(
        .operationRefused,
        adopted == nil
          ? "the list of bans is full; lift bans whose certificates have expired"
          : "there is a newer ban or unban of \(entry.name); \"shoal bans\" lists the bans")
    }
    for member in members + departed where member.name == entry.name && member.status != .left {
      if certificate(of: member.id).map(entry.refuses) ?? true { try? await evict(member.id) }
    }
    return await spreadPolicy()
  }

  /// Sends this member's policy to all others, and returns the members that have not stored it.
  func spreadPolicy() async -> [Member] {
    let others = await askOthers { [self] member in await confirmsPolicy(member) ? nil : member }
    return (others + (driver.keys.trust?.keep() == nil ? [myself] : [])).sorted { $0.name < $1.name }
  }
}
