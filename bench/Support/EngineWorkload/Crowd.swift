package import ShoalCore

/// Simulated members that exist only as records. `Subject` answers the engine under test in their name.
package struct Crowd {
  package let members: [MemberRecord]
  /// Copies of the members' NodeIDs. They keep `sender` from loading records into the processor's cache, which would
  /// make the measured engine faster.
  private let ids: [NodeID]

  package init(count: Int) {
    members = (0..<count).map(Self.record)
    ids = members.map(\.id)
  }

  /// The sender of a step. The order is pseudorandom, so that caches cannot predict it.
  package func sender(_ step: Int) -> NodeID {
    ids[Int(StableHash.finalize(UInt64(truncatingIfNeeded: step)) % UInt64(ids.count))]
  }

  private static func record(_ number: Int) -> MemberRecord {
    MemberRecord(
      id: id(number), incarnation: 1, seniority: UInt64(number) + 1, role: .member, versions: .current,
      salt: UInt64(number), endpoint: Endpoint(v4: 0x0A00_0000 + UInt32(number), port: 7946), name: "member-\(number)",
      tags: ["zone": "z\(number % 3)"], supersedes: nil, release: ShoalVersion.current)
  }

  private static func id(_ number: Int) -> NodeID {
    NodeID(high: StableHash.finalize(UInt64(number) + 1), low: UInt64(number))
  }

  /// The member through which others join.
  package var seed: MemberRecord { members[0] }

  /// The record of the engine under test. Its number follows those of the members.
  package var newcomer: MemberRecord { Self.record(members.count) }
}
