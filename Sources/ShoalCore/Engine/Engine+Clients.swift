/// Clients: processes that hold the cluster key and talk to members without being members. They appear in no member
/// list, and no member probes them.
///
/// ```
/// client ── client ───▶ member      NodeID unknown here? room for one more?
/// client ◀── admitted ── member     or: ◀── refused
/// client ── channel ──▶ member      from here on the messenger has the connection
/// ```
extension Engine {
  /// Admits a client, or refuses it with a reason.
  mutating func admitClient(_ id: StreamID, peer: NodeID, versions: WireVersionRange, cluster: ClusterUID?) {
    if context.refuseIfForeign(cluster, at: nil, on: id) {
      context.counters.clientsRefused += 1
      return
    }
    // Before its first election, this member cannot tell whether it belongs to the client's cluster.
    let isUndecided = cluster != nil && context.settings.keepsClusterUID && !coordination.votes.knowsTerms
    if let refusal = isUndecided ? .notAdmitted : refusal(ofClient: peer, versions: versions) {
      context.counters.clientsRefused += 1
      context.write(.refused(refusal), on: id)
      context.drop(id)
      return
    }
    context.streams[id] = .client(peer: peer)
    context.write(.admitted(version: versions.common(with: context.members.me.versions) ?? versions.lowest), on: id) {
      // A cluster without state files gets a new UID when all members restart, and its clients must follow it then.
      [isLasting = context.settings.keepsClusterUID && context.settings.remembers, uid = context.cluster.uid] bytes in
      if isLasting { bytes.writeField(uid) }
    }
  }

  private func refusal(ofClient peer: NodeID, versions: WireVersionRange) -> Refusal? {
    guard versions.common(with: context.members.me.versions) != nil else { return .noCommonVersion }
    guard context.phase == .admitted, !joiner.isWaitingForList else { return .notAdmitted }
    // Refuse a client that has the NodeID of a member, even of a dead one, which may come back.
    guard context.members.find(peer) == nil else { return .memberIdentity }
    guard clients.contains(peer) || clients.count + context.streams.enteringClients < context.settings.clientLimit
    else {
      return .tooManyClients
    }
    return nil
  }

  /// Hands the connection of an admitted client to the messenger, once the client has begun its session.
  mutating func clientEntered(_ id: StreamID, peer: NodeID, hello: RawSpan) {
    // A member with this client's NodeID may have joined after the client was admitted. So check once more.
    guard context.phase == .admitted, context.members.find(peer) == nil else {
      context.counters.clientsRefused += 1
      context.drop(id)
      return
    }
    context.streams[id] = nil
    if clients.insert(peer) { context.counters.clientsAccepted += 1 }
    let start = context.outbox.bytes.count
    context.outbox.bytes.write(hello)
    context.outbox.handovers.append(.accepted(id, peer, hello: start..<context.outbox.bytes.count, isClient: true))
  }

  /// Forgets a client whose session the messenger has ended.
  package mutating func clientGone(_ peer: NodeID) { clients.remove(peer) }

  package func isClient(_ peer: NodeID) -> Bool { context.isTalking && clients.contains(peer) }

  package var clientCount: Int { clients.count }

  /// Whether this member has just been admitted, and still fetches the list of members.
  package var isFetchingMembers: Bool { context.isDownloading }

  /// Answers a client's query: with the changes since its copy of the list, or else with one page of the living
  /// members. The answer is the fingerprint of the list alone if the copy is up to date.
  package func memberListPage(for query: MemberListPageRequest) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(context.members.fingerprint)
    if query.cursor == 0 {
      if let position = query.position {
        if position == clients.position || clients.writeChanges(since: position, of: context.members, to: &bytes) {
          return bytes
        }
      } else if query.fingerprint == context.members.fingerprint {
        return bytes
      }
    }
    _ = context.members.writePage(from: query.cursor, of: nil, to: &bytes)
    if query.cursor == 0 { ClientRegistry.write(position: clients.position, left: 0, to: &bytes) }
    return bytes
  }
}
