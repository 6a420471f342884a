import ShoalActors

/// An actor that keeps a list of the calls that have reached it, for scenarios in which members fail.
distributed actor Journal {
  typealias ActorSystem = MeshActorSystem

  private let entries = Persisted("entries", default: [JournalEntry]())
  private let instance = Int.random(in: 1..<1 << 32)

  /// Adds a call to the list, and returns how many calls the list had before.
  distributed func add(_ call: Int) async throws -> Int {
    try await entries.update { entries in
      entries.append(JournalEntry(call: call, instance: instance))
      return entries.count - 1
    }
  }

  distributed var content: [JournalEntry] { entries.value }
}

/// A call that a journal has taken.
package struct JournalEntry: Codable, Hashable, Sendable {
  package let call: Int
  /// The instance of the actor that has taken the call. Each instance has a number of its own.
  package let instance: Int

  package init(call: Int, instance: Int) { (self.call, self.instance) = (call, instance) }
}

/// A call to `Journal.add`, as the process that makes it logs it: when it begins, and again when it has ended.
package struct LoggedCall: Codable, Sendable {
  package enum Outcome: Codable, Sendable {
    /// The call is in the journal, behind this number of others.
    case added(Int)
    /// The method has certainly not run, for this reason.
    case refused(String)
    /// The method may have run.
    case unknown(String)
  }

  package let id: Int
  package let caller: String
  package let journal: String
  /// The clock of the machine, which is the same for all processes.
  package let begin: ContinuousClock.Instant
  package var end: ContinuousClock.Instant?
  package var outcome: Outcome?

  package init(
    id: Int, caller: String, journal: String, begin: ContinuousClock.Instant, end: ContinuousClock.Instant? = nil,
    outcome: Outcome? = nil
  ) {
    (self.id, self.caller, self.journal, self.begin, self.end, self.outcome) = (
      id, caller, journal, begin, end, outcome
    )
  }

  package var isAdded: Bool { if case .added = outcome { true } else { false } }
  package var isRefused: Bool { if case .refused = outcome { true } else { false } }
}
