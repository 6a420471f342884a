/// Updates sent to one part of a broadcast tree, until the receiver `head` acknowledges them.
struct TreeForward: BitwiseCopyable {
  var head: NodeID
  let range: RingRange
  /// The zones whose members get these updates; nil when `range` is one of the ring of all members.
  let scope: TreeScope?
  /// The number of known members in the range of the ring that gets these updates.
  let members: Int
  /// Identifies the encoded updates that travel along this tree.
  let parcel: BufferID
  private(set) var sends = 0
  private var firstSentAt = Instant.zero
  private var lastSentAt = Instant.zero

  init(head: NodeID, range: RingRange, scope: TreeScope? = nil, members: Int, parcel: BufferID) {
    self.scope = scope
    self.head = head
    self.range = range
    self.members = members
    self.parcel = parcel
  }

  var isLeaf: Bool { members == 1 }
  /// Whether the receiver is the member that gathers updates, and is asked to send them to all members.
  var isHandover: Bool { range.isWhole }

  mutating func noteSend(at now: Instant) {
    if sends == 0 { firstSentAt = now }
    lastSentAt = now
    sends += 1
  }

  /// The number of the latest send of these updates, counted from 0. Added to the sequence number, so that an
  /// acknowledgement says which send it answers.
  var attempt: UInt32 { UInt32(min(max(0, sends - 1), Int(DatagramAttemptNumbering.attempts) - 1)) }

  /// When the given attempt to send these updates was made. Known only for the first and the latest attempt; otherwise
  /// nil.
  func sentAt(attempt: UInt32) -> Instant? {
    guard sends > 0 else { return nil }
    if attempt == 0 { return firstSentAt }
    return attempt == self.attempt ? lastSentAt : nil
  }
}

/// Unacknowledged updates of broadcast trees, and a memory of the updates that were received lately.
struct TreeTable {
  /// The most sends that may wait for an acknowledgement at once. Further sends are not repeated. If they are lost,
  /// comparisons of member lists bring the updates later.
  static let forwardLimit = 2_048
  /// How many received datagrams of broadcast trees are remembered, to recognize repeated ones. The oldest is forgotten
  /// first.
  static let seenLimit = 256
  private static let keptCapacity = 64
  /// How many received updates are remembered, each for `updateTime`, to recognize copies that come from another sender.
  /// Members that are not delayed send such copies within that time.
  static let updateLimit = 32
  static let updateTime = Nanoseconds.seconds(2)

  // Never iterated: the order of a dictionary differs from run to run, but simulated runs must be repeatable.
  private var forwards: [UInt32: TreeForward] = [:]
  private(set) var parcels = BufferPool()
  private var seen: [UInt64] = []
  private var nextSeen = 0
  private var news: [(mark: UInt64, at: Instant)] = []
  private var nextUpdate = 0

  var count: Int { forwards.count }
  var isFull: Bool { forwards.count >= Self.forwardLimit }

  subscript(sequence: UInt32) -> TreeForward? { forwards[sequence] }

  // MARK: Updates that are not acknowledged yet

  /// Stores encoded updates until each of their users has released them. Every `hold` needs a `release`.
  mutating func hold(_ news: RawSpan, bornAt: Instant?) -> BufferID { parcels.add(news, bornAt: bornAt) }
  mutating func release(_ parcel: BufferID) { parcels.release(parcel) }

  mutating func add(_ forward: TreeForward, sequence: UInt32) {
    guard !isFull else { return }
    parcels.retain(forward.parcel)
    forwards[sequence] = forward
  }

  mutating func update(_ forward: TreeForward, sequence: UInt32) {
    if forwards[sequence] != nil { forwards[sequence] = forward }
  }

  /// Stops waiting for an acknowledgement of these updates, because it has arrived or they are given up.
  mutating func remove(_ sequence: UInt32) {
    guard let forward = forwards.removeValue(forKey: sequence) else { return }
    parcels.release(forward.parcel)
    // Free the memory that a burst of updates has taken.
    if forwards.isEmpty, forwards.capacity > Self.keptCapacity { forwards = [:] }
  }

  mutating func removeAll() {
    forwards.removeAll()
    parcels = BufferPool()
  }

  // MARK: Recognizing repeated updates

  /// Remembers a received datagram of a broadcast tree; false when it was received before.
  mutating func note(_ sequence: UInt32, from sender: NodeID) -> Bool {
    let mark = StableHash.combine(StableHash.combine(sender.high, sender.low), UInt64(sequence))
    guard !seen.contains(mark) else { return false }
    if seen.count < Self.seenLimit {
      seen.append(mark)
    } else {
      seen[nextSeen] = mark
      nextSeen = (nextSeen + 1) % Self.seenLimit
    }
    return true
  }

  /// Remembers updates that came down a broadcast tree; false when the same bytes came a moment ago.
  mutating func noteUpdate(_ fields: RawSpan, at now: Instant) -> Bool {
    let mark = StableHash.hash(of: fields)
    guard !news.contains(where: { $0.mark == mark && now.since($0.at) < Self.updateTime }) else { return false }
    if news.count < Self.updateLimit {
      news.append((mark, now))
    } else {
      news[nextUpdate] = (mark, now)
      nextUpdate = (nextUpdate + 1) % Self.updateLimit
    }
    return true
  }
}

/// Identifies encoded updates in a `BufferPool`.
struct BufferID: BitwiseCopyable, Hashable {
  fileprivate let place: Int
}

/// Encoded updates that are being forwarded, each buffer with the number of its users. Buffers are reused, so that
/// forwarding allocates nothing once there are enough of them.
struct BufferPool {
  private var parcels: [(bytes: [UInt8], bornAt: Instant?, users: Int)] = []
  private var free: [Int] = []

  /// How many unused buffers keep their memory; further ones, left by a burst, are freed.
  private static let keptBuffers = 8

  subscript(id: BufferID) -> [UInt8] { parcels[id.place].bytes }

  /// When the updates arose, by this member's clock; nil when that is unknown.
  func bornAt(_ id: BufferID) -> Instant? { parcels[id.place].bornAt }

  var count: Int { parcels.count - free.count }

  mutating func add(_ news: RawSpan, bornAt: Instant?) -> BufferID {
    let place = free.popLast() ?? parcels.count
    if place == parcels.count { parcels.append((bytes: [], bornAt: nil, users: 0)) }
    parcels[place].bytes.write(news)
    parcels[place].bornAt = bornAt
    parcels[place].users = 1
    return BufferID(place: place)
  }

  mutating func retain(_ id: BufferID) { parcels[id.place].users += 1 }

  mutating func release(_ id: BufferID) {
    parcels[id.place].users -= 1
    guard parcels[id.place].users == 0 else { return }
    parcels[id.place].bytes.removeAll(keepingCapacity: id.place < Self.keptBuffers)
    free.append(id.place)
  }
}
