package import ShoalCore
import Synchronization

/// The living and the departed members, sorted by name. Each list is kept until the member table changes, so that
/// repeated reads neither sort again nor hold up the event loop.
package final class MemberLists: Sendable {
  private struct List {
    let revision: UInt64
    let members: [Member]
  }

  private let lists = Mutex<[Bool: List]>([:])

  /// Returns the kept list if it is of this revision of the member table.
  func members(living: Bool, revision: UInt64) -> [Member]? {
    lists.withLock { $0[living] }.flatMap { $0.revision == revision ? $0.members : nil }
  }

  /// Sorts a list, keeps it, and returns it. Only alive members count as responsive in it.
  func keep(_ members: [Member], living: Bool, revision: UInt64) -> [Member] {
    let list = List(revision: revision, members: Self.sorted(members))
    lists.withLock { if $0[living].map({ $0.revision < revision }) ?? true { $0[living] = list } }
    return list.members
  }

  /// Sorts members by name and NodeID. Each name is decoded only once.
  ///
  /// - Parameter keepingResponsiveness: false makes exactly the alive members responsive.
  package static func sorted(_ members: [Member], keepingResponsiveness: Bool = false) -> [Member] {
    let names = members.map(\.name)
    let order = members.indices.sorted {
      names[$0] == names[$1] ? members[$0].id < members[$1].id : names[$0] < names[$1]
    }
    return order.map {
      keepingResponsiveness ? members[$0] : members[$0].with(isResponsive: members[$0].status == .alive)
    }
  }
}
