#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalCore
import ShoalOptions

struct WatchCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch",
    abstract: "Run a command with the current members as JSON, now and after each change.",
    discussion: """
      The command reads {"members": [...]} from its standard input, with the fields of "shoal members --json". Without \
      --status, these are the alive and suspect members. The command is started without a shell. A burst of changes leads to one run, and runs never overlap. A run that fails is \
      repeated after 1 s, and then at growing intervals of up to a minute. While the agent is down, nothing runs; \
      the watch reconnects by itself. SIGINT or SIGTERM ends the watch and a running command.

      For a load balancer, use --pool. It lists the members that should get calls, and if too few are available, it \
      keeps the members that served last for a while, and the input then has "held": true.

      If no other member confirms a failure, the agent's own network may be at fault. The input then has "doubtful": true. \
      With --trusted or --pool, such failures do not change the list, and the input has no such mark.

        shoal watch --tag role=web --pool -- /usr/local/bin/update-upstreams
        shoal watch -- jq -c '[.members[].name]'
      """)

  @OptionGroup var agent: AdminOptions

  @OptionGroup var filter: MemberFilter

  @Flag(help: "The pool of the members with the tags: the available ones, or else those that served last.")
  var pool = false

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after \"--\".")
  var command: [String] = []

  /// How long changes are collected before a run.
  private static let burst = Duration.milliseconds(200)
  /// Pause between two looks at a list that is doubtful or held.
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
    guard pool else { return }
    guard filter.statuses.isEmpty, !filter.available, !filter.trusted else {
      throw ValidationError("A pool chooses its members by itself; leave out --status, --available and --trusted.")
    }
    guard Set(filter.tags.map(\.name)).count == filter.tags.count else {
      throw ValidationError("--tag names one tag twice, but a member has only one value for it.")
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
    var last: (state: WatchedState, retryAt: ContinuousClock.Instant?)?
    // Whether the last run was told of doubts, and whether the log was.
    var doubt = (isMarked: false, isLogged: false)
    var lastPool: PoolReport?
    var recheck: Task<Void, Never>?
    var (retryPause, lastObstacle): (Duration, String?) = (.seconds(1), nil)
    for await _ in changes {
      try await Task.sleep(for: Self.burst)
      let list: WatchedList
      do { list = pool ? try await currentPool(after: &lastPool) : try await currentList() } catch {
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
      let (isDoubtful, ignoresDoubts) = (list.isDoubtful, filter.trusted || pool)
      // No event tells that a verdict is confirmed, or that a hold has ended.
      recheck?.cancel()
      recheck =
        !isDoubtful && !list.isHeld
        ? nil
        : Task {
          if (try? await Task.sleep(for: Self.doubtPause)) != nil { again.yield() }
        }
      if ignoresDoubts, exchange(&doubt.isLogged, with: isDoubtful) != isDoubtful {
        StandardError.say(
          isDoubtful
            ? "No other member confirms the failures that the agent sees, or it reaches no voter. Keeping the last trusted list."
            : "The agent's member list is no longer doubtful.")
      }
      let state = WatchedState(members: list.members.map { WatchedMember($0, isInPool: pool) }, isHeld: list.isHeld)
      let isConfirmed = doubt.isMarked && !isDoubtful
      if let last, last.state == state, !isConfirmed, last.retryAt.map({ .now < $0 }) ?? true { continue }
      doubt.isMarked = isDoubtful && !ignoresDoubts
      let input = WatchInput(
        members: list.members, doubtful: doubt.isMarked ? true : nil, held: list.isHeld ? true : nil)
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

  private func currentList() async throws -> WatchedList {
    let report = try await currentMembers()
    return WatchedList(members: filter.select(from: report).members, isDoubtful: report.doubtful == true)
  }

  /// Fetches the pool. An agent that has restarted does not know the members that served last, so the watch holds them.
  ///
  /// - Parameter last: the latest pool that an agent has vouched for.
  private func currentPool(after last: inout PoolReport?) async throws -> WatchedList {
    let report = try await agent.client().pool(tagged: filter.tags.map { ($0.name, $0.value) })
    if report.unknownFor != nil, let last, last.agent != report.agent {
      let held = last.members.filter { report.withdrawn?.contains($0.name) != true }
      return WatchedList(members: held, isDoubtful: report.doubtful, isHeld: !held.isEmpty)
    }
    if report.members.allSatisfy(\.isSelf) { _ = try await currentMembers() }
    last = report
    return WatchedList(members: report.members, isDoubtful: report.doubtful, isHeld: report.held)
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
  /// True if a pool keeps members that are not available. Otherwise absent.
  let held: Bool?
}

private struct WatchedList {
  let members: [MemberReport]
  let isDoubtful: Bool
  var isHeld = false
}

/// What runs the command when it changes.
private struct WatchedState: Equatable {
  let members: [WatchedMember]
  let isHeld: Bool
}

/// The parts of a member whose change runs the command.
private struct WatchedMember: Equatable {
  let id: NodeID
  let endpoint: Endpoint
  let tags: [String: String]
  // A pool's members all get calls, so their states do not count there.
  var status: MemberStatus?
  var flags: [String] = []
  var impairments: Impairments = []

  init(_ member: MemberReport, isInPool: Bool) {
    (id, endpoint, tags) = (member.id, member.endpoint, member.tags)
    guard !isInPool else { return }
    (status, flags, impairments) = (member.status, member.flags.names, member.impairments)
  }
}
#endif
