#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalCore

struct WatchCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch",
    abstract: "Run a command with the current members as JSON, now and after each change.",
    discussion: """
      The command reads {"members": [...]} from its standard input, with the fields of "shoal members --json". Without \
      --status, these are the alive and suspect members. The command is started without a shell. A burst of changes leads to one run, and runs never overlap. A run that fails is \
      repeated after 1 s, and then at growing intervals of up to a minute. While the agent is down, nothing runs; \
      the watch reconnects by itself. SIGINT or SIGTERM ends the watch and a running command.

      If no other member confirms a failure, the agent's own network may be at fault. The input then has "doubtful": true. \
      With --trusted, such failures do not change the list, and the input has no such mark.

        shoal watch --tag role=web --available --trusted -- /usr/local/bin/update-upstreams
        shoal watch -- jq -c '[.members[].name]'
      """)

  @OptionGroup var agent: AdminOptions

  @OptionGroup var filter: MemberFilter

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after \"--\".")
  var command: [String] = []

  /// How long changes are collected before a run.
  private static let burst = Duration.milliseconds(200)
  /// Pause between two looks at a doubtful list.
  private static let doubtPause = Duration.milliseconds(500)
  /// Pause between two attempts to reach the agent.
  private static let reconnectPause = Duration.milliseconds(500)
  /// An agent sends its status every second. After this time without any, the watch connects anew.
  private static let longestSilence = Duration.seconds(5)
  /// How long a new agent that lists only itself gets to find its cluster, before its list counts.
  private static let rejoinTime = Duration.seconds(10)
  private static let longestRetryPause = Duration.seconds(60)

  func validate() throws {
    guard !command.isEmpty else {
      throw ValidationError("Give a command after \"--\", as in \"shoal watch -- ./update.sh\".")
    }
  }

  func run() async throws {
    let signals = SignalWatch()
    let (changes, changed) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let work = Task {
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await follow(changed) }
        group.addTask { try await runCommand(after: changes, again: changed) }
        try await group.next()
        group.cancelAll()
      }
    }
    signals.onFirst { work.cancel() }
    do { try await work.value } catch { if !signals.hasFired { throw error } }
  }

  /// Reports each connection to the agent and each event about a member as a possible change.
  ///
  /// - Throws: before the first answer, an error that waiting cannot fix, such as a wrong token.
  private func follow(_ changed: AsyncStream<Void>.Continuation) async throws {
    var (hasAnswered, isLost) = (false, false)
    while true {
      do {
        // Reads the token again for each connection, because an agent that restarts has another token.
        let client = try agent.client()
        try await AdminClient(
          address: client.address, token: client.token, silenceLimit: Self.longestSilence, tls: client.tls
        ).watch { event in
          if exchange(&isLost, with: false) { StandardError.say("Connected to the agent at \(client.address).") }
          hasAnswered = true
          if event.member != nil || event.members != nil { changed.yield() }
        }
      } catch {
        try Task.checkCancellation()
        let mayPass = (error as? AdminError).map { [.noAgent, .notJoined].contains($0.code) || $0.mayPass } ?? false
        guard hasAnswered || mayPass else { throw error }
        if !exchange(&isLost, with: true) { StandardError.say("\(error) Retrying.") }
      }
      try await Task.sleep(for: Self.reconnectPause)
    }
  }

  private func runCommand(after changes: AsyncStream<Void>, again: AsyncStream<Void>.Continuation) async throws {
    // The members of the last run, and when that run is repeated if it has failed.
    var last: (members: [WatchedMember], retryAt: ContinuousClock.Instant?)?
    // Whether the last run was told of doubts, and whether the log was.
    var doubt = (isMarked: false, isLogged: false)
    var recheck: Task<Void, Never>?
    var (retryPause, lastObstacle): (Duration, String?) = (.seconds(1), nil)
    for await _ in changes {
      try await Task.sleep(for: Self.burst)
      let report: MembersReport
      do { report = try await currentMembers() } catch {
        try Task.checkCancellation()
        // `follow` reports a lost connection.
        if (error as? AdminError)?.code != .noAgent, exchange(&lastObstacle, with: "\(error)") != "\(error)" {
          StandardError.say("\(error)")
        }
        try await Task.sleep(for: Self.reconnectPause)
        again.yield()
        continue
      }
      lastObstacle = nil
      let (members, isDoubtful) = (filter.select(from: report).members, report.doubtful == true)
      // No event tells that a verdict is confirmed.
      recheck?.cancel()
      recheck =
        !isDoubtful
        ? nil
        : Task {
          if (try? await Task.sleep(for: Self.doubtPause)) != nil { again.yield() }
        }
      if filter.trusted, exchange(&doubt.isLogged, with: isDoubtful) != isDoubtful {
        StandardError.say(
          isDoubtful
            ? "No other member confirms the failures that the agent sees. Keeping the last trusted list."
            : "The agent's member list is no longer doubtful.")
      }
      let (state, isConfirmed) = (members.map(WatchedMember.init), doubt.isMarked && !isDoubtful)
      if let last, last.members == state, !isConfirmed, last.retryAt.map({ .now < $0 }) ?? true { continue }
      doubt.isMarked = isDoubtful && !filter.trusted
      let input = WatchInput(members: members, doubtful: doubt.isMarked ? true : nil)
      guard let failure = try await runOnce(with: input, isFirst: last == nil) else {
        (last, retryPause) = ((state, nil), .seconds(1))
        continue
      }
      try Task.checkCancellation()
      StandardOutput.exitIfClosed()
      StandardError.say("\(command[0]) \(failure); retrying in \(retryPause.components.seconds) s.")
      let retryAt = ContinuousClock.now + retryPause
      (last, retryPause) = ((state, retryAt), min(retryPause * 2, Self.longestRetryPause))
      Task {
        try await Task.sleep(until: retryAt)
        again.yield()
      }
    }
  }

  /// Fetches all members.
  ///
  /// - Throws: also while the agent is new and alone. An agent without seeds starts a cluster of its own, and finds
  ///   its former peers a moment later.
  private func currentMembers() async throws -> MembersReport {
    let client = try agent.client()
    let all = try await client.members(trusted: filter.trusted)
    guard all.members.count == 1 else { return all }
    let report = try await client.explanation(of: all.members[0].id.description)
    guard let since = report.records.first?.statusSince, since <= report.now,
      .milliseconds(report.now - since) < Self.rejoinTime
    else { return all }
    throw CommandFailure("The agent has just started and lists only itself; waiting up to 10 s for other members.")
  }

  /// Runs the command, and returns why it has failed; nil after a success.
  ///
  /// - Throws: when the first run cannot be started.
  private func runOnce(with list: WatchInput, isFirst: Bool) async throws -> String? {
    let input = try ReportCoding.encode(list) + Data("\n".utf8)
    do {
      let status = try await PipedCommand.run(command, input: input)
      return status == 0 ? nil : "exited with status \(status)"
    } catch {
      guard isFirst else { return String("\(error)".trimmingPrefix("\(command[0]) ").dropLast()) }
      throw error
    }
  }
}

/// What the command reads.
private struct WatchInput: Encodable {
  let members: [MemberReport]
  /// True if the list rests on failures that no other member has confirmed. Otherwise absent.
  let doubtful: Bool?
}

/// The parts of a member whose change runs the command.
private struct WatchedMember: Equatable {
  let id: NodeID
  let endpoint: Endpoint
  let status: MemberStatus
  let flags: [String]
  let impairments: Impairments
  let tags: [String: String]

  init(_ member: MemberReport) {
    (id, endpoint, status, flags, tags) = (member.id, member.endpoint, member.status, member.flags.names, member.tags)
    impairments = member.impairments
  }
}
#endif
