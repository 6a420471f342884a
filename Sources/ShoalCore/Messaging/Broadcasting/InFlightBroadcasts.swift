/// The publications that a member is sending or relaying, each under an ID that only this member uses.
///
/// The dictionaries are sorted before use, because their order differs from run to run.
struct InFlightBroadcasts {
  private var broadcasts: [UInt64: InFlightBroadcast] = [:]
  private var nextID: UInt64 = 1
  private var byKey: [Publication.Key: UInt64] = [:]
  /// The IDs by the number of the message with which the application has published.
  private var byMessage: [UInt64: UInt64] = [:]
  /// The IDs by the numbers of the messages that carry them to members.
  private var byBranch: [UInt64: UInt64] = [:]
  /// For each receiver, the publications that wait because the messenger has no room.
  private var blocked: [NodeID: [UInt64]] = [:]
  /// Payload bytes of the publications that this member relays.
  private(set) var relayedBytes = 0

  var count: Int { broadcasts.count }
  var ids: [UInt64] { broadcasts.keys.sorted() }
  var firstBlockedPeer: NodeID? { blocked.keys.min() }

  subscript(id: UInt64) -> InFlightBroadcast? {
    get { broadcasts[id] }
    _modify { yield &broadcasts[id] }
  }

  func id(of key: Publication.Key) -> UInt64? { byKey[key] }
  func own(message: UInt64) -> InFlightBroadcast? { byMessage[message].flatMap { broadcasts[$0] } }

  mutating func noteBranch(_ message: UInt64, of id: UInt64) { byBranch[message] = id }
  @discardableResult
  mutating func takeBranch(_ message: UInt64) -> UInt64? { byBranch.removeValue(forKey: message) }

  mutating func block(_ id: UInt64, at peer: NodeID) { blocked[peer, default: []].append(id) }
  @discardableResult
  mutating func takeBlocked(at peer: NodeID) -> [UInt64] { blocked.removeValue(forKey: peer) ?? [] }

  mutating func begin(_ broadcast: InFlightBroadcast) -> UInt64 {
    let id = nextID
    nextID += 1
    broadcasts[id] = broadcast
    byKey[broadcast.publication.key] = id
    if broadcast.isOwn {
      if broadcast.isOrdered { return id }
      byMessage[broadcast.publication.message] = id
    } else {
      relayedBytes += broadcast.publication.payload.count
    }
    return id
  }

  mutating func end(_ id: UInt64) {
    guard let broadcast = broadcasts.removeValue(forKey: id) else { return }
    byKey[broadcast.publication.key] = nil
    if broadcast.isOwn {
      if broadcast.isOrdered { return }
      byMessage[broadcast.publication.message] = nil
    } else {
      relayedBytes -= broadcast.publication.payload.count
    }
  }

  mutating func removeAll() { self = InFlightBroadcasts() }
}
