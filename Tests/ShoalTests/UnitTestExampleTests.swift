import Shoal
import Testing

private struct Quote: Codable { var id: Int }
private struct Price: Codable { var cents: Int }

// docs: begin
/// The code under test asks for a price; any `MessageSender` will do, so a test needs no running node.
func cents(for id: Int, from member: Member, by sender: some MessageSender) async throws -> Int {
  let price: Price = try await sender.request(Quote(id: id), to: member.id)
  return price.cents
}

struct FakeMesh: MessageSender {
  func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] { Array(#"{"cents": 700}"#.utf8) }
}

@Test("the price of an answer is read")
func priceOfAnswer() async throws {
  let member = Member(name: "orders-1", id: NodeID(high: 1, low: 1), endpoint: Endpoint("10.0.0.5:7946")!)
  #expect(try await cents(for: 7, from: member, by: FakeMesh()) == 700)
}
// docs: end
