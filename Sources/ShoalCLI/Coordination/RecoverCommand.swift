#if Tools
import ArgumentParser
import ShoalAdmin

struct RecoverCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover",
    abstract: "Recover from a lost quorum or lost partitions, and restore recovery files.",
    discussion: """
      Without a flag it changes nothing, and shows what --accept-data-loss would do and what may be lost. The flags \
      need an admin token.

        shoal recover
        shoal recover --accept-data-loss
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Continue without the absent members. Writes that only those members have are lost.")
  var acceptDataLoss = false

  @Flag(help: "Clear the health warning about restarted partitions that may have lost entries.")
  var acknowledge = false

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    var report = try await agent.client(timeout: .seconds(15)).recover(nil)
    if acceptDataLoss {
      let steps = report.steps
      StandardError.hint("Recovering; this may take a minute.")
      report = try await agent.ask("to accept a loss", timeout: .seconds(240)) {
        try await $0.recover("accept-data-loss")
      }
      if !json { try StandardOutput.say(steps.joined(separator: "\n")) }
    }
    if acknowledge {
      let count = report.restarted.count
      report = try await agent.ask("to acknowledge a loss", timeout: .seconds(15)) {
        try await $0.recover("acknowledge")
      }
      if !json { try StandardOutput.say("Acknowledged the possible data loss in \(count) partitions.") }
    }
    try StandardOutput.say(report, asJSON: json, or: report.text)
  }
}
#endif
