#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin
import ShoalSecurity

/// The options of commands about identities and bans.
struct TrustOptions: ParsableArguments {
  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  /// Prints the bans. Fails when members have not acknowledged them.
  func bans(_ body: (AdminClient) async throws -> BansReport) async throws {
    let report = try await agent.ask("about bans", timeout: .seconds(60), body)
    try StandardOutput.say(report, asJSON: json, or: report.sentences)
    guard report.unconfirmed.isEmpty else { throw ExitCode.failure }
  }

  /// Prints whether identities are required. Fails when members are not ready.
  func identities(requiring isRequired: Bool?) async throws {
    let report = try await agent.ask("about identities", timeout: .seconds(60)) {
      try await $0.identities(requiring: isRequired)
    }
    try StandardOutput.say(report, asJSON: json, or: report.sentences)
    guard report.unready.isEmpty else { throw ExitCode.failure }
  }
}

struct BanCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ban",
    abstract: "Lock a member or client out, by the name in its certificate.",
    discussion: """
      All members close its connections, and refuse it until "shoal unban", also after restarts. The cluster must \
      require identities. Needs the agent's token.

        shoal ban db-1
        shoal ban --signed db-1.ban    # from "shoal ca ban"
      """)

  @Argument(help: "The name in the certificate, or at least the first eight digits of a member's ID.")
  var name: String?

  @Option(help: ArgumentHelp("Apply a file from \"shoal ca ban\" or \"shoal ca unban\".", valueName: "path"))
  var signed: String?

  @OptionGroup var options: TrustOptions

  func validate() throws {
    if (name ?? "").isEmpty == (signed == nil) { throw ValidationError("Give either a name or --signed FILE.") }
  }

  func run() async throws {
    if let signed {
      let text = try AuthorityCommand.read("file", signed, as: BanCommand.signedBan)
      return try await options.bans { try await $0.apply(signedBan: text) }
    }
    let name = name ?? ""
    try await options.bans { client in
      let known = try await client.members().members.contains {
        $0.name == name || name.utf8.count >= 8 && $0.id.description.hasPrefix(name.lowercased())
      }
      let report = try await client.ban(name)
      if !known { StandardError.say("No live member is named \(name). The ban applies to clients and later members.") }
      return report
    }
  }

  /// Returns only the signed ban in a text, so that a secret in a wrong file is never sent.
  private static func signedBan(in text: String) throws -> String { try BanEntry(text: text).text }
}

struct UnbanCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "unban",
    abstract: "Lift a ban.",
    discussion: """
      If the identity was stolen, issue a new one after the ban, and lift the ban with --only-new. Needs the agent's token.

        shoal unban db-1 --only-new
      """)

  @Argument(help: "The banned name.")
  var name: String

  @Flag(help: "Keep refusing the certificates that were issued before the ban.")
  var onlyNew = false

  @OptionGroup var options: TrustOptions

  func validate() throws {
    if name.isEmpty { throw ValidationError("The name is empty; \"shoal bans\" lists the bans.") }
  }

  func run() async throws { try await options.bans { try await $0.unban(name, onlyNew: onlyNew) } }
}

struct BansCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(commandName: "bans", abstract: "List the banned names.")

  @OptionGroup var options: TrustOptions

  func run() async throws { try await options.bans { try await $0.bans() } }
}
#endif
