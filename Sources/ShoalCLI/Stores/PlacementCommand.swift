#if Tools
import ArgumentParser
import ShoalAdmin
import ShoalCore

struct PlacementCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "placement",
    abstract: "Show which members hold a key, or how partitions are distributed.",
    discussion: """
      Key placement requires agents that run with a replica count (--copies).

        shoal placement
        shoal placement user:7
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: "A key; default: all partitions, counted by member.")
  var key: String?

  @Option(help: "The key's store, if that store has its own home region (--store-home).")
  var store: String?

  @Flag(help: "Print JSON.")
  var json = false

  /// In larger clusters, members without partitions are only counted.
  private static let allShownUpTo = 1_000

  func validate() throws {
    if key == nil, store != nil { throw ValidationError("--store has no effect without a key.") }
    if key == "" { throw ValidationError("The key is empty; give one, or nothing for all partitions.") }
  }

  func run() async throws {
    let client = try agent.client()
    if let key {
      let report = try await client.placement(of: key, inStore: store)
      return try StandardOutput.say(report, asJSON: json, or: report.sentence)
    }
    let report = try await client.placement()
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    var members = try await client.members().members.filter(\.status.isLiving)
    let (count, placed) = (members.count, Set(report.members))
    if count > Self.allShownUpTo { members.removeAll { !placed.contains($0.id.description) } }
    let rest = members.count < count ? "\n\(count - members.count) members without partitions are not listed" : ""
    let rows = members.map { member in
      let counts = report.counts(of: member.id)
      return [member.name, member.id.short, "\(counts.owned)", "\(counts.held)", "\(counts.coming)"]
    }
    let table = MemberTableFormatter.aligned([["NAME", "ID", "PRIMARY", "REPLICAS", "INCOMING"]] + rows)
    let homes = (report.homes ?? []).map { home in
      let place = home.bound ? "bound to \(home.region)" : "with owners in \(home.region)"
      return "\n"
        + TerminalText.line(
          "\(home.partitions.count) more \(place), for \(home.stores.joined(separator: ", "))")
    }
    try StandardOutput.say(
      "\(table)\n\n\(report.partitions.count) partitions, version \(report.version)\(homes.joined())\(rest)")
  }
}
#endif
