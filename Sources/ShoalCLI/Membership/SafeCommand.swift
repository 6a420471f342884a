#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions

struct SafeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "safe",
    abstract: "Check whether a member can be restarted safely now.",
    discussion: """
      A restart is safe if it does not break the quorum, other live members have complete replicas of all the \
      member's keys, it is not the last healthy member of its tag role, and it knows of no reason why it would not \
      start again. With --wait, the command \
      returns once that has been true for five seconds. Without a name, it checks whether any single member can be \
      restarted. Exits with status 1 if the restart is not safe.

        shoal safe db-2 --wait && ssh db-2 systemctl restart shoal
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: ArgumentHelp("The member's name.", valueName: "name"))
  var member: String?

  @Flag(help: "Wait until the restart is safe.")
  var wait = false

  @Option(
    help: ArgumentHelp("How long to wait; default: 600.", valueName: "seconds"),
    transform: UnitParser.seconds)
  var timeout = 600.0

  /// How long a restart must have been safe before `--wait` ends. Members take a moment to notice a crash.
  private static let settledTime = Duration.seconds(5)

  func run() async throws {
    let client = try agent.client()
    let start = ContinuousClock.now
    var safeSince: ContinuousClock.Instant?
    while true {
      let risk: String?
      do { risk = try await client.risk(of: member) } catch {
        // With `--wait`, the command tries again after these errors, since the agent or the member may be restarting.
        guard wait, [AdminError.Code.notJoined, .noAgent, .unknownMember].contains(error.code), isEarly(start) else {
          throw error
        }
        risk = error.message
      }
      let now = ContinuousClock.now
      safeSince = risk == nil ? safeSince ?? now : nil
      if let safeSince, !wait || now >= safeSince + Self.settledTime {
        try StandardOutput.say("\(member ?? "Any one member") may be restarted.")
        if member == nil { await warnOfLastGoodMembers(by: client) }
        return await warnWithoutQuorum(by: client)
      }
      guard wait, isEarly(start) else {
        let sentence = member.map { "\($0) should not be restarted now" } ?? "No member should be restarted now"
        throw CommandFailure("\(sentence): \(risk ?? "it has been safe for less than five seconds").", status: .failure)
      }
      try await Task.sleep(for: .milliseconds(500))
    }
  }

  /// The check without a name ignores services, because it is also the probe of a rollout that may mend them.
  private func warnOfLastGoodMembers(by client: AdminClient) async {
    for pool in (try? await client.health())?.pools ?? [] {
      if let name = pool.lastGood { StandardError.say("But do not restart \(name): \(pool.restartRisk).") }
    }
  }

  private func warnWithoutQuorum(by client: AdminClient) async {
    guard let report = try? await client.coordinator(), report.quorum == nil else { return }
    StandardError.say(
      "The cluster has no quorum setting, so this check cannot tell that a member is missing. "
        + "Wait until \"shoal members\" lists each restarted member.")
  }

  private func isEarly(_ start: ContinuousClock.Instant) -> Bool { .now < start + .seconds(timeout) }
}
#endif
