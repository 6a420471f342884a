public import ShoalCore

extension Mesh {
  /// Whether this member takes others for silent or dead, and no other member has confirmed that. Its own network or
  /// firewall may then be at fault, and those members may be working.
  ///
  /// The doubt ends when the members answer again, leave or are evicted, or when another member agrees. In a cluster of
  /// two, there is none to agree. A dead member is forgotten after `tombstoneLifetime`, and the doubt with it.
  public var isViewDoubtful: Bool { driver.isViewDoubtful }

  /// The living members by confirmed verdicts alone, sorted by name. A member that only this one takes for silent or dead
  /// is listed as alive and responsive. So a member that is cut off keeps the list that it had before.
  public var trustedMembers: [Member] { driver.trustedMembers }

  /// The available ones among `trustedMembers`: now, and again after each change. Use this for a load balancer, so that a
  /// fault of this member's own network does not remove healthy backends.
  ///
  /// ```swift
  /// for await servers in mesh.trustedAvailableMembers(tagged: ["role": "orders"]) { pool.replace(with: servers) }
  /// ```
  /// The price: when all other members really stop at once, they stay in the list.
  public func trustedAvailableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(publisher: driver.publisher, tags: tags, followsDoubts: true) { [driver] in driver.trustedMembers }
  }
}

extension EngineDriver {
  fileprivate var isViewDoubtful: Bool { publisher.doubt.value(at: self) { read { !$0.doubted.isEmpty } } }

  fileprivate var trustedMembers: [Member] { publisher.trustedMembers.value(at: self, make: makeTrustedMembers) }

  private func makeTrustedMembers() -> [Member] {
    let (doubted, silent, known) = read { engine in
      let doubted = Set(engine.doubted)
      let dead = doubted.compactMap { engine.member($0) }.filter { !$0.status.isLiving }
      return (doubted, Set(engine.suspects), engine.members(living: true) + dead)
    }
    let trusted = known.map { member in
      guard doubted.contains(member.id) else {
        return member.with(isResponsive: member.status == .alive && !silent.contains(member.id))
      }
      return Member(member.record)
    }
    return MemberLists.sorted(trusted, keepingResponsiveness: true)
  }
}
