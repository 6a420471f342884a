import ShoalCore

/// What happens to a web site step by step: three servers, two load balancers, and three web machines with health checks.
/// The web services run throughout. Its text, such as `web/settled/sicken-all,restart-one`, repeats it exactly.
package struct WebHistory: Hashable, Sendable {
  struct Step: Hashable, Sendable, CustomStringConvertible {
    enum Act: CaseIterable {
      /// The agent leaves gracefully.
      case stop
      case kill
      /// The agent falls silent for good.
      case silence
      case pause
      /// An agent that is down starts, and a paused agent resumes.
      case start
      /// The agent leaves, and starts again at once.
      case restart
      /// The health check begins to fail.
      case sicken
      case cure
      case drain
      case evict
      /// A firewall drops the packets between load balancers and all other machines.
      case cut
      /// A firewall rejects them.
      case reject
      case heal
      /// The agent of a load balancer restarts.
      case reboot
      /// More time passes than a pool holds its members.
      case wait
    }

    /// The web machines or load balancers that a step hits.
    enum Target: CaseIterable {
      case one, others, all

      func indices(among count: Int) -> Range<Int> {
        switch self {
        case .one: 0..<1
        case .others: 1..<count
        case .all: 0..<count
        }
      }
    }

    let act: Act
    let target: Target

    var description: String { act == .heal || act == .wait ? "\(act)" : "\(act)-\(target)" }
  }

  let pace: History.Pace
  let steps: [Step]

  var seed: UInt64 { StableHash.hash(of: description) }

  /// Returns all histories with this number of steps, in an order in which each prefix is a random sample.
  package static func all(length: Int) -> [WebHistory] {
    var sequences: [[Step]] = [[]]
    for _ in 0..<length { sequences = sequences.flatMap { steps in possibleSteps(after: steps).map { steps + [$0] } } }
    let histories = sequences.flatMap { steps in History.Pace.allCases.map { WebHistory(pace: $0, steps: steps) } }
    return histories.map { (history: $0, seed: $0.seed) }.sorted { $0.seed < $1.seed }.map(\.history)
  }

  /// Returns the steps that can have an effect. A step skips the machines on which it is impossible.
  private static func possibleSteps(after steps: [Step]) -> [Step] {
    func had(_ acts: Step.Act...) -> Bool { steps.contains { acts.contains($0.act) } }
    return Step.Act.allCases.flatMap { act in
      let targets: [Step.Target] =
        switch act {
        case .stop, .kill, .silence, .pause, .restart, .drain, .evict, .cut: [.one, .all]
        case .sicken: [.one, .others, .all]
        case .start: had(.stop, .kill, .silence, .pause, .evict) ? [.one, .all] : []
        case .cure: had(.sicken) ? [.one, .all] : []
        case .heal: had(.cut, .reject) ? [.all] : []
        case .reject: [.all]
        case .reboot: [.one]
        case .wait: steps.isEmpty ? [] : [.all]
        }
      return targets.map { Step(act: act, target: $0) }
    }
  }
}

extension WebHistory: LosslessStringConvertible {
  /// Reads the text of a history; nil if it is malformed, or has a step that is impossible at its place.
  package init?(_ text: String) {
    let parts = text.split(separator: "/").map(String.init)
    guard parts.count == 3, parts[0] == "web", let pace = History.Pace(rawValue: parts[1]) else { return nil }
    var steps: [Step] = []
    for word in parts[2].split(separator: ",") {
      guard let step = Self.possibleSteps(after: steps).first(where: { $0.description == word }) else { return nil }
      steps.append(step)
    }
    self.init(pace: pace, steps: steps)
  }

  package var description: String { "web/\(pace)/\(steps.map(\.description).joined(separator: ","))" }
}
