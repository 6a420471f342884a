#if Tools
import ArgumentParser
import ShoalAdmin
import Shoal

struct StoresCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stores",
    abstract: "List the stores that have entries, with their sizes.",
    discussion: """
      Reads all entries of the cluster, so it takes as long as a backup. Locks, jobs, limits and durable topics are \
      stores too. Needs the agent's token.

        shoal stores
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for its stores", timeout: .seconds(600)) { try await $0.stores() }
    let rows = report.stores.map { [$0.name, "\($0.entries)", "\($0.bytes)"] }
    try StandardOutput.say(
      report, asJSON: json,
      or: rows.isEmpty ? "No store has entries." : MemberTableFormatter.aligned([["STORE", "ENTRIES", "BYTES"]] + rows))
  }
}

struct TopicsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "topics",
    abstract: "List the durable topics.",
    discussion: """
      Prints one name in each line. Needs the agent's token.

        shoal topics
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for its topics", timeout: .seconds(30)) { try await $0.topics() }
    guard json || !report.topics.isEmpty else { return StandardError.say("There are no durable topics.") }
    try StandardOutput.say(report, asJSON: json, or: report.topics.joined(separator: "\n"))
  }
}
#endif
