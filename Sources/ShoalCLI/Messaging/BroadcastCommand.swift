#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin

struct BroadcastCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "broadcast",
    abstract: "Send a text to all other live members, and list the members that acknowledged it.",
    discussion: """
      Waits up to five seconds. Exits with status 1 if a member has not acknowledged; that member may still get the \
      text later. Needs the agent's token.

        shoal broadcast 'maintenance at noon'
        shoal broadcast 'apples 120' --topic prices
      """)

  @OptionGroup var agent: AdminOptions

  @Option(help: "Publish to this pub/sub topic. Only subscribers show the text, but all members acknowledge it.")
  var topic: String?

  @OptionGroup var topicOptions: TopicOptions

  @Flag(help: "Print JSON.")
  var json = false

  @Argument(help: ArgumentHelp("The text to send, as UTF-8; at most 1 MiB.", valueName: "text"))
  var text: String

  func validate() throws {
    try ArgumentBytes.requireText()
    try topicOptions.require(hasTopic: topic != nil)
  }

  func run() async throws {
    let topic = topic.map { Topic($0, order: topicOptions.order) }
    let report = try await agent.ask("to send a message", timeout: .seconds(15)) { client in
      try await client.broadcast(text, topic: topic)
    }
    try StandardOutput.say(report, asJSON: json, or: ReceiptTable.text(report))
    let count = report.acknowledged.count + report.missing.count
    guard report.complete else {
      throw CommandFailure("\(report.missing.count) of \(count) members did not acknowledge the message.")
    }
  }
}

/// Formats the answer to a broadcast for people: members that have the text, then the others with the reason.
enum ReceiptTable {
  static func text(_ report: BroadcastReport) -> String {
    let count = report.acknowledged.count + report.missing.count
    guard count > 0 else { return "There is no other member to send it to." }
    let rows =
      report.acknowledged.map { row($0, "acknowledged", "") }
      + report.missing.map { row($0.node, "missing", $0.reason) }
    return MemberTableFormatter.aligned([["NAME", "ID", "RECEIPT", "WHY"]] + rows)
      + "\n\n\(report.acknowledged.count) of \(count) acknowledged"
  }

  private static func row(_ node: MemberRecordReport.Node, _ receipt: String, _ why: String) -> [String] {
    [node.name ?? "", String(node.id.prefix(8)), receipt, why]
  }
}
#endif
