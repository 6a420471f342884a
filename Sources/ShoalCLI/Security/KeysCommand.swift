#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin
import ShoalOptions

struct KeysCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keys",
    abstract: "Rotate the encryption key of a running cluster.",
    discussion: """
      Rotation has three steps. Each step is refused until all live members have acknowledged the previous one. No \
      message is lost, and each agent writes the new keys to its key file. If a step is interrupted, run it again. \
      Needs the agent's token.

        shoal keygen --out new.key
        shoal keys install new.key     # all members accept it; prints its id
        shoal keys use 1f2e3d4c        # all members encrypt with it
        shoal keys remove 5a6b7c8d     # no member accepts the old one any more
      """,
    subcommands: [List.self, Install.self, Use.self, Remove.self], defaultSubcommand: List.self)

  struct Asking: ParsableArguments {
    @OptionGroup var agent: AdminOptions

    @Flag(help: "Print JSON.")
    var json = false

    func accepts(_ id: ClusterKey.ID) async throws -> Bool {
      let report = try await agent.ask("about the cluster's keys", timeout: .seconds(60)) { try await $0.keys() }
      return report.accepted.contains("\(id)")
    }

    func ask(_ body: (AdminClient) async throws -> KeysReport) async throws {
      let report = try await agent.ask("about the cluster's keys", timeout: .seconds(60), body)
      try StandardOutput.say(report, asJSON: json, or: report.sentences)
      guard report.unconfirmed.isEmpty else { throw ExitCode.failure }
    }
  }

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "List the key ids, and the members that have not acknowledged them.")

    @OptionGroup var asking: Asking

    func run() async throws { try await asking.ask { try await $0.keys() } }
  }

  struct Install: AsyncParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make all members accept an additional key.")

    @Argument(help: "A file with the key, as shoal keygen writes it.")
    var file: String

    @OptionGroup var asking: Asking

    func run() async throws {
      let keys: [ClusterKey]
      do { keys = try KeySource.file(file).keys() } catch { throw Agent.explained(error) }
      guard keys.count == 1 else {
        throw CommandFailure("\(file) has \(keys.count) keys; give one.", status: .wrongUse)
      }
      try await asking.ask { try await $0.installKey(keys[0]) }
    }
  }

  struct Use: AsyncParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make all members encrypt with an installed key.")

    @OptionGroup var key: KeyArgument
    @OptionGroup var asking: Asking

    func run() async throws { try await asking.ask { try await $0.useKey(key.id) } }
  }

  struct Remove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Make all members reject a key. Processes that have no other key are locked out.")

    @OptionGroup var key: KeyArgument
    @OptionGroup var asking: Asking

    func run() async throws {
      if !asking.json, try await !asking.accepts(key.id) {
        try StandardOutput.say("No member accepts \(key.id); there is nothing to remove.")
      }
      try await asking.ask { try await $0.removeKey(key.id) }
      guard !asking.json else { return }
      StandardError.say(
        "If \(key.id) has leaked, its holder may have fetched the new key too. "
          + "To lock it out, use identities, or stop all members and start them with a new key.")
    }
  }

  struct KeyArgument: ParsableArguments {
    @Argument(help: "Eight digits, as shoal keys shows them.", transform: parse)
    var id: ClusterKey.ID

    private static func parse(_ text: String) throws -> ClusterKey.ID {
      guard let id = ClusterKey.ID(text) else {
        throw ValidationError("\(text.debugDescription) is not a key ID; \"shoal keys\" shows them.")
      }
      return id
    }
  }
}
#endif
