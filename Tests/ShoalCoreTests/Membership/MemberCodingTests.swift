import Foundation
import ShoalCore
import Testing

@Suite("Members as JSON") struct MemberCodingTests {
  private static let member = Member(
    name: "a", id: NodeID(high: 1, low: 2), endpoint: Endpoint(v4: 0x0A00_0005, port: 7_946), role: .observer,
    tags: ["zone": "b"], flags: [.draining])

  @Test("a member is read as it was written")
  func roundTrip() throws {
    let bytes = try JSONEncoder().encode(Self.member)
    let read = try JSONDecoder().decode(Member.self, from: bytes)
    #expect(read == Self.member)
    #expect(read.flags == [.draining] && read.role == .observer && read.tags == ["zone": "b"])
    let fields = try #require(try JSONSerialization.jsonObject(with: bytes) as? [String: Any])
    #expect(fields["address"] as? String == "10.0.0.5:7946")
    #expect(fields["id"] as? String == "00000000000000010000000000000002")
    #expect(fields["status"] as? String == "alive")
  }

  @Test("what is not a member is an error that names the value")
  func badInput() throws {
    var text = String(decoding: try JSONEncoder().encode(Self.member), as: UTF8.self)
    text = text.replacingOccurrences(of: "10.0.0.5:7946", with: "nowhere")
    let error = #expect(throws: DecodingError.self) { try JSONDecoder().decode(Member.self, from: Data(text.utf8)) }
    #expect(error.map { "\($0)" }?.contains("nowhere") == true)
  }

  @Test("a name and tags that are too long for a record are cut")
  func limits() {
    let member = Member(
      name: String(repeating: "ä", count: 40), id: NodeID(high: 1, low: 2), endpoint: Endpoint(v4: 1 << 24, port: 1),
      tags: ["a": "1", "b": String(repeating: "x", count: 600)])
    #expect(member.name == String(repeating: "ä", count: 32))
    #expect(member.tags == ["a": "1"])
  }

  @Test("a member that answers, stays and does not drain is available")
  func availability() {
    func member(_ status: MemberStatus, _ flags: MemberFlags = []) -> Member {
      Member(
        name: "a", id: NodeID(high: 1, low: 2), endpoint: Endpoint(v4: 1 << 24, port: 1), status: status, flags: flags)
    }
    #expect(member(.alive).isAvailable)
    #expect(member(.alive, .notEligible).isAvailable)
    #expect(!member(.suspect).isAvailable && !member(.dead).isAvailable && !member(.left).isAvailable)
    #expect(!member(.alive, .draining).isAvailable && !member(.alive, .leaving).isAvailable)
  }
}
