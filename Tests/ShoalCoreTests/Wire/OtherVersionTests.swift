import Foundation
import ShoalCore
import Testing

/// Messages from members of earlier and later versions.
struct OtherVersionTests {
  private static func record(_ bytes: [UInt8]) throws -> MemberRecord? {
    guard case .alive(let record) = try MembershipUpdate(from: bytes.rawSpan) else { return nil }
    return record
  }

  @Test("a role that is unknown here takes part in detection alone")
  func role() throws {
    var bytes = WireSamples.bytes(of: .alive(WireSamples.recordV6))
    // The role follows the kind, NodeID, incarnation and seniority.
    bytes[1 + 16 + 1 + 1] = 9
    let record = try #require(try Self.record(bytes))
    #expect(record.role == .observer)
    #expect(WireSamples.bytes(of: .alive(record)) == bytes)
  }

  @Test("a field that cannot be read costs itself, and not the record", arguments: [3, 4, 5, 6] as [UInt8])
  func unreadableField(tag: UInt8) throws {
    var bytes = WireSamples.bytes(of: .alive(WireSamples.recordV6))
    bytes.writeField(tag) { _ in }
    let record = try #require(try Self.record(bytes))
    #expect(record.name == "a6")
    #expect(record.reign == nil && record.metadata == nil && record.flags == [] && record.rules == 0)
  }

  @Test("a record that is changed by another member keeps the fields which that one does not know")
  func unknownField() throws {
    var bytes = WireSamples.bytes(of: .alive(WireSamples.recordV6))
    bytes.writeField(77) { $0.append(contentsOf: [1, 2, 3]) }
    let record = try #require(try Self.record(bytes)).with(seniority: 5)
    #expect(WireSamples.hexadecimal(Array(record.body)).hasSuffix("4d03010203"))
    #expect(record.seniority == 5)
  }

  @Test("news of a kind that is unknown here is passed over, and what stands behind it is read")
  func status() {
    var node = LoneNode(name: "me", seed: 1)
    node.meet(WireSamples.record)
    var bytes = WireSamples.datagram(.gossip)
    bytes.writeField(FieldTag.update) { $0.append(contentsOf: [7, 1, 2]) }
    bytes.writeField(FieldTag.update) { WireSamples.record.with(incarnation: 9).write(to: &$0) }
    node.receive(bytes, from: WireSamples.alice)
    let incarnation = node.engine.member(WireSamples.alice)?.incarnation
    #expect(incarnation == 9)
  }

  @Test("a reason for leaving that is unknown here counts as a goodbye")
  func leaveReason() throws {
    var bytes = WireSamples.bytes(of: .left(WireSamples.claim, .evicted))
    bytes[bytes.count - 1] = 99
    #expect(try MembershipUpdate(from: bytes.rawSpan) == .left(WireSamples.claim, .left))
  }

  @Test("names of a later version in JSON count as the nearest known ones")
  func json() throws {
    let text = """
      {"name": "a", "id": "\(WireSamples.alice)", "address": "10.0.0.5:7946", "status": "resting", "responsive": true,
       "incarnation": 1, "seniority": 1, "role": "witness", "flags": ["tired"], "eligible": true, "tags": {},
       "metadataVersion": 0}
      """
    let member = try JSONDecoder().decode(Member.self, from: Data(text.utf8))
    #expect(member.status == .alive && member.role == .observer && member.flags == [])
  }
}
