import ShoalCore

/// A cluster, and what happens to it step by step. Its text, such as `three/settled/stop-a,wipe-b`, repeats it exactly.
package struct History: Hashable, Sendable {
  /// The healthy cluster with which a history begins. Its quorum has three voters.
  package enum Start: String, CaseIterable, Sendable {
    /// The servers a, b and c.
    case three
    /// A fourth server, d, has no vote.
    case spare
    /// The fourth server was drained and stopped.
    case hadSpare
    /// The servers a and b, and the tie-breaker t, which keeps no data.
    case tieBreaker
    /// Three servers, and the workers w and x.
    case workers
  }

  package enum Pace: String, CaseIterable, Sendable {
    /// Each step follows within half a second, mostly before any member has noticed the previous one.
    case hasty
    /// The cluster has time to react to each step.
    case settled
  }

  package let start: Start
  package let pace: Pace
  package let steps: [Step]

  /// The random seed of the history's cluster.
  var seed: UInt64 { StableHash.hash(of: description) }

  /// Returns all histories with this number of steps, in an order in which each prefix is a random sample.
  package static func all(length: Int) -> [History] {
    func sequences(from site: Site, length: Int) -> [[Step]] {
      guard length > 0 else { return [[]] }
      return site.possibleSteps.flatMap { step in
        sequences(from: site.after(step), length: length - 1).map { [step] + $0 }
      }
    }
    let histories = Start.allCases.flatMap { start in
      sequences(from: Site(start), length: length).flatMap { steps in
        Pace.allCases.map { History(start: start, pace: $0, steps: steps) }
      }
    }
    return histories.map { (history: $0, seed: $0.seed) }.sorted { $0.seed < $1.seed }.map(\.history)
  }

  /// Draws a history. It draws each act before its machine, so that rare acts such as `heal` come often enough.
  package static func random(seed: UInt64, lengths: ClosedRange<Int> = 4...8) -> History {
    var random = PRNG(seed: seed)
    func pick<Value>(_ values: [Value]) -> Value { values[random.below(values.count)] }
    let (start, pace) = (pick(Start.allCases), pick(Pace.allCases))
    var (site, steps) = (Site(start), [Step]())
    for _ in 0..<pick(Array(lengths)) {
      let possible = site.possibleSteps
      let act = pick(Step.Act.allCases.filter { act in possible.contains { $0.act == act } })
      let step = pick(possible.filter { $0.act == act })
      steps.append(step)
      site = site.after(step)
    }
    return History(start: start, pace: pace, steps: steps)
  }
}

extension History: LosslessStringConvertible {
  /// Reads the text of a history; nil if it is malformed, or has a step that is impossible at its place.
  package init?(_ text: String) {
    let parts = text.split(separator: "/").map(String.init)
    guard parts.count == 3, let start = Start(rawValue: parts[0]), let pace = Pace(rawValue: parts[1]) else {
      return nil
    }
    var (site, steps) = (Site(start), [Step]())
    for word in parts[2].split(separator: ",") {
      guard let step = site.possibleSteps.first(where: { $0.description == word }) else { return nil }
      steps.append(step)
      site = site.after(step)
    }
    self.init(start: start, pace: pace, steps: steps)
  }

  package var description: String { "\(start)/\(pace)/\(steps.map(\.description).joined(separator: ","))" }
}

/// One act of an operator, or one fault.
package struct Step: Hashable, Sendable, CustomStringConvertible {
  enum Act: CaseIterable {
    /// The member leaves gracefully.
    case stop
    case kill
    case pause
    /// The machine loses its power and its disk.
    case wipe
    /// The member starts with its own settings, or resumes.
    case start
    /// A server that is down starts as a worker, with its name and its disk.
    case demote
    /// A server with a new name starts.
    case add
    case drain
    case evict
    /// The machine moves to the far side of a network partition.
    case cut
    case heal
    /// A machine with a blank disk starts under the name of a server that still runs, where it cannot reach that server.
    case namesake
  }

  let act: Act
  /// The label of the machine; nil for `add` and `heal`.
  let machine: String?

  package var description: String { machine.map { "\(act)-\($0)" } ?? "\(act)" }
}
