#if Tools
import ArgumentParser
import ShoalAdmin

struct WhyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "why",
    abstract: "Explain a member's status: which members suspected it, which confirmed that, and over which paths.",
    discussion: """
      NODE is a name, or at least the first eight digits of an ID. If several processes have used the name, all are \
      shown, newest first. Each agent reports only what it knows, so two agents may name different accusers. \
      For a live member, it also shows the last failure of its health check, and the reason for its drain.

        shoal why orders-2
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON; times are milliseconds since 1970.")
  var json = false

  @OptionGroup var member: MemberArgument

  func run() async throws {
    let report = try await agent.client().explanation(of: member.node)
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    try StandardOutput.say(
      report.records.map { $0.sentences(now: report.now).joined(separator: "\n") }.joined(separator: "\n\n"))
  }
}
#endif
