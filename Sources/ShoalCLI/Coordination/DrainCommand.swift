#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalCore
import ShoalInput
import ShoalOptions

struct DrainCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Prepare a member for maintenance by moving its work to other members.",
    discussion: """
      The member steps down as coordinator (leader), hands over its partitions and its vote, and gets no new work. A \
      coordinator's term lasts until its jobs have ended; at the timeout they are cancelled. The command waits \
      until the drain is complete. It exits with status 1 if no member can take the partitions, or if nothing has \
      moved for a minute. Without a name, it drains the agent that it connects to. Needs that agent's token.

        shoal drain --timeout 60
        shoal drain db-2 --persist --reason "new disk"
      """)

  @Argument(
    help: "A live member's name, or at least the first eight digits of its ID. Default: the agent at --admin.")
  var node: String?

  @OptionGroup var agent: AdminOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long the coordinator's jobs may run on: 0 to 3600; default: 30.", valueName: "seconds"),
    transform: UnitParser.seconds)
  var timeout = DrainReport.standardTimeout / .seconds(1)

  @Option(help: ArgumentHelp("A note for other operators, which \"shoal why\" shows.", valueName: "text"))
  var reason: String?

  @Flag(help: "Stay drained through restarts, until \"shoal undrain\". The member needs a state file.")
  var persist = false

  @Flag(help: "Print the final state as JSON.")
  var json = false

  func validate() throws {
    guard (0...3_600).contains(timeout) else { throw ValidationError("--timeout is \(timeout); give 0 to 3600.") }
  }

  func run() async throws {
    let client = try agent.client()
    guard let node else {
      let first = try await agent.ask("to drain", timeout: .seconds(15)) {
        try await $0.drain(timeout: timeout, reason: reason, persists: persist)
      }
      await warnIfLastInPool(first.name, by: client)
      return try await follow(first) { try await client.drainProgress() }
    }
    let first = try await agent.ask("to drain \(node)", timeout: .seconds(15)) {
      try await $0.drain(node, timeout: timeout, reason: reason, persists: persist)
    }
    await warnIfLastInPool(first.name, by: client)
    var isKnown = false
    try await follow(first) {
      // The agent learns by gossip that the member drains, which may take a moment.
      let report = try await client.drainProgress(of: node)
      isKnown = isKnown || report.draining
      return isKnown ? report : first
    }
  }

  /// Warns if no other member with the drained member's tag `role` can take its calls.
  private func warnIfLastInPool(_ name: String, by client: AdminClient) async {
    let members = await client.livingMembers()
    guard let role = members.first(where: { $0.name == name })?.tags["role"], !role.isEmpty else { return }
    let others = members.filter { $0.name != name && $0.tags["role"] == role }
    guard !others.contains(where: \.isAvailable) else { return }
    StandardError.say("No other member with role=\(role) is available. \"shoal undrain \(name)\" ends the drain.")
  }

  /// Time without progress after which the command stops waiting for a handover.
  private static let patience = Duration.seconds(60)

  /// Shows progress until the member has handed over its work, or until an operator ends the drain.
  private func follow<Report: DrainState>(_ first: Report, next: () async throws -> Report) async throws {
    var (report, movedAt) = (first, ContinuousClock.now)
    while report.draining, report.coordinating || report.handover?.pending == true && .now < movedAt + Self.patience {
      StandardError.progress(report.sentence)
      try await Task.sleep(for: .milliseconds(200))
      let later = try await next()
      if later.coordinating || later.handover != report.handover { movedAt = .now }
      report = later
    }
    StandardError.clear()
    try StandardOutput.say(report, asJSON: json, or: report.sentence)
    guard report.draining else { throw CommandFailure("\(report.name) was undrained meanwhile.") }
    guard report.handover?.pending != true else {
      throw CommandFailure("No progress for a minute. The drain continues; \"shoal status\" says what is wrong.")
    }
    guard report.handover?.partitions ?? 0 == 0 else {
      throw CommandFailure(
        "No member can take the partitions of \(report.name), so do not delete its data. Start or undrain another member."
      )
    }
    guard report.handover?.keepsVote == true else { return }
    StandardError.say(
      "\(report.name) keeps its vote, which no other member can take now. While it is down, a voter is missing.")
  }
}

/// How far the drain of the asked agent or of another member has come.
private protocol DrainState: Codable {
  var name: String { get }
  var draining: Bool { get }
  var coordinating: Bool { get }
  var handover: HandoverReport? { get }
  var sentence: String { get }
}

extension DrainReport: DrainState {}

extension RemoteDrainReport: DrainState {
  fileprivate var coordinating: Bool { false }
}

struct UndrainCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undrain",
    abstract: "End a drain, so that the member takes work again.",
    discussion: """
      Without a name, the command applies to the agent that it connects to. Needs that agent's token.

        shoal undrain db-2
      """)

  @Argument(
    help: "A live member's name, or at least the first eight digits of its ID. Default: the agent at --admin.")
  var node: String?

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    if let node {
      let report = try await agent.ask("to undrain \(node)", timeout: .seconds(15)) {
        try await $0.drain(node, timeout: nil)
      }
      return try await say(report)
    }
    try await say(agent.ask("to undrain", timeout: .seconds(15)) { client in try await client.undrain() })
  }

  /// Prints the report. A member that is not healthy is not said to be in service.
  private func say(_ report: some DrainState) async throws {
    let name = report.name
    let member = try await agent.client().livingMembers().first { $0.name == name }
    let isHealthy = member?.impairments.isEmpty ?? true
    let doubt = "\(name) is no longer drained, but is not healthy yet. \"shoal why \(name)\" has the reason."
    try StandardOutput.say(report, asJSON: json, or: isHealthy ? report.sentence : doubt)
  }
}

extension AdminClient {
  /// The living members, for a remark on an action that has succeeded. Empty if the agent does not list them.
  fileprivate func livingMembers() async -> [Member] {
    let members = (try? await members())?.members ?? []
    return members.map(\.member).filter(\.status.isLiving)
  }
}
#endif
