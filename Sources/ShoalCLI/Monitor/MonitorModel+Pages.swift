#if Tools
import ShoalAdmin
import ShoalCore

extension MonitorModel {
  /// The number of rows that a page has for its text.
  var pageHeight: Int { max(1, size.rows - footer.count) }

  /// The text of a page, wrapped for the terminal.
  func text(of page: Page) -> [String] {
    switch page {
    case .help: Self.help.flatMap { wrapped($0, indent: 14) }
    case .verdict: verdictInFull
    case .events:
      timeline.lines.flatMap { line in
        let time = MemberRecordReport.clock(line.time).prefix(19)
        return wrapped("\(time)Z \(line.name)\(line.name.isEmpty ? "" : " ")\(line.text)")
      }
    case .why(let member, let text): (text ?? ["Asking the agent about \(member) …"]).flatMap { wrapped($0) }
    }
  }

  private var verdictInFull: [String] {
    guard let health = status?.health else { return wrapped("The agent has sent no health report yet.") }
    guard !health.findings.isEmpty else { return wrapped("\(health.levelTitle): \(health.summary)") }
    return health.findings.flatMap { finding in
      wrapped("\(finding.level): \(finding.cause)") + wrapped("  \(finding.effect)") + wrapped("  \(finding.remedy)")
    }
  }

  private static let help = [
    "j k ↓ ↑       select a member; h l ← → to the next column",
    "g G           go to the first or the last member",
    "PageUp PageDn go half a screen",
    "Enter         explain the selected member's status; again to refresh",
    "/             show only members whose name or tags contain a text",
    "d             drain or undrain the selected member",
    "v             show the full health report",
    "e             show all events",
    "Esc           go back, or clear the filter",
    "q Ctrl-C      quit; q goes back from a page",
    "",
    "? suspect     probes failed; it may be declared dead",
    "… silent      it is not responding to this agent",
    "✕ dead        it was declared dead",
    "! impaired    its service, disk or network fails",
    "‖ draining    its work moves to other members",
    "★             the coordinator",
    "",
    "Times are UTC, by the agent's clock.",
  ]

  // MARK: Footer

  /// The lines at the bottom: what the keys do now, and the result of the last request.
  var footer: [String] {
    let paint = TerminalColours(hasColours: hasColours)
    switch mode {
    case .members: return (notice.map { wrapped($0) } ?? []).map { paint($0, .yellow) } + [keys]
    case .typingFilter:
      let typed = TerminalText.shortened(TerminalText.line("/\(filter)"), width: size.columns - 1)
      let hint = "  Enter keeps the filter, Esc clears it"
      let isRoom = TerminalText.width(of: typed) + 1 + TerminalText.width(of: hint) <= size.columns
      return [typed + paint(" ", isChosen: true) + (isRoom ? hint : "")]
    case .question(let member, true):
      return wrapped("Drain \(member)? Its work moves to other members. y/n").map { paint($0, .yellow) }
    case .question(let member, false):
      return wrapped("Undrain \(member) and return it to service? y/n").map { paint($0, .yellow) }
    case .page: return [Self.fitting(["g/G ends", "j/k scroll", "q back"], width: size.columns)]
    }
  }

  private var keys: String {
    let drain = chosenMember?.standing == .draining ? "d undrain" : "d drain"
    return Self.fitting(["j/k move", drain, "/ filter", "Enter why", "? keys", "q quit"], width: size.columns)
  }

  /// Joins the hints about keys that fit. The first ones are left out if there is no room for all.
  private static func fitting(_ hints: [String], width: Int) -> String {
    var hints = hints[...]
    while hints.count > 1, hints.joined(separator: "  ").count > width { hints.removeFirst() }
    return hints.joined(separator: "  ")
  }
}
#endif
