/// List of the cluster's members that a client has got from one of them. A whole list arrives in pages, and then
/// replaces the old one. From then on, only its changes arrive.
///
/// An answer to a `MemberListPageRequest` begins with the fingerprint of the answering member's view (8 bytes). Unless nothing
/// has changed, a `page` frame or an `updates` frame follows.
struct ClientMemberList {
  /// The living members, sorted by NodeID.
  private(set) var members: [Member] = []
  private(set) var fingerprint: UInt64 = 0
  /// Up to which change of the answering member the list goes; nil when that member does not count its changes.
  private(set) var position: UInt64?
  /// Rises with each change of `members`.
  private(set) var revision: UInt64 = 0
  private var incoming: [Member] = []
  /// What came with the first page. The next query then fetches what has changed while further pages arrived.
  private var start: (fingerprint: UInt64, position: UInt64?) = (0, nil)

  /// Most members in a list: the highest `memberLimit` that a cluster may have. A longer list is malformed.
  static let limit = 1_048_576

  enum Taken {
    /// More pages of the list follow. The next request names `cursor`, where the next page begins.
    case more(cursor: UInt32)
    /// - Parameters:
    ///   - gone: the members that the list no longer has.
    ///   - isLeaving: whether the sender is not in its own list. The client keeps it until another member sends a list.
    ///   - isBehind: whether further changes wait.
    case taken(gone: [NodeID], isLeaving: Bool, isBehind: Bool)
  }

  /// The updates and the position in one answer.
  private struct Answer {
    var living: [Member] = []
    var gone: [NodeID] = []
    var position: UInt64?
    var isBehind = false

    init(from reader: inout ByteReader) throws(WireError) {
      while let field = try reader.nextField() {
        if field.tag == FieldTag.position {
          var content = ByteReader(field.bytes)
          position = try content.readVarint()
          isBehind = try content.readVarint() > 0
        } else if field.tag == FieldTag.update, ReceivedUpdate.isKnown(field.bytes) {
          try add(try ReceivedUpdate(from: field.bytes).decoded())
        }
      }
    }

    private mutating func add(_ update: MembershipUpdate) throws(WireError) {
      switch update {
      case .alive(let record): living.append(Member(record))
      case .suspect(let claim, _):
        // A suspicion must follow the record of the suspected member.
        guard let last = living.last, last.id == claim.id else { throw .malformed }
        living[living.count - 1] = Member(last.record, incarnation: claim.incarnation, status: .suspect)
      case .left(let claim, _): gone.append(claim.id)
      case .dead: throw .malformed
      }
    }
  }

  /// Reads a member's answer to a query.
  mutating func take(_ bytes: RawSpan, to query: MemberListPageRequest, from sender: NodeID) throws(WireError) -> Taken
  {
    var reader = ByteReader(bytes)
    let fingerprint = try reader.readUInt64()
    guard !reader.isAtEnd else {
      guard query.cursor == 0, query.position != nil || fingerprint == self.fingerprint else { throw .malformed }
      return .taken(gone: [], isLeaving: false, isBehind: false)
    }
    let header = try FrameHeader(from: &reader)
    let answer = try Answer(from: &reader)
    if header == .updates {
      guard let before = query.position, let next = answer.position, next > before,
        members.count + answer.living.count <= Self.limit
      else { throw .malformed }
      (self.fingerprint, position) = (fingerprint, next)
      return apply(answer, from: sender)
    }
    if query.cursor == 0 { (incoming, start) = ([], (fingerprint, answer.position)) }
    guard case .page(let next) = header, answer.gone.isEmpty, incoming.count + answer.living.count <= Self.limit else {
      throw .malformed
    }
    incoming += answer.living
    return next == 0 ? adopt(from: sender) : .more(cursor: next)
  }

  /// Merges changes into the list, in one pass.
  private mutating func apply(_ changes: Answer, from sender: NodeID) -> Taken {
    let living = Dictionary(changes.living.map { ($0.id, $0) }) { $1 }
    var (merged, gone, from) = ([Member](), [NodeID](), 0)
    merged.reserveCapacity(members.count + living.count)
    for id in Set(changes.gone).subtracting([sender]).union(living.keys).sorted() {
      let (place, isKnown) = (place(of: id), member(id) != nil)
      merged += members[from..<place]
      from = isKnown ? place + 1 : place
      if let member = living[id] { merged.append(member) } else if isKnown { gone.append(id) }
    }
    merged += members[from...]
    members = merged
    revision += 1
    return .taken(gone: gone, isLeaving: changes.gone.contains(sender), isBehind: changes.isBehind)
  }

  /// Replaces the known members by the received list.
  private mutating func adopt(from sender: NodeID) -> Taken {
    let before = members
    let isLeaving = !incoming.contains { $0.id == sender }
    if isLeaving, let known = member(sender) { incoming.append(known) }
    members = []
    for member in incoming.sorted(by: { $0.id < $1.id }) where members.last?.id != member.id { members.append(member) }
    (incoming, fingerprint, position) = ([], start.fingerprint, start.position)
    revision += 1
    return .taken(gone: before.map(\.id).filter { member($0) == nil }, isLeaving: isLeaving, isBehind: false)
  }

  mutating func removeAll() -> [NodeID] {
    defer { (members, incoming, fingerprint, position, revision) = ([], [], 0, nil, revision + 1) }
    return members.map(\.id)
  }

  func member(_ id: NodeID) -> Member? {
    let place = place(of: id)
    return place < members.count && members[place].id == id ? members[place] : nil
  }

  /// The first place in `members` with this NodeID or a higher one.
  private func place(of id: NodeID) -> Int {
    var (low, high) = (0, members.count)
    while low < high {
      let middle = (low + high) / 2
      if members[middle].id < id { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
