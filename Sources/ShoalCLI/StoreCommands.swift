import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct EntriesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "entries",
    abstract: "List the entries of a store.",
    discussion: """
      Needs the agent's token.

        shoal entries sessions --under user:
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: "The store's name.")
  var store: String

  @Option(help: "What the keys begin with; default: all.")
  var under = ""

  @Flag(help: "Print the agent's answer as JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for the entries of a store", timeout: .seconds(15)) { client in
      try await client.entries(of: store, under: under)
    }
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    let rows = report.entries.map { entry in
      [entry.key, "\(entry.version)", "\(entry.bytes)", entry.timeLeft.map { "\(Int($0.rounded(.up))) s" } ?? "-"]
    }
    try StandardOutput.say(MemberTable.aligned([["KEY", "VERSION", "BYTES", "TIME LEFT"]] + rows))
  }
}

struct GetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get",
    abstract: "Print an entry of a store: the bytes as they are, nothing added.",
    discussion: """
      Agents keep stores when they are started with --copies and --store-limit. Ends with status 1 when there is no such entry. Needs the \
      agent's token.

        shoal get sessions user:7
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: EntryArguments

  func run() async throws {
    let value = try await agent.ask("for an entry", timeout: .seconds(15)) { client in
      try await client.entry(entry.key, of: entry.store)
    }
    try StandardOutput.write(Data(value))
  }
}

struct SetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Set an entry of a store, and return when the change is confirmed.",
    discussion: """
      Needs the agent's token.

        shoal set sessions user:7 '{"cart": 3}' --ttl 1800
        shoal set pictures logo < logo.png
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: EntryArguments

  @Argument(help: "The value; default: standard input, up to 1 MiB.")
  var value: String?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("After this time the entry is gone; default: it stays.", valueName: "seconds"))
  var ttl: Double?

  @OptionGroup var change: ChangeOptions

  func run() async throws {
    try ArgumentBytes.requireText()
    // The input may never end. One byte over the limit is enough for the agent to refuse it.
    let bytes =
      try value.map { Array($0.utf8) }
      ?? [UInt8](FileHandle.standardInput.read(upToCount: ByteStore.valueLimit + 1) ?? Data())
    try await agent.ask("to set an entry", timeout: .seconds(15)) { client in
      try await client.setEntry(entry.key, of: entry.store, to: bytes, life: ttl, confirmation: change.confirmation)
    }
  }
}

struct RemoveCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "remove", abstract: "Remove an entry of a store; does nothing when there is none.",
    discussion: """
      Needs the agent's token.

        shoal remove sessions user:7
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: EntryArguments
  @OptionGroup var change: ChangeOptions

  func run() async throws {
    try await agent.ask("to remove an entry", timeout: .seconds(15)) { client in
      try await client.removeEntry(entry.key, of: entry.store, confirmation: change.confirmation)
    }
  }
}

struct EntryArguments: ParsableArguments {
  @Argument(help: "The store's name.")
  var store: String

  @Argument(help: "The key in that store.")
  var key: String

  func validate() throws {
    if store.isEmpty || key.isEmpty { throw ValidationError("The store's name and the key must not be empty.") }
  }
}

struct ChangeOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "The members that must have the change: all with a copy, a majority of them, or the key's owner alone, whose death then loses it.",
      valueName: "members"))
  var confirmation = ConfirmationName.all
}

extension ConfirmationName: ExpressibleByArgument {}
