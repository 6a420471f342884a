import ShoalCore

/// Describes what happened in a scenario: its faults, and what the members noticed. Events that many members notice at
/// about the same time share one line.
final class ScenarioTimeline {
  /// Events of one kind that came shortly after each other, and share a line of the timeline.
  private struct Burst {
    let news: String
    let isAboutItself: Bool
    let begins: Duration
    var ends: Duration
    var subjects: [String] = []
    var witnesses: Set<String> = []

    mutating func add(_ event: MeshEvent, by node: String, at time: Duration) {
      ends = time
      witnesses.insert(node)
      let subject = isAboutItself ? node : event.member?.name ?? node
      if !subjects.contains(subject) { subjects.append(subject) }
    }
  }

  private struct Line {
    let time: Duration
    let text: String
  }

  private var going: [Burst] = []
  private var lines: [Line] = []

  /// After this time without another event of one kind, the next such event begins a new line of the timeline.
  private static let silence = Duration.seconds(1)
  private static let longestBurst = Duration.seconds(5)
  private static let namesShown = 6

  func hear(_ event: MeshEvent, by node: String, at time: Duration) {
    guard let news = event.news else { return }
    if let position = going.firstIndex(where: { $0.news == news }) {
      let burst = going[position]
      if time - burst.ends <= Self.silence, time - burst.begins <= Self.longestBurst {
        going[position].add(event, by: node, at: time)
        return
      }
      lines.append(Self.line(going.remove(at: position)))
    }
    var burst = Burst(news: news, isAboutItself: event.isAboutItself, begins: time, ends: time)
    burst.add(event, by: node, at: time)
    going.append(burst)
  }

  /// Returns the faults of the scenario and the observed events as lines, in the order of time.
  func lines(of scenario: Scenario, outcome: ScenarioOutcome) -> [String] {
    var all = scenario.faults.map { fault in
      let span = fault.lasts.map { " for \(SimulationClock.text($0))" } ?? ""
      return Line(time: fault.starts, text: "▸ \(fault.fault)\(span)")
    }
    all.append(Line(time: .zero, text: "▸ \(scenario.nodeCount) nodes start"))
    all.append(Line(time: scenario.length, text: "▸ everything heals"))
    if let healedAfter = outcome.healedAfter {
      all.append(
        Line(time: scenario.length + healedAfter, text: "▸ one view, \(SimulationClock.text(healedAfter)) after that"))
    }
    all += lines + going.map(Self.line)
    // The standard sort is stable, so a fault stands before the events that it causes at the same moment.
    return all.sorted { $0.time < $1.time }.map { "\(Self.padded(SimulationClock.text($0.time))) \($0.text)" }
  }

  private static func line(_ burst: Burst) -> Line {
    let names = burst.subjects.prefix(namesShown).joined(separator: " ")
    let others = burst.subjects.count - namesShown
    var text = "  \(burst.news): \(names)\(others > 0 ? " and \(others) more" : "")"
    let span = burst.ends - burst.begins
    let within = span > .zero ? " within \(SimulationClock.text(span))" : ""
    if burst.isAboutItself { text += within } else { text += ", seen by \(burst.witnesses.count)\(within)" }
    return Line(time: burst.begins, text: text)
  }

  private static func padded(_ time: String) -> String { String(repeating: " ", count: max(0, 10 - time.count)) + time }
}

extension MeshEvent {
  /// Whether the event is about the node that published it.
  fileprivate var isAboutItself: Bool {
    if case .admitted = self { true } else { member == nil }
  }

  /// The words with which the timeline's line about the event begins; nil for events that simulated nodes do not publish.
  fileprivate var news: String? {
    switch self {
    case .joined: "joined"
    case .updated: "changed their records"
    case .metadataChanged: "have other metadata"
    case .suspected: "suspected"
    case .recovered: "recovered"
    case .died: "held dead"
    case .left: "left"
    case .reaped: "forgotten"
    case .admitted: "admitted"
    case .isolated: "hears nobody"
    case .isolationEnded: "hears others again"
    case .joinFailed: "failed to join at first"
    case .coordinatorChanged: "follow another reign"
    case .stopped: "stopped"
    case .snapshot, .responsivenessChanged: nil
    }
  }
}
