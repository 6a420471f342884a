#if Tools
import ShoalAdmin
import ShoalCore

extension MonitorModel {
  /// The display of `shoal monitor`, one line for each row of the terminal.
  mutating func lines(now: UInt64) -> [String] {
    arrange()
    let footer = footer.suffix(size.rows)
    let room = size.rows - footer.count
    var lines: [String]
    if case .page(let page, let top) = mode {
      lines = Self.part(of: text(of: page), from: top, height: room)
    } else {
      lines = cluster(room: room, now: now)
    }
    lines += Array(repeating: "", count: max(0, room - lines.count))
    return lines + footer
  }

  /// Lines for health, members and events. Health may take all rows except a few that are reserved for members and
  /// events.
  private func cluster(room: Int, now: UInt64) -> [String] {
    let paint = TerminalColours(hasColours: hasColours, isFaded: isOld(now: now))
    let verdict = verdict(paint), (members, chosen) = memberLines(paint, now: now)
    // On small terminals, no row is spent on blank lines.
    let gap = size.rows < 16 ? [] : [""]
    let free = max(0, room - 1 - 2 * gap.count)
    let (leastMembers, leastEvents) = (
      min(members.count, max(3, free / 3)), min(timeline.lines.count, max(1, free / 6))
    )
    var top = Self.part(of: verdict, from: 0, height: max(1, free - leastMembers - leastEvents))
    if top.count < verdict.count, top.count > 1 { top[top.count - 1] += "; v shows all" }
    let middle = Self.part(of: members, around: chosen, height: max(0, free - top.count - leastEvents))
    let bottom = eventLines(paint, height: free - top.count - middle.count, now: now)
    let rest = Array(repeating: "", count: max(0, free - top.count - middle.count - bottom.count))
    return Array((top + [facts(paint, now: now)] + gap + middle + gap + rest + bottom).prefix(room))
  }

  // MARK: Health of the cluster

  /// The lines for the cluster's health: cause, effect and remedy of each problem that the agent finds, the worst
  /// first.
  private func verdict(_ paint: TerminalColours) -> [String] {
    guard let health = status?.health else {
      return wrapped("… Waiting for the agent's health report.").map { paint($0) }
    }
    let (sign, tint) = Self.sign(of: health.level)
    guard !health.findings.isEmpty else {
      return block("\(sign) \(health.levelTitle)", ": \(health.summary)", paint, tint)
    }
    return health.findings.flatMap { finding in
      let (sign, tint) = Self.sign(of: finding.level)
      return block(
        "\(sign) \(finding.level)", ": \(finding.cause) \(finding.effect) \(finding.remedy)", paint, tint)
    }
  }

  private static func sign(of level: String) -> (String, TerminalColours.Tint) {
    switch level {
    case "well": ("✓", .green)
    case "degraded": ("!", .yellow)
    default: ("✕", .red)
    }
  }

  /// A line of facts about the cluster, as many as fit. When the agent has been silent, the line says so instead.
  private func facts(_ paint: TerminalColours, now: UInt64) -> String {
    guard !isOld(now: now) else {
      var text = "last heard \(Self.span(silence(now: now))) ago; trying again"
      let room = size.columns - text.count - 2
      if let loss, room > 16 {
        text += ": " + TerminalText.shortened(TerminalText.line(loss), width: room)
      }
      return TerminalColours(hasColours: hasColours)(text, .yellow)
    }
    let coordinator = status?.coordinator.map { "★ coordinator \($0.name)" } ?? "no coordinator"
    var facts = ["\(livingCount) member\(livingCount == 1 ? "" : "s")", coordinator]
    if !filter.isEmpty { facts.insert("\(members.count) with \"\(filter)\"", at: 0) }
    if let status {
      facts.append(status.converged == true ? "converged" : "not converged")
      if let node = status.node, let cluster = status.cluster { facts.append("as \(node) of \(cluster) sees it") }
      if let view = status.fingerprint { facts.append("fingerprint \(view.prefix(8))") }
      if let packets = status.packetsPerSecond, let bytes = status.bytesPerSecond {
        facts.append("sends \(packets) packets/s, \(bytes) B/s")
      }
    }
    facts = facts.map { TerminalText.line($0) }
    while facts.count > 1, TerminalText.width(of: facts.joined(separator: ", ")) > size.columns {
      facts.removeLast()
    }
    return paint(TerminalText.shortened(facts.joined(separator: ", "), width: size.columns))
  }

  // MARK: Members

  /// The lines for all members, and which of them show the chosen member.
  private func memberLines(_ paint: TerminalColours, now: UInt64) -> (lines: [String], chosen: Range<Int>) {
    guard !members.isEmpty || filter.isEmpty else {
      return (wrapped("No member matches the filter.").map { paint($0) }, 0..<0)
    }
    var (lines, chosen) = ([String](), 0..<0)
    let place = chosenPlace
    let troubled = members.prefix { $0.standing < .alive }
    for (number, process) in troubled.enumerated() {
      let start = lines.count
      lines += trouble(process, paint, isChosen: number == place, now: now)
      if number == place { chosen = start..<lines.count }
    }
    let others = Array(members.dropFirst(troubled.count))
    // Without a blank line, the healthy members would look like a part of the text above.
    if !troubled.isEmpty, !others.isEmpty { lines.append("") }
    let grid = TerminalMemberGrid(others, width: size.columns)
    if place >= troubled.count {
      let row = lines.count + (place - troubled.count) % grid.rows
      chosen = row..<row + 1
    }
    let coordinator = status?.coordinator?.name
    return (lines + grid.lines(paint, chosen: place - troubled.count, coordinator: coordinator), chosen)
  }

