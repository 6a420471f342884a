#if Tools
import ArgumentParser
import ShoalAdmin

struct SendCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "send",
    abstract: "Send a text from the agent to a member, over their encrypted channel.",
    discussion: """
      NODE is a live member's name, or at least the first eight digits of its ID. By default, the command returns once \
      the agent has queued the text. The agent then retries until the text arrives or either process ends. With \
      --acknowledged, the command waits for the member's acknowledgement, and fails after five seconds without one. \
      Needs the agent's token.

        shoal send orders-2 'hello' --acknowledged
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Wait until the member's process acknowledges the text.")
  var acknowledged = false

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var member: MemberArgument

  @Argument(help: ArgumentHelp("The text to send, as UTF-8; at most 1 MiB.", valueName: "text"))
  var text: String

  func validate() throws {
    try ArgumentBytes.requireText()
  }

  func run() async throws {
    let report = try await agent.ask("to send a message", timeout: .seconds(15)) { client in
      try await client.send(text, to: member.node, awaitingReceipt: acknowledged)
    }
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    let name = report.receiver.label
    try StandardOutput.say(report.acknowledged ? "\(name) acknowledged the message." : "Queued for \(name).")
  }
}
#endif
