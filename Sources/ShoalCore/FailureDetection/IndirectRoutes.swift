/// Members that lately answered through a helper or over TCP, but not to direct pings. These members are running, but
/// the network between them and this member is broken.
struct IndirectRoutes {
  struct Entry {
    let id: NodeID
    /// The helper through which the member answered; nil when it answered over TCP.
    var helper: NodeID?
    /// When the member was first reached only in this indirect way, in wall clock milliseconds.
    let since: UInt64
    /// When it last answered in this way, in wall clock milliseconds.
    var latest: UInt64
    /// The number of answers in a row that came indirectly.
    var count = 1
  }

  /// The most members in the list. When it is full, the oldest entry is dropped. A missing entry only delays
  /// the choice of a helper, and a coordinator's step aside.
  static let limit = 32

  private(set) var entries: [Entry] = []
  /// The number of indirect answers since the last direct answer of any member.
  private(set) var streak = 0

  mutating func note(_ id: NodeID, via helper: NodeID?, wallMilliseconds: UInt64) {
    streak += 1
    if let position = entries.firstIndex(where: { $0.id == id }) {
      entries[position].helper = helper
      entries[position].count += 1
      entries[position].latest = wallMilliseconds
      return
    }
    if entries.count >= Self.limit { entries.removeFirst() }
    entries.append(Entry(id: id, helper: helper, since: wallMilliseconds, latest: wallMilliseconds))
  }

  /// Notes that a member has answered directly.
  mutating func remove(_ id: NodeID) {
    streak = 0
    guard !entries.isEmpty else { return }
    entries.removeAll { $0.id == id }
  }

  /// Notes that UDP works with a member, although its tunnel or a helper has answered first.
  mutating func noteLateAnswer(of id: NodeID) {
    streak = 0
    if let position = entries.firstIndex(where: { $0.id == id }) { entries[position].count = 0 }
  }

  subscript(id: NodeID) -> Entry? { entries.first { $0.id == id } }
}