  /// The lines for a member in trouble: since when, and why.
  private func trouble(_ process: Process, _ paint: TerminalColours, isChosen: Bool, now: UInt64) -> [String] {
    let (sign, word, tint, reason) =
      switch process.standing {
      case .suspect: ("?", "suspect", TerminalColours.Tint.yellow, process.why ?? "it has not responded yet")
      case .silent: ("…", "silent", .magenta, "it is not responding to this agent")
      case .dead: ("✕", "dead", .red, process.why ?? "the agent does not know why")
      case .impaired: ("!", "impaired", .yellow, process.member.impairments.phrases.joined(separator: ", and "))
      case .draining, .alive, .left: ("‖", "draining", .cyan, "it takes no new work")
      }
    let star = status?.coordinator?.name == process.member.name ? " ★" : ""
    let time = agentTime(now: now)
    let since = process.since.map { since in
      " for \(Self.span(time > since ? time - since : 0)), since \(Self.clock(since, now: time))"
    }
    return block(
      "\(sign) \(process.member.name)\(star)", " \(word)\(since ?? ""): \(reason)", paint, tint, isChosen: isChosen)
  }

  // MARK: Events

  /// The latest events that fit, the newest at the bottom. None is shown in part, unless it is the only one.
  private func eventLines(_ paint: TerminalColours, height: Int, now: UInt64) -> [String] {
    var lines: [String] = []
    for line in timeline.lines.reversed() {
      let event = eventLine(line, paint, now: agentTime(now: now))
      guard lines.count + event.count <= height else { break }
      lines = event + lines
    }
    guard lines.isEmpty, let last = timeline.lines.last else { return lines }
    return Self.part(of: eventLine(last, paint, now: agentTime(now: now)), from: 0, height: height)
  }

  private func eventLine(_ line: EventTimeline.Line, _ paint: TerminalColours, now: UInt64) -> [String] {
    let tint: TerminalColours.Tint =
      switch line.kind {
      case .died: .red
      case .warning: .yellow
      case .joined, .restarted, .left, .other: .plain
      }
    let time = Self.clock(line.time, now: now)
    return block("\(time) \(line.name)\(line.name.isEmpty ? "" : " ")\(line.text)", "", paint, tint)
  }

  // MARK: Wrapping and cutting texts

  /// Wraps a text for the width of the terminal. What might control the terminal is escaped.
  func wrapped(_ text: String, indent: Int = 2) -> [String] {
    TerminalText.wrapped(TerminalText.line(text), width: size.columns, indent: indent)
  }

  /// Wraps a text with a coloured beginning.
  private func block(
    _ beginning: String, _ rest: String, _ paint: TerminalColours, _ tint: TerminalColours.Tint, isChosen: Bool = false
  ) -> [String] {
    let lines = wrapped(beginning + rest), shown = TerminalText.line(beginning)
    guard lines[0].hasPrefix(shown) else {
      // The beginning, which should be coloured, takes more than one line. So colour all lines.
      return lines.map { paint($0, tint, isChosen: isChosen) }
    }
    let first = paint(shown, tint, isChosen: isChosen) + paint(String(lines[0].dropFirst(shown.count)))
    return [first] + lines.dropFirst().map { paint($0) }
  }

  /// Cuts lines to a height. The first and the last line then count the lines that are left out.
  static func part(of lines: [String], from top: Int, height: Int) -> [String] {
    guard lines.count > height, height > 0 else { return Array(lines.prefix(max(0, height))) }
    let top = min(max(0, top), lines.count - height)
    let below = lines.count - top - height
    var part = Array(lines[top..<top + height])
    if below > 0, height > 1 { part[height - 1] = "↓ \(below + 1) more lines" }
    if top > 0, height > 2 { part[0] = "↑ \(top + 1) more lines" }
    return part
  }

  /// Cuts lines to a height so that the chosen ones are in the middle.
  private static func part(of lines: [String], around chosen: Range<Int>, height: Int) -> [String] {
    // With two lines or fewer, there is no room to count the lines that are left out.
    guard height > 2 || lines.count <= height else { return Array(lines[chosen.lowerBound...].prefix(max(0, height))) }
    let middle = chosen.lowerBound + min(chosen.count, max(0, height - 2)) / 2
    return part(of: lines, from: middle - height / 2, height: height)
  }

  /// A length of time as text, as in `12 s`, `4 min`, `5 h` or `3 d`.
  static func span(_ milliseconds: UInt64) -> String {
    let seconds = milliseconds / 1_000
    switch seconds {
    case ..<60: return "\(seconds) s"
    case ..<3_600: return "\(seconds / 60) min"
    case ..<172_800: return "\(seconds / 3_600) h"
    default: return "\(seconds / 86_400) d"
    }
  }

  /// A time as in the agent's log, `12:00:00Z`, with its date unless that is today.
  static func clock(_ time: UInt64, now: UInt64) -> String {
    let text = MemberRecordReport.clock(time).prefix(19)
    return "\(time / 86_400_000 == now / 86_400_000 ? text.suffix(8) : text)Z"
  }
}
#endif
