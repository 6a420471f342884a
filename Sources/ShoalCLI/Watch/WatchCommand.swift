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
      The command reads {"members": [...]} from its standard input, with the fields of "shoal members --json". It is \
      started without a shell. A burst of changes leads to one run, and runs never overlap. A run that fails is \
      repeated after 1 s, and then at growing intervals of up to a minute. While the agent is down, nothing runs; \
      the watch reconnects by itself. SIGINT or SIGTERM ends the watch and a running command.

        shoal watch --tag role=web -- /usr/local/bin/update-upstreams
        shoal watch -- jq -c '[.members[].name]'
      """)

  @OptionGroup var agent: AdminOptions

  @OptionGroup var filter: MemberFilter

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after \"--\".")
  var command: [String] = []

  /// How long changes are collected before a run.
  private static let burst = Duration.milliseconds(200)
  /// Pause between two attempts to reach the agent.
  private static let reconnectPause = Duration.milliseconds(500)
  /// An agent sends its status every second. After this time without any, the watch connects anew.
  private static let longestSilence = Duration.seconds(5)
  /// How long a restarted agent that lists only itself gets to find its cluster again, before its list counts.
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
    var handled: [WatchedMember]?
    var (hasStarted, retryPause) = (false, Duration.seconds(1))
    var rejoin = RejoinWait()
    for await _ in changes {
      try await Task.sleep(for: Self.burst)
      guard let all = try? await agent.client().members().members, !rejoin.holdsBack(all, for: Self.rejoinTime) else {
        try await Task.sleep(for: Self.reconnectPause)
        again.yield()
        continue
      }
      let members = filter.select(from: all)
      let state = members.map(WatchedMember.init)
      guard state != handled else { continue }
      let failure: String
      do throws(ProcessSpawner.Failure) {
        let input = (try? ReportCoding.encode(["members": members])) ?? Data()
        let status = try await PipedCommand.run(lastArguments: command.count, input: input + Data("\n".utf8))
        hasStarted = true
        if status == 0 {
          (handled, retryPause) = (state, .seconds(1))
          continue
        }
        failure = "exited with status \(status)"
      } catch {
        failure = "could not be run: \(error)"
        guard hasStarted else {
          throw CommandFailure(
            "\(command[0]) \(failure).", status: error.number == ENOENT ? .noSuchCommand : .unusableCommand)
        }
      }
      try Task.checkCancellation()
      StandardError.say("\(command[0]) \(failure); retrying in \(retryPause.components.seconds) s.")
      // The failed run may have applied a part of its list, so the former list needs a run again, too.
      handled = nil
      try await Task.sleep(for: retryPause)
      retryPause = min(retryPause * 2, Self.longestRetryPause)
      again.yield()
    }
  }
}

/// The parts of a member whose change runs the command.
private struct WatchedMember: Equatable {
  let id: NodeID
  let endpoint: Endpoint
  let status: MemberStatus
  let flags: [String]
  let tags: [String: String]

  init(_ member: MemberReport) {
    (id, endpoint, status, flags, tags) = (member.id, member.endpoint, member.status, member.flags.names, member.tags)
  }
}

/// Holds back the list of a restarted agent while that agent is alone. An agent without seeds starts a cluster of its
/// own, and finds its former peers a moment later.
private struct RejoinWait {
  /// The process that last listed other live members.
  private var connected: NodeID?
  private var aloneSince: ContinuousClock.Instant?

  mutating func holdsBack(_ members: [MemberReport], for limit: Duration) -> Bool {
    let agent = members.first(where: \.isSelf)?.id
    if members.contains(where: { !$0.isSelf && $0.status.isLiving }) {
      (connected, aloneSince) = (agent, nil)
      return false
    }
    if connected == agent { connected = nil }
    guard connected != nil else { return false }
    let since = aloneSince ?? .now
    aloneSince = since
    return .now < since + limit
  }
}
#endif
