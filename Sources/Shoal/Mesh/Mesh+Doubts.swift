public import ShoalCore

extension Mesh {
  /// Whether this member takes others for silent or dead, and no other member has confirmed that. Its own network or
  /// firewall may then be at fault, and those members may be working. While this member reaches no voter of its quorum,
  /// the word of other members that are cut off does not count.
  ///
  /// The doubt ends when the members answer again, leave or are evicted, or when another member agrees. In a cluster of
  /// two, there is none to agree. A dead member is forgotten after `tombstoneLifetime`, and the doubt with it.
  public var isViewDoubtful: Bool { driver.isViewDoubtful }

  /// The living members by confirmed verdicts alone, sorted by name. A member that only this one takes for silent or dead
  /// is listed as alive and responsive. So a member that is cut off keeps the list that it had before.
  public var trustedMembers: [Member] { driver.trustedMembers }

  /// The available ones among `trustedMembers`: now, and again after each change. A fault of this member's own network
  /// does not remove healthy backends from it. `pools(tagged:)` also keeps them through other faults.
  ///
  /// ```swift
  /// for await servers in mesh.trustedAvailableMembers(tagged: ["role": "orders"]) { balancer.replace(with: servers) }
  /// ```
  /// The price: when all other members really stop at once, they stay in the list.
  public func trustedAvailableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(tagged: tags, by: publisher, on: driver.runtime) { [driver] in
      var view = PoolView(living: driver.members(living: true))
      view.trusted = driver.trustedMembers
      return view
    }
  }
}

extension EngineDriver {
  var isViewDoubtful: Bool { publisher.doubt.value(at: self) { read { !$0.doubted.isEmpty } } }

  var trustedMembers: [Member] {
    publisher.trustedMembers.value(at: self) {
      MemberLists.sorted(read { Verdicts(of: $0) }.trustedMembers, keepingResponsiveness: true)
    }
  }
}

/// What a member has found about the others at one moment, and which of that is not confirmed.
struct Verdicts: Sendable {
  let doubted: Set<NodeID>
  /// The members of `doubted`, and those whose verdict is still pending.
  private let unconfirmed: Set<NodeID>
  private let silent: Set<NodeID>
  private let living: [Member]
  private let unconfirmedDead: [Member]

  init(of engine: borrowing Engine) {
    doubted = Set(engine.doubted)
    unconfirmed = doubted.union(engine.pendingVerdicts)
    silent = Set(engine.suspects)
    living = engine.members(living: true)
    unconfirmedDead = unconfirmed.sorted().compactMap { engine.member($0) }.filter { !$0.status.isLiving }
  }

  /// The living members by confirmed verdicts alone, in no order.
  var trustedMembers: [Member] {
    var known = living
    if !unconfirmedDead.isEmpty {
      // A dead member is gone for certain once another process has its name or its address.
      let (names, addresses) = (Set(living.map(\.name)), Set(living.map(\.endpoint)))
      known += unconfirmedDead.filter { !names.contains($0.name) && !addresses.contains($0.endpoint) }
    }
    return known.map { member in
      guard !unconfirmed.contains(member.id) else { return Member(member.record) }
      return member.with(isResponsive: member.status == .alive && !silent.contains(member.id))
    }
  }
}
