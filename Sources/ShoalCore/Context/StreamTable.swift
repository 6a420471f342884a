/// The open streams of this member. They are a few thousand at most, so a linear search of their IDs is enough.
struct StreamTable {
  private(set) var entries: [(id: StreamID, role: StreamRole)] = []
  /// The IDs of `entries`, which are searched without touching the roles.
  private var ids: [StreamID] = []
  /// The local and the remote address of each inbound stream, where they are known.
  private var paths: [(id: StreamID, path: StreamEndpoints)] = []
  /// The streams of joins and repairs that have advanced.
  private var transfers: [(id: StreamID, hasAdvanced: Bool, extensions: Int)] = []
  private var nextDialled: UInt64 = 1

  /// The usual number of open streams of a quiet member, for which memory is reserved.
  private static let usualCount = 4

  init() {
    entries.reserveCapacity(Self.usualCount)
    ids.reserveCapacity(Self.usualCount)
  }

  var count: Int { entries.count }

  /// Shortest wait for a member to accept a connection, before it is asked to connect to this member instead.
  static let dialRequestWait = Nanoseconds.milliseconds(500)

  /// Returns an identifier for a new outbound stream: odd, while those of inbound streams are even.
  mutating func drawID() -> StreamID {
    defer { nextDialled &+= 2 }
    return StreamID(nextDialled)
  }

  subscript(id: StreamID) -> StreamRole? {
    get { ids.firstIndex(of: id).map { entries[$0].role } }
    set {
      let position = ids.firstIndex(of: id)
      switch (position, newValue) {
      case (let position?, let role?): entries[position].role = role
      case (let position?, nil):
        entries.remove(at: position)
        ids.remove(at: position)
        if !paths.isEmpty { paths.removeAll { $0.id == id } }
        if !transfers.isEmpty { transfers.removeAll { $0.id == id } }
      case (nil, let role?):
        entries.append((id, role))
        ids.append(id)
      case (nil, nil): break
      }
    }
  }

  mutating func note(_ path: StreamEndpoints, of id: StreamID) { paths.append((id, path)) }

  func path(of id: StreamID) -> StreamEndpoints? { paths.first { $0.id == id }?.path }

  /// Notes that a join or a repair has advanced, as by a further page of a member list.
  mutating func noteProgress(on id: StreamID) {
    if let position = transfers.firstIndex(where: { $0.id == id }) {
      transfers[position].hasAdvanced = true
    } else if self[id] != nil {
      transfers.append((id, true, 0))
    }
  }

  /// How often the transfer of a member list gets more time. After that, its stream is closed.
  private static let extensionLimit = 24

  /// Whether a stream whose time is over gets more time, because it has advanced since the last call.
  mutating func extend(_ id: StreamID) -> Bool {
    guard let position = transfers.firstIndex(where: { $0.id == id }), transfers[position].hasAdvanced,
      transfers[position].extensions < Self.extensionLimit
    else { return false }
    transfers[position] = (id, false, transfers[position].extensions + 1)
    return true
  }

  mutating func removeAll() -> [StreamID] {
    defer {
      entries.removeAll()
      ids.removeAll()
      paths.removeAll()
      transfers.removeAll()
    }
    return ids
  }

  /// How many peers download metadata from this member, and how many of them wait because it has not arrived here yet.
  var servedMetadata: (all: Int, waiting: Int) {
    entries.reduce(into: (all: 0, waiting: 0)) { sum, entry in
      switch entry.role {
      case .servingMetadata: sum.all += 1
      case .awaitingMetadata:
        sum.all += 1
        sum.waiting += 1
      default: break
      }
    }
  }

  /// The peers that have requested metadata of the member `owner` from this member, and wait until it has arrived here.
  func waiting(for owner: NodeID) -> [(id: StreamID, peer: NodeID)] {
    entries.compactMap { entry in
      if case .awaitingMetadata(let peer, owner) = entry.role { (entry.id, peer) } else { nil }
    }
  }

  /// The stream on which this process has asked a member to admit it; nil when there is none.
  var asked: StreamID? { entries.first { if case .asking = $0.role { true } else { false } }?.id }

  /// The stream that is being dialled for messages to a member; nil when there is none.
  func channelDial(to peer: NodeID) -> StreamID? {
    entries.first { if case .dialingChannel(peer) = $0.role { true } else { false } }?.id
  }

  var isAskingSeed: Bool { asked != nil }

  /// Whether this process is connecting or connected to a seed in order to join a cluster.
  var isSearching: Bool {
    entries.contains {
      switch $0.role {
      case .dialing, .standby, .asking, .pulling, .dialingSource: true
      case .dialingRepair, .comparing, .repairing, .probing, .accepted, .applying, .awaitingList, .dialingFeed,
        .feeding,
        .serving, .dialingMetadata, .pullingMetadata, .servingMetadata, .awaitingMetadata, .dialingChannel,
        .client, .dialingTunnel, .tunnel, .answeringRequest, .overtaken:
        false
      }
    }
  }

  /// The number of admitted clients that have not begun their message sessions yet.
  var enteringClients: Int {
    entries.count { if case .client = $0.role { true } else { false } }
  }

  /// The number of comparisons of member lists that other members have started with this one.
  var servedRepairs: Int {
    entries.count { if case .repairing(_, dialled: false, _, _, _) = $0.role { true } else { false } }
  }
}
