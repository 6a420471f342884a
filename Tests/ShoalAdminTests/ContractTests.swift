import TestSupport
import Testing

/// `shoal.proto` and what the documentation says of it.
struct ContractTests {
  @Test("GRPC.md has every call of the contract, and no other")
  func calls() throws {
    let contract = try ProjectFile.text("Sources/ShoalGRPC/shoal/v1/shoal.proto")
    let calls = contract.matches(of: /(?m)^  rpc (\w+)\(/).map { String($0.1) }
    let rows = try ProjectFile.text("docs/reference/GRPC.md").split(separator: "\n").filter { $0.hasPrefix("| `") }
    let listed = rows.flatMap { row in
      row.split(separator: "|")[0].matches(of: /`([A-Z][a-z]\w*)`/).map { String($0.1) }
    }
    #expect(calls.count > 20)
    #expect(calls.sorted() == listed.sorted())
  }
}
