#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions

struct EntriesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "entries",
    abstract: "List the entries of a store.",
    discussion: """
      Needs the agent's token.

        shoal entries sessions --under user:
        shoal entries settings --under app/ --values
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: "The store's name.")
  var store: String

  @Option(help: "List only keys with this prefix; default: all.")
  var under = ""

  @Flag(help: "Print the values too. The table escapes control characters, and bytes that are not UTF-8.")
  var values = false

  @Option(help: "Print one page of at most this many entries, in no particular order; default: all, sorted by key.")
  var pageSize: Int?

  @Option(help: "The page token that the previous page printed.")
  var pageToken: String?

  @Flag(help: "Print JSON.")
  var json = false

  /// Number of entries that are fetched at a time, unless the user names a size.
  private static let standardPageSize = 10_000

  func validate() throws {
    if pageSize ?? 1 < 1 { throw ValidationError("--page-size must be 1 or more.") }
  }

  private func page(size: Int?, token: String?) async throws -> StoreEntryListReport {
    try await agent.ask("for the entries of a store", timeout: .seconds(15)) { client in
      do {
        return try await client.entries(of: store, under: under, pageSize: size, pageToken: token, withValues: values)
      } catch let error as AdminError where error.message.contains("\"values\" is no") {
        throw CommandFailure("The agent at \(client.address) runs a release before 0.6; leave out --values.")
      }
    }
  }

  private static func value(of entry: StoreEntryListReport.Entry) -> String {
    entry.text.map(TerminalText.line) ?? TerminalText.line(Array(Data(base64Encoded: entry.base64 ?? "") ?? Data()))
  }

  private func allEntries() async throws -> StoreEntryListReport {
    var report: StoreEntryListReport
    do { report = try await page(size: Self.standardPageSize, token: nil) } catch let error as AdminError
      where error.message.contains("\"pageSize\" is no parameter")
    {
      // Agents before 0.4 have no pages.
      return try await page(size: nil, token: nil)
    }
    while let token = report.nextPageToken {
      let next = try await page(size: Self.standardPageSize, token: token)
      report.entries += next.entries
      report.nextPageToken = next.nextPageToken
    }
    report.entries.sort { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
    return report
  }

  func run() async throws {
    let isWhole = pageSize == nil && pageToken == nil
    let report =
      isWhole ? try await allEntries() : try await page(size: pageSize ?? Self.standardPageSize, token: pageToken)
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    let rows = report.entries.map { entry in
      [entry.key, "\(entry.version)", "\(entry.bytes)", entry.timeLeft.map { "\(Int($0.rounded(.up))) s" } ?? "-"]
        + (values ? [Self.value(of: entry)] : [])
    }
    let titles = ["KEY", "VERSION", "BYTES", "TIME LEFT"] + (values ? ["VALUE"] : [])
    try StandardOutput.say(MemberTableFormatter.aligned([titles] + rows))
    if let token = report.nextPageToken { StandardError.say("There are more entries; add --page-token \(token)") }
  }
}

struct GetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get",
    abstract: "Print the value of a store entry as raw bytes.",
    discussion: """
      Stores require agents that run with --copies and --store-limit. Exits with status 1 if the entry does not exist. \
      Needs the agent's token.

        shoal get sessions user:7
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: StoreEntryArguments

  @Flag(help: "Read from the nearest replica instead of the owner. The value may be stale.")
  var nearest = false

  @Option(
    help: ArgumentHelp(
      "With majority, the read waits only for a majority of the replicas, and still sees every acknowledged write. The key's partition then needs its owner or a majority to stay available. owner is only for writes.",
      valueName: "members"))
  var confirmation = WriteAckLevelName.all

  func validate() throws {
    if confirmation == .owner { throw ValidationError("--confirmation owner is only for writes; leave it out.") }
    if nearest, confirmation != .all { throw ValidationError("--nearest asks one replica; leave out --confirmation.") }
  }

  func run() async throws {
    let value = try await agent.ask("for an entry", timeout: .seconds(15)) { client in
      try await client.entry(entry.key, of: entry.store, fromNearest: nearest, confirmation: confirmation)
    }
    try StandardOutput.write(Data(value))
  }
}

struct SetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Write a store entry, and return when the write is acknowledged.",
    discussion: """
      Needs the agent's token.

        shoal set sessions user:7 '{"cart": 3}' --ttl 1800
        shoal set pictures logo < logo.png
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: StoreEntryArguments

  @Argument(help: "The value; default: standard input, up to 1 MiB.")
  var value: String?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("TTL: the entry expires after this time; default: never.", valueName: "seconds"),
    transform: UnitParser.seconds)
  var ttl: Double?

  @OptionGroup var change: StoreWriteOptions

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
    commandName: "remove", abstract: "Remove a store entry, if it exists.",
    discussion: """
      Needs the agent's token.

        shoal remove sessions user:7
      """)

  @OptionGroup var agent: AdminOptions
  @OptionGroup var entry: StoreEntryArguments
  @OptionGroup var change: StoreWriteOptions

  func run() async throws {
    try await agent.ask("to remove an entry", timeout: .seconds(15)) { client in
      try await client.removeEntry(entry.key, of: entry.store, confirmation: change.confirmation)
    }
  }
}

struct StoreEntryArguments: ParsableArguments {
  @Argument(help: "The store's name.")
  var store: String

  @Argument(help: "The key in that store.")
  var key: String

  func validate() throws {
    if store.isEmpty || key.isEmpty { throw ValidationError("The store's name and the key must not be empty.") }
  }
}

struct StoreWriteOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Which replicas must acknowledge the write: all, a majority, or only the key's owner. With owner, the write is lost if the owner dies.",
      valueName: "members"))
  var confirmation = WriteAckLevelName.all
}

extension WriteAckLevelName: ExpressibleByArgument {
  package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
#endif
