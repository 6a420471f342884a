import Foundation
import TestSupport
import Testing

extension LoadTests {
  /// The tutorials, as they stand on their pages. They start many agents, or simulate on all cores.
  @Suite(.inTheField) struct TutorialTests {
    /// - Parameter ready: a command that succeeds once the first block has had its effect.
    @Test(
      "the commands of a tutorial run, and say what the page says",
      arguments: [
        (
          "JOINING", "shoal status | grep 'All 20 members'",
          [#"web-7 .*alive"#, #"web-19 .*dead"#, "refused", "member left"]
        ),
        ("CONVERGENCE", "test -s update.html", ["t99", #"suspicion +1\.900 s"#, "toleratedFreeze=4s", "agent.yaml"]),
      ])
    func tutorial(page: String, ready: String, results: [String]) async throws {
      let blocks = try ProjectFile.text("docs/tutorials/\(page).md").matches(of: /```sh\n([\s\S]*?)```/).map(\.1)
      try #require(blocks.count > 2)
      let script = """
        \(blocks[0])
        until \(ready); do sleep 0.5; done
        \(blocks.dropFirst().joined())
        echo The end.
        """
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.startScript(script, on: "n1", as: "tutorial")
        try await network.until("the tutorial has ended") { network.log(of: "tutorial").contains("The end.") }
        let text = network.log(of: "tutorial")
        for result in results {
          #expect(text.contains(try Regex(result)), "The output lacks \(result):\n\(text)")
        }
      }
    }
  }
}
