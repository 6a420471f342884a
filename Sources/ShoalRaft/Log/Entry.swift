import NIOCore
import Shoal

/// A member name with the random ID of its log. A member that loses its disk is another voter afterwards, so it cannot
/// contradict the votes and acknowledgements that it has forgotten.
struct Voter: Hashable, Sendable {
  var name: String
  var disk: Int
}

/// Identifies a call in the log. The session of a process is its NodeID.
struct CallKey: Hashable, Sendable {
  let session: NodeID
  let sequence: Int
}

/// Raft's cluster configuration. It takes effect when it is appended to the log (§4.1).
struct VoterList: Hashable, Sendable {
  /// The most voters of a group.
  static let limit = 9

  /// A random ID from the first leader, which keeps two groups of one name apart; 0 before the first entry.
  var group = 0
  var voters: [Voter] = []
  /// Voters that have lost their disks. They get their votes back when they have caught up.
  var returning: [String] = []
  /// The call that has asked for this list; nil if the leader has made it by itself.
  var request: CallKey?

  var names: [String] { voters.map(\.name) + returning }

  func hasMajority(_ agrees: (Voter) -> Bool) -> Bool { voters.count(where: agrees) > voters.count / 2 }

  /// The highest value that a majority of the voters has reached.
  func majorityValue(_ value: (Voter) -> Int) -> Int {
    voters.isEmpty ? 0 : voters.map(value).sorted(by: >)[voters.count / 2]
  }

  func removing(_ name: String) -> VoterList {
    VoterList(group: group, voters: voters.filter { $0.name != name }, returning: returning.filter { $0 != name })
  }
}

/// One entry of the replicated log.
struct Entry: Hashable, Sendable {
  enum Content: Hashable, Sendable {
    /// The first entry of a term. With it, the leader commits the entries of earlier terms (§3.6.2). Replicas
    /// compute a checksum of their state at a blank entry.
    case blank
    case command([UInt8])
    case voters(VoterList)
  }

  let term: Int
  let content: Content

  /// An upper bound for the encoded length, in bytes.
  var size: Int {
    switch content {
    case .blank: 16
    case .command(let bytes): 16 + bytes.count
    case .voters(let list): 64 + 80 * list.names.count
    }
  }
}

/// The state after all entries up to an index (§5.1).
struct Snapshot: Sendable {
  var index = 0
  var term = 0
  var list = VoterList()
  var state: [UInt8] = []
}

extension ByteBuffer {
  mutating func put(_ key: CallKey) {
    put(key.session)
    put(key.sequence)
  }

  mutating func key() throws -> CallKey { try CallKey(session: id(), sequence: number()) }

  mutating func put(_ list: VoterList) {
    put(list.group)
    put(list.voters) {
      $0.put($1.name)
      $0.put($1.disk)
    }
    put(list.returning) { $0.put($1) }
    put(list.request == nil ? 0 : 1)
    if let request = list.request { put(request) }
  }

  mutating func voterList() throws -> VoterList {
    try VoterList(
      group: number(), voters: list { try Voter(name: $0.text(), disk: $0.number()) },
      returning: list { try $0.text() }, request: flag() ? key() : nil
    )
  }

  mutating func put(_ entry: Entry) {
    switch entry.content {
    case .blank: put(entry.term, 0)
    case .command(let bytes):
      put(entry.term, 1)
      put(bytes)
    case .voters(let list):
      put(entry.term, 2)
      put(list)
    }
  }

  mutating func entry() throws -> Entry {
    let term = try number()
    switch try number() {
    case 0: return Entry(term: term, content: .blank)
    case 1: return Entry(term: term, content: .command(try block()))
    case 2: return Entry(term: term, content: .voters(try voterList()))
    default: throw MalformedBytes()
    }
  }

  mutating func put(_ snapshot: Snapshot) {
    put(snapshot.index, snapshot.term)
    put(snapshot.list)
    put(snapshot.state)
  }

  mutating func snapshot() throws -> Snapshot {
    try Snapshot(index: number(), term: number(), list: voterList(), state: block())
  }
}
