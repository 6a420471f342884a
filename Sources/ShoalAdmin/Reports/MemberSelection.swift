#if Tools
package import Shoal
import ShoalCore

/// The filters of a list of members, for HTTP, gRPC and the command line. A member must pass all of them.
package struct MemberSelection: Sendable {
  package var tags: [(key: String, value: String)] = []
  /// Empty for any status.
  package var statuses: [MemberStatus] = []
  /// True for the members that get calls, false for the others, nil for both. Below the panic threshold, impaired
  /// members get calls too.
  package var isAvailable: Bool?
  /// Whether verdicts that no other member has confirmed are left out; see `Mesh.trustedMembers`.
  package var isTrusted = false

  package init(
    tags: [(key: String, value: String)] = [], statuses: [MemberStatus] = [], isAvailable: Bool? = nil,
    isTrusted: Bool = false
  ) {
    (self.tags, self.statuses, self.isAvailable, self.isTrusted) = (tags, statuses, isAvailable, isTrusted)
  }

  package static let statusNames = "alive, suspect, dead or left"

  /// Returns the status of this name, in any case. Serf and Consul call dead members failed.
  package static func status(named text: String) -> MemberStatus? {
    let name = text.lowercased() == "failed" ? "dead" : text.lowercased()
    return [MemberStatus.alive, .suspect, .dead, .left].first { $0.name == name }
  }

  var isEmpty: Bool { tags.isEmpty && statuses.isEmpty && isAvailable == nil && !isTrusted }

  /// Returns all members that a mesh knows, the living first, before any filter.
  func known(at mesh: Mesh) -> [Member] {
    guard isTrusted else { return mesh.members + mesh.departed }
    let living = mesh.trustedMembers
    let ids = Set(living.map(\.id))
    return living + mesh.departed.filter { !ids.contains($0.id) }
  }

  /// Returns the members that pass, and whether impaired ones among those with the tags get calls.
  package func apply(to members: [Member], by rule: PoolRule) -> (members: [Member], isInPanic: Bool) {
    let tagged = members.filter { member in tags.allSatisfy { member.tags[$0.key] == $0.value } }
    let serving = isAvailable == nil ? [] : rule.serving(tagged)
    let ids = Set(serving.map(\.id))
    let passed = tagged.filter { member in
      (statuses.isEmpty || statuses.contains(member.status))
        && isAvailable.map { $0 == ids.contains(member.id) } ?? true
    }
    return (passed, serving.contains { !$0.isAvailable })
  }
}

extension MemberSelection: Hashable {
  package static func == (left: Self, right: Self) -> Bool {
    left.tags.elementsEqual(right.tags) { $0 == $1 } && left.statuses == right.statuses
      && left.isAvailable == right.isAvailable && left.isTrusted == right.isTrusted
  }

  package func hash(into hasher: inout Hasher) {
    for tag in tags { hasher.combine(tag.value) }
    hasher.combine(isAvailable)
  }
}
#endif
