#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

struct OnceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "once",
    abstract: "Run a command once per period across all machines that start it.",
    discussion: """
      Meant for a cron entry on every machine. One machine runs the command; the others wait, and exit with status 0 \
      once it has succeeded. If the command fails or its machine dies, another machine runs it. Daily periods start at \
      midnight, hourly periods on the hour. Needs the agent's token.

        0 3 * * *  /usr/local/bin/shoal once backup --every 1d -- /usr/local/bin/backup
      """)

  /// The store that tells in which period each command has succeeded.
  private static let store = "once"
  /// Longest wait for the agent's first answer, since cron may start the command while the agent restarts.
  private static let restartTime = Duration.seconds(8)
  /// Longest TTL that agents accept, in seconds.
  private static let longestTTL = 999_999_999.0

  @OptionGroup var agent: AdminOptions

  @Option(help: ArgumentHelp("Length of a period: a number with s, m, h or d.", valueName: "period"))
  var every: RecurringCalendarPeriod

  @Flag(help: "Run the command at most once per period, even if it fails or its machine dies.")
  var neverTwice = false

  @OptionGroup var lock: LockArguments

  func run() async throws {
    // A command belongs to the period in which it was started, however long it waits.
    let start = RecurringCalendarPeriod.Moment.now
    var wait = LockWait(every.length, forAgent: Self.restartTime)
    let first = try await wait.ask { _ in try await agent.ask(Self.reading, timeout: .seconds(15), note) }
    if let first, every.isDone(at: start, by: first), !every.isAhead(first, of: .now) {
      return StandardError.hint("\(lock.name) has already run in this period.")
    }
    var claim = Claim.none
    let ending = try await HeldLock.holding("once \(lock.name)", for: lock, at: agent, within: &wait) {
      held in
      try await run(under: held, startedAt: start, claim: &claim)
    }
    guard let ending else {
      throw CommandFailure(
        "\(lock.name) has been running on another machine for longer than a period.", status: .lockTaken)
    }
    ending.exit()
  }

  /// Whether this program has used up the period for `--never-twice`. It may lose the lock before the command begins,
  /// and must then not take its own note for another machine's.
  private enum Claim { case none, unconfirmed, confirmed }

  private func run(under held: HeldLock, startedAt start: RecurringCalendarPeriod.Moment, claim: inout Claim)
    async throws
    -> LockedCommandOutcome
  {
    if claim != .confirmed, try await isDone(at: start, under: held) {
      guard claim == .none else {
        throw CommandFailure(
          "\(lock.name) did not run here, and may not run again in this period; it is unknown whether another machine ran it.",
          status: .lockTaken)
      }
      StandardError.hint("\(lock.name) ran on another machine.")
      return LockedCommandOutcome(status: 0)
    }
    if neverTwice, claim != .confirmed {
      claim = .unconfirmed
      try await writeNote(for: start, under: held)
      claim = .confirmed
    }
    var ending = try await held.run(lock.command)
    guard ending.status == 0 else { return ending }
    if let signal = ending.interruption {
      StandardError.say("\(lock.name) was interrupted by signal \(signal), so it does not count as a success.")
      ending.status = 128 + signal
    } else if !neverTwice {
      do { try await writeNote(for: start, under: held) } catch is HeldLock.Lost {
        throw CommandFailure(
          "The command for \(lock.name) succeeded, but the lock was lost before the success was recorded; another machine may run it again.",
          status: .lockTaken)
      }
    }
    return ending
  }

  // MARK: The note

  private static let reading = "whether a command has run"

  /// Reads the note of the last success; nil when there is none.
  private func note(at client: AdminClient) async throws -> String? {
    do {
      return String(decoding: try await client.entry(lock.name, of: Self.store), as: UTF8.self)
    } catch  where error.code == .unknownMember { return nil }
  }

  /// Whether the command is done in its period. A note from a wrong clock is reported, and does not count.
  private func isDone(at start: RecurringCalendarPeriod.Moment, under held: HeldLock) async throws -> Bool {
    guard let note = try await held.ask(Self.reading, note) else { return false }
    guard every.isAhead(note, of: .now) else { return every.isDone(at: start, by: note) }
    let report =
      "\(lock.name) is recorded as done for \(note), more than a period ahead of this machine's clock. "
      + "Check the clocks and time zones of all machines."
    guard !neverTwice else {
      throw CommandFailure("\(report) To let it run, remove that record: shoal remove \(Self.store) \(lock.name)")
    }
    StandardError.say("Warning: \(report) The command runs now.")
    return false
  }

  private func writeNote(for start: RecurringCalendarPeriod.Moment, under held: HeldLock) async throws {
    try await held.ask("to record that a command has run") { client in
      try await client.setEntry(
        lock.name, of: Self.store, to: Array(every.note(for: start).utf8),
        life: min(every.length * 2 / .seconds(1), Self.longestTTL))
    }
  }
}

extension RecurringCalendarPeriod: ExpressibleByArgument {
  public init?(argument: String) { self.init(argument) }
}
#endif
