/// The clients (processes that are no members) with a session on this member, and the latest changes of the member list
/// for them. A client that has the list fetches only the changes since.
struct ClientRegistry {
  // Never iterated, since the order differs from run to run.
  private var clients: Set<NodeID> = []
  /// The members that the latest changes are about, oldest first. Empty without clients.
  private var changed = Fifo<NodeID>()
  /// The number of changes since this member's start.
  private(set) var position: UInt64 = 0

  /// The most changes that are remembered. A client that is further behind fetches the whole list.
  static let changeLimit = 4_096

  var count: Int { clients.count }

  func contains(_ id: NodeID) -> Bool { clients.contains(id) }

  /// Adds a client, and returns whether it is new.
  mutating func insert(_ id: NodeID) -> Bool { clients.insert(id).inserted }

  mutating func remove(_ id: NodeID) {
    clients.remove(id)
    if clients.isEmpty { changed = Fifo() }
  }

  mutating func follow(_ change: MemberChange, in context: borrowing EngineContext) {
    guard change.kind != .repeated else { return }
    position += 1
    guard !clients.isEmpty else { return }
    changed.append(context.members.id(change.index))
    if changed.count > Self.changeLimit { _ = changed.popFirst() }
  }

  /// Writes an `updates` frame with the present status of the members that have changed since a position, up to the
  /// size of a page. Writes nothing and returns false when these changes are not remembered.
  func writeChanges(since start: UInt64, of members: borrowing Members, to bytes: inout [UInt8]) -> Bool {
    guard start <= position, position - start <= UInt64(changed.count) else { return false }
    FrameHeader.updates.write(to: &bytes)
    var left = Int(position - start)
    while left > 0, bytes.count < Members.pageBytes {
      let id = changed[changed.count - left]
      if let index = members.find(id), members.status(index).isLiving {
        members.writeEntry(index, to: &bytes)
      } else {
        // A client does not tell a death from a leave.
        bytes.writeField(FieldTag.update) {
          MembershipUpdate.left(MembershipUpdate.Claim(id: id, incarnation: 1), .left).write(to: &$0)
        }
      }
      left -= 1
    }
    Self.write(position: position - UInt64(left), left: left, to: &bytes)
    return true
  }

  /// Writes the field that tells a client up to which change its list goes, and how many changes are left to fetch.
  static func write(position: UInt64, left: Int, to bytes: inout [UInt8]) {
    bytes.writeField(FieldTag.position) {
      $0.writeVarint(position)
      $0.writeVarint(UInt64(left))
    }
  }
}
