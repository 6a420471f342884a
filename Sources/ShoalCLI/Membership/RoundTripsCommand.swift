#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct RoundTripsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rtt",
    abstract: "Print the round-trip time to a member, or between all regions and zones.",
    discussion: """
      With NODE, the agent pings that member five times, as "shoal ping" does; this needs its token.

      Without NODE, the command prints a matrix. Members say where they run with the tags region and zone. One member of each zone pings members of every zone \
      over UDP. A row holds the times from its zone, in milliseconds. Exits with status 1 if a zone gets no answer \
      from another one, or a region was declared dead.

        shoal rtt orders-2
        shoal rtt
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  @Argument(help: ArgumentHelp("A member's name, or at least the first eight digits of its ID.", valueName: "node"))
  var node: String?

  func validate() throws {
    if node == "" { throw ValidationError("NODE is empty; give a member's name, or leave it out for all zones.") }
  }

  func run() async throws {
    if let node {
      var ping = try PingCommand.parse(["--count", "5", "--interval", "0", "--", node])
      (ping.agent, ping.json) = (agent, json)
      return try await ping.run()
    }
    let matrix = try await agent.ask("for round trips", timeout: .seconds(15)) { try await $0.roundTrips() }
    let rows = matrix.places.enumerated().map { row, place in
      ["\(row + 1)", place.title, "\(place.members)"]
        + place.milliseconds.enumerated().map { column, time in
          if let time { return String(format: time < 10 ? "%.2f" : "%.0f", time) }
          return place.measuredBy == nil ? "?" : row == column && place.members == 1 ? "-" : Self.silence
        }
    }
    let cells = Set(rows.flatMap { $0.dropFirst(3) })
    let notes = [
      cells.contains(Self.silence) ? "\(Self.silence): no ping was answered." : nil,
      cells.contains("?") ? "?: no member there responded to this agent." : nil,
      matrix.lost.isEmpty ? nil : TerminalText.line("Declared dead: \(matrix.lost.joined(separator: ", "))."),
      matrix.omitted > 0 ? "\(matrix.omitted) smaller regions are left out." : nil,
      matrix.places.allSatisfy { $0.region == nil && $0.zone == nil }
        ? "No member has a tag region or zone; start agents with --tag region=NAME --tag zone=NAME." : nil,
    ]
    let table = MemberTableFormatter.aligned([["", "FROM", "MEMBERS"] + rows.map { "TO \($0[0])" }] + rows)
    let text = (["Round trips in milliseconds", table] + notes.compactMap(\.self)).joined(separator: "\n\n")
    try StandardOutput.say(matrix, asJSON: json, or: text)
    if cells.contains(Self.silence) || !matrix.lost.isEmpty { throw ExitCode.failure }
  }

  private static let silence = "none"
}
#endif
