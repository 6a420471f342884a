import NIOCore
import Shoal

/// All that a replica keeps on disk: its term, its vote, a snapshot and the entries after it.
///
/// Each change is also a record in the component's log. A record of an entry replaces the entries from its index on.
struct RaftLog: Sendable {
  private enum Kind: Int { case ballot = 1, entry, snapshot, commit }

  /// The random ID of this log; 0 until `begin`.
  private(set) var disk = 0
  /// The name of the member that has drawn `disk`.
  private var owner = ""
  /// A recent commit index, so that a restarted replica has its state without a leader.
  private(set) var commit = 0
  private(set) var term = 0
  /// The disk ID of the candidate that has this replica's vote in `term`; 0 for none.
  private(set) var vote = 0
  private(set) var snapshot = Snapshot()
  /// The entry before the first one in memory. Memory also has the entries since the previous snapshot, so that a
  /// follower that is slightly behind needs no snapshot.
  private(set) var base = (index: 0, term: 0)
  /// The index of the latest blank entry; 0 if none is known.
  private(set) var lastBlank = 0
  private var entries: [Entry] = []
  /// The lists of voters in the entries after the snapshot.
  private var lists: [(index: Int, list: VoterList)] = []

  var lastIndex: Int { base.index + entries.count }
  var lastTerm: Int { entries.last?.term ?? base.term }
  var list: VoterList { lists.last?.list ?? snapshot.list }
  /// An index up to which the log contains `list`.
  var listIndex: Int { lists.last?.index ?? snapshot.index }

  subscript(index: Int) -> Entry { entries[index - base.index - 1] }

  func term(at index: Int) -> Int? {
    guard index > base.index, index <= lastIndex else { return index == base.index ? base.term : nil }
    return self[index].term
  }

  func list(at index: Int) -> VoterList { lists.last { $0.index <= index }?.list ?? snapshot.list }

  /// Returns entries from an index on, up to a size in bytes. The first entry may exceed that size.
  func entries(from index: Int, size limit: Int) -> [Entry] {
    var size = 0
    return Array(
      entries[(index - base.index - 1)...].prefix { entry in
        defer { size += entry.size }
        return size == 0 || size + entry.size <= limit
      })
  }

  // MARK: Changes

  mutating func restore(_ records: [[UInt8]]) throws {
    for record in records {
      var fields = ByteBuffer(bytes: record)
      switch Kind(rawValue: try fields.number()) {
      case .ballot: (disk, term, vote, owner) = try (fields.number(), fields.number(), fields.number(), fields.text())
      case .commit: commit = max(commit, min(try fields.number(), lastIndex))
      case .snapshot: take(try fields.snapshot())
      case .entry:
        let index = try fields.number()
        guard index > commit, index <= lastIndex + 1 else { throw MalformedBytes() }
        take(try fields.entry(), at: index)
      case nil: throw MalformedBytes()
      }
    }
  }

  /// Gives a log its ID, if it is empty or was copied from another member.
  mutating func begin(as name: String, in context: inout ComponentContext) {
    guard owner != name else { return }
    owner = name
    disk = Int.random(in: 1..<ByteBuffer.numberLimit, using: &context)
    context.append(ballotRecord)
  }

  mutating func set(term: Int, vote: Int, in context: inout ComponentContext) {
    guard (term, vote) != (self.term, self.vote) else { return }
    (self.term, self.vote) = (term, vote)
    context.append(ballotRecord)
  }

  mutating func set(commit: Int, in context: inout ComponentContext) {
    self.commit = commit
    context.append(ByteBuffer.encode { $0.put(Kind.commit.rawValue, commit) })
  }

  /// Puts an entry at an index after the snapshot, and removes all later entries.
  mutating func put(_ entry: Entry, at index: Int, in context: inout ComponentContext) {
    take(entry, at: index)
    context.append(record(at: index))
  }

  /// Replaces the entries that a newer snapshot covers. Later entries stay if they continue the snapshot.
  mutating func compact(to snapshot: Snapshot, in context: inout ComponentContext) {
    take(snapshot)
    let snapshotRecord = ByteBuffer.encode {
      $0.put(Kind.snapshot.rawValue)
      $0.put(snapshot)
    }
    context.replaceLog(with: [ballotRecord, snapshotRecord] + (snapshot.index + 1..<lastIndex + 1).map(record(at:)))
  }

  private mutating func take(_ entry: Entry, at index: Int) {
    if index <= lastIndex {
      entries.removeLast(lastIndex + 1 - index)
      lists.removeAll { $0.index >= index }
    }
    entries.append(entry)
    if case .blank = entry.content { lastBlank = index }
    if case .voters(let list) = entry.content { lists.append((index, list)) }
  }

  private mutating func take(_ newer: Snapshot) {
    if term(at: newer.index) == newer.term {
      entries.removeFirst(snapshot.index - base.index)
      lists.removeAll { $0.index <= newer.index }
      base = (snapshot.index, snapshot.term)
    } else {
      (entries, lists, base) = ([], [], (newer.index, newer.term))
    }
    (snapshot, commit) = (newer, newer.index)
  }

  private var ballotRecord: [UInt8] {
    ByteBuffer.encode {
      $0.put(Kind.ballot.rawValue, disk, term, vote)
      $0.put(owner)
    }
  }

  private func record(at index: Int) -> [UInt8] {
    ByteBuffer.encode {
      $0.put(Kind.entry.rawValue, index)
      $0.put(self[index])
    }
  }
}
