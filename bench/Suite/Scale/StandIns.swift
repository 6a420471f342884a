#if Tools
import ShoalCore

/// Members that exist only as records. They write the updates that real members would.
struct StandIns {
  private(set) var records: [MemberRecord] = []
  var random: PRNG
  private var seniority: UInt64 = 1

  /// The first stand-ins never restart, so that they can send datagrams at any time.
  private static let senderCount = 16

  init(count: Int, randomSeed: UInt64) {
    random = PRNG(seed: randomSeed)
    records = (0..<count).map { start($0, after: nil) }
  }

  /// The identity of a real member. Its address lies outside of those of the stand-ins.
  mutating func identity(_ name: String, number: UInt32) -> LocalMemberInfo {
    LocalMemberInfo(
      id: drawID(), name: name, endpoint: Endpoint(v4: 0x0AFF_0000 + number, port: 7946), salt: random.next())
  }

  mutating func drawSender() -> NodeID { records[random.below(Self.senderCount)].id }

  /// Changes a tag of a random stand-in, and returns the update.
  mutating func changeTag() -> [UInt8] {
    let number = random.below(records.count)
    let older = records[number]
    return change(
      number, to: older.with(incarnation: older.incarnation + 1, tags: ["service": "v\(older.incarnation)"]))
  }

  /// Restarts a random stand-in, and returns the three updates: it is leaving, it has left, and its successor joins.
  mutating func restart() -> [[UInt8]] {
    let number = Self.senderCount + random.below(records.count - Self.senderCount)
    let older = records[number]
    let leaving = change(number, to: older.with(incarnation: older.incarnation + 1, flags: .leaving))
    let left = MembershipUpdate.left(MembershipUpdate.Claim(id: older.id, incarnation: older.incarnation + 1), .left)
    records[number] = start(number, after: older.id)
    return [leaving, Self.field(left), Self.field(.alive(records[number]))]
  }

  /// Leaves a seniority to a real member that has joined.
  mutating func noteJoin() { seniority += 1 }

  private mutating func drawID() -> NodeID { NodeID(high: random.next() | 1, low: random.next()) }

  private mutating func start(_ number: Int, after predecessor: NodeID?) -> MemberRecord {
    seniority += 1
    return MemberRecord(
      id: drawID(), incarnation: 1, seniority: seniority, role: .member, versions: .current, salt: random.next(),
      endpoint: Endpoint(v4: 0x0A00_0001 + UInt32(number), port: 7946), name: "member-\(number)",
      tags: ["service": "v0"], supersedes: predecessor, release: ShoalVersion.current)
  }

  private mutating func change(_ number: Int, to newer: MemberRecord) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeField(FieldTag.change) { MemberRecordDelta.write(from: records[number], to: newer, into: &$0) }
    records[number] = newer
    return bytes
  }

  private static func field(_ update: MembershipUpdate) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeField(FieldTag.update) { update.write(to: &$0) }
    return bytes
  }
}
#endif
