/// The purpose of a stream, as this member sees it. Each line below shows the roles that a stream has one after the
/// other. Roles with a question mark may be left out.
///
/// ```
/// dialled: dialing ─▶ standby? ─▶ asking ─▶ pulling ─▶ feeding? ─▶ gone        a join
///          dialingSource ─▶ pulling ─▶ feeding? ─▶ gone                        the list, from another member
///          dialingFeed ─▶ feeding ─▶ gone                                      others' mass join
///          dialing ─▶ comparing? ─▶ repairing ─▶ gone                          a repair
/// inbound: accepted ─▶ applying | awaitingList ─▶ serving ─▶ feeding? ─▶ gone     a joiner
///          accepted ─▶ feeding ─▶ gone
///          accepted ─▶ repairing ─▶ gone
/// dialled: dialingMetadata ─▶ pullingMetadata ─▶ gone              metadata is pulled
/// inbound: accepted ─▶ awaitingMetadata? ─▶ servingMetadata ─▶ gone
/// dialled: dialingChannel ─▶ handed over                          messages
/// inbound: accepted ─▶ client? ─▶ handed over
/// dialled: probing | dialingTunnel ─▶ tunnel                      datagrams, where UDP is blocked
/// dialled: answeringRequest ─▶ accepted                           a connection that the peer could not make
/// dialled: overtaken ─▶ gone                                      shows whether the peer takes connections after all
/// ```
enum StreamRole {
  /// A connection to a seed is being made, in order to join the cluster.
  case dialing(seed: DialledSeed)
  /// A spare connection to a seed, in case the seed that was asked first refuses to admit this process.
  case standby(seed: DialledSeed, peer: NodeID)
  /// This process has asked a seed to admit it.
  case asking(seed: DialledSeed, peer: NodeID)
  /// This process was admitted, and downloads the pages of the member list.
  case pulling(peer: NodeID)
  /// A connection for the comparison of member lists is being made. The peer is `.unknown` when only a seed address is
  /// known.
  case dialingRepair(peer: NodeID)
  /// Both members exchange their member lists in pages. `pulled`: this member has all pages; `served`: the peer has.
  /// With `groups`, only these parts are sent, because the rest is equal.
  case repairing(peer: NodeID, dialled: Bool, pulled: Bool, served: Bool, groups: DigestGroupBitmap?)
  /// This member has sent a digest of its member list. The peer answers which parts differ.
  case comparing(peer: NodeID)
  /// A TCP connection that probes whether a member is alive.
  case probing(sequence: UInt32)
  /// An inbound stream whose purpose is not known yet, because no frame has arrived on it.
  case accepted(peer: NodeID)
  /// A process that asks this member for admission. `JoinAcceptor` knows how far the request has come.
  case applying(peer: NodeID)
  /// A joiner that waits for the member list, which this member is still downloading itself.
  case awaitingList(joiner: MemberRecord, acceptor: NodeID, followsFeed: Bool)
  /// A connection is being made to a member from which this joiner downloads the member list.
  case dialingSource(peer: NodeID)
  /// A connection is being made to subscribe to a feed.
  case dialingFeed(peer: NodeID)
  /// A link of a feed, which carries records in bulk.
  case feeding(peer: NodeID)
  /// A newly admitted member that downloads the member list from this one.
  case serving(peer: NodeID)
  /// A connection is being made, to download the metadata of the member `owner` from `peer`.
  case dialingMetadata(owner: NodeID, peer: NodeID)
  /// This member has requested the metadata of the member `owner` from `peer`, and downloads it.
  case pullingMetadata(owner: NodeID, peer: NodeID)
  /// An inbound stream whose peer downloads metadata from this member.
  case servingMetadata(peer: NodeID)
  /// An inbound stream whose peer waits for metadata of the member `owner`, which this member is still downloading.
  case awaitingMetadata(peer: NodeID, owner: NodeID)
  /// A connection for application messages is being made.
  case dialingChannel(peer: NodeID)
  /// An admitted client that has not begun its message session yet.
  case client(peer: NodeID)
  /// A TCP connection for datagrams is being made, because UDP may be blocked.
  case dialingTunnel(peer: NodeID)
  /// A TCP connection that carries datagrams, because UDP is blocked.
  case tunnel(peer: NodeID)
  /// A connection that this member makes on request, because the peer could not connect itself.
  case answeringRequest(UInt32, peer: NodeID)
  /// The connection is still being made, but is no longer needed, because the peer has connected to this member first.
  /// Its outcome shows whether a firewall blocks connections to the peer.
  case overtaken(peer: NodeID)
}

extension StreamRole {
  /// The process at the other end, or the one expected there; `.unknown` for dialled seeds and probes.
  var peer: NodeID {
    switch self {
    case .dialing, .probing: .unknown
    case .standby(_, let peer), .asking(_, let peer), .pulling(let peer), .dialingRepair(let peer),
      .repairing(let peer, _, _, _, _), .comparing(let peer), .accepted(let peer), .serving(let peer),
      .dialingMetadata(_, let peer), .pullingMetadata(_, let peer), .servingMetadata(let peer),
      .awaitingMetadata(let peer, _), .dialingChannel(let peer), .client(let peer), .dialingTunnel(let peer),
      .tunnel(let peer), .answeringRequest(_, let peer), .overtaken(let peer), .applying(let peer),
      .dialingSource(let peer), .dialingFeed(let peer), .feeding(let peer):
      peer
    case .awaitingList(let joiner, _, _): joiner.id
    }
  }

  /// Whether the peer may send datagrams over this TCP stream, as it does where UDP is blocked.
  var takesDatagrams: Bool {
    switch self {
    case .accepted, .tunnel: true
    case .dialing, .standby, .asking, .pulling, .dialingRepair, .repairing, .comparing, .probing, .applying,
      .awaitingList, .dialingSource, .dialingFeed, .feeding, .serving, .dialingMetadata, .pullingMetadata,
      .servingMetadata, .awaitingMetadata, .dialingChannel,
      .client, .dialingTunnel, .answeringRequest, .overtaken:
      false
    }
  }

  /// Whether the stream is still being dialled, and the peer could connect to this member instead.
  var isReversible: Bool {
    switch self {
    case .dialingRepair(let peer): peer != .unknown
    case .dialingMetadata, .dialingChannel, .dialingFeed: true
    case .dialing, .standby, .asking, .pulling, .repairing, .comparing, .probing, .accepted, .applying,
      .awaitingList, .dialingSource, .feeding, .serving, .pullingMetadata, .servingMetadata, .awaitingMetadata, .client,
      .dialingTunnel, .tunnel,
      .answeringRequest, .overtaken:
      false
    }
  }
}

/// Both addresses of a connection, as the kernel of this machine reports them.
package struct StreamEndpoints: Sendable, BitwiseCopyable {
  package let remote: Endpoint
  package let local: Endpoint

  package init(remote: Endpoint, local: Endpoint) {
    self.remote = remote
    self.local = local
  }
}

/// A seed, or a member that a seed has named instead of itself, to which this process connects in order to join.
struct DialledSeed {
  /// The address of the seed as the user wrote it.
  let address: String
  let endpoint: Endpoint
  /// Whether the seed's kernel has accepted the connection.
  var isConnected = false
  /// How many dials of this address are under way that began before this one.
  var earlierDials = 0
}
