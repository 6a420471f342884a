import Foundation
import TestSupport
import Testing

extension FieldTests {
  /// The pages about programs in other languages. Their examples run as they stand there.
  @Suite struct PageExampleTests {
    private struct Block {
      let language: Substring
      let code: Substring
    }

    /// The blocks of code before the first heading of a page.
    private static func example(of page: String) throws -> [Block] {
      let text = try String(contentsOfFile: "\(FieldNetwork.project)/docs/\(page).md", encoding: .utf8)
      let beginning = text.prefix(upTo: text.range(of: "\n## ")?.lowerBound ?? text.endIndex)
      return beginning.matches(of: /```(\w*)\n([\s\S]*?)```/).map { Block(language: $0.1, code: $0.2) }
    }

    /// - Parameter results: patterns of what the example writes.
    @Test(
      "the example at the beginning of a page runs, and says what the page says",
      arguments: [
        ("reference/HTTP_API", [#""name":"a""#, "\nblue\n", #"the fencing token \d+\."#, #""kind":"complete""#]),
        ("reference/GRPC", ["a is available", "b'blue'", #"with the fencing token \d+"#]),
        ("guides/DURABLE_TOPICS", [#""text":"tea""#, #""consumers":\{"billing":2\}"#]),
        ("guides/SHELLS", ["No other machine deploys now", "One machine says this once a day"]),
      ])
    func example(page: String, results: [String]) async throws {
      let blocks = try Self.example(of: page)
      try #require(blocks.count > 1)
      try await FieldNetwork.run { network in
        try FileManager.default.createSymbolicLink(
          atPath: "\(network.folder)/Sources", withDestinationPath: "\(FieldNetwork.project)/Sources")
        try network.addMachine("n1", "10.77.0.1")
        try network.startScript(String(blocks[0].code), on: "n1", as: "agent")
        try await network.until("the agent answers") { network.living(at: "n1") == 1 }
        var script = "export PIP_DISABLE_PIP_VERSION_CHECK=1\n"
        for block in blocks.dropFirst() {
          script += block.language == "python" ? "python - <<'END'\n\(block.code)END\n" : block.code
        }
        try network.startScript(script, on: "n1", as: "example")
        try await network.until("the example says \(results)") {
          let text = network.log(of: "example")
          return try results.allSatisfy { text.contains(try Regex($0)) }
        }
      }
    }
  }
}
