#if Tools
package import Shoal
import ShoalStore

/// `POST /v1/drain`, `POST /v1/undrain` and `GET /v1/drain`: how far a drain has come.
package struct DrainReport: Codable, Sendable, Hashable {
  /// Default time for which a draining coordinator waits until its fencing tokens are returned.
  package static let standardTimeout = Duration.seconds(30)

  package var name: String
  package var draining: Bool
  package var coordinating: Bool
  /// Number of fencing tokens in use that the member has issued as coordinator.
  package var openTokens: Int
  /// Longest time that the member may still coordinate, in seconds; nil when the drain does not wait for fencing
  /// tokens.
  package var secondsLeft: Double?
  /// What the member has not handed over yet; nil unless it drains.
  package var handover: HandoverReport?
  /// The operator's reason for the drain; nil if none was given.
  package var reason: String?
  /// True if the drain lasts through restarts; otherwise nil.
  package var persists: Bool?

  package init(_ mesh: Mesh) {
    let progress = mesh.drainProgress
    name = mesh.myself.name
    draining = progress.isDraining
    coordinating = progress.isCoordinator
    openTokens = progress.openTokens
    (reason, persists) = (progress.reason, progress.persists ? true : nil)
    secondsLeft = progress.timeLeft.map { $0 / .seconds(1) }
    handover = draining ? HandoverReport(of: mesh.myself, in: mesh) : nil
  }

  /// The report in a plain sentence, for operators.
  package var sentence: String {
    switch (draining, coordinating) {
    case (true, true):
      "\(name) is draining and is still the coordinator: \(openTokens) fencing tokens are in use\(limit)."
    case (true, false): HandoverReport.sentence(handover, of: name)
    case (false, true): "\(name) is in service, and is the coordinator."
    case (false, false): "\(name) is in service."
    }
  }

  private var limit: String { secondsLeft.map { ", \(Int($0.rounded(.up))) s left" } ?? "" }
}

/// Answer to `POST /v1/members/{name}/drain` and `undrain`, once that member has begun to drain or has ended its drain.
package struct RemoteDrainReport: Codable, Sendable, Hashable {
  package var name: String
  package var draining: Bool
  /// What the member has not handed over yet; nil unless it drains.
  package var handover: HandoverReport?

  /// The report in a plain sentence, for operators.
  package var sentence: String {
    draining ? HandoverReport.sentence(handover, of: name) : "\(name) is back in service."
  }
}

/// What a draining member has not handed over to other members yet.
package struct HandoverReport: Codable, Sendable, Hashable {
  /// Number of partitions whose data the cluster still needs from the member.
  package var partitions: Int
  /// Whether the member still has a vote that another member can take.
  package var vote: Bool
  /// Whether other members are taking over. False when they have, or when none can.
  package var pending: Bool
  /// True if the member goes on voting, because no other member can take its vote; otherwise nil.
  package var keepsVote: Bool?

  init(of member: Member, in mesh: Mesh) {
    let rest = mesh.handover(of: member)
    (partitions, vote, pending) = (rest.partitions, rest.hasVote, rest.isPending)
    keepsVote = !rest.hasVote && mesh.seats.contains { $0.name == member.name } ? true : nil
  }

  /// Says whether a member is drained, or what it still has. Older agents report no handover.
  fileprivate static func sentence(_ rest: HandoverReport?, of name: String) -> String {
    guard let rest else { return "\(name) is draining." }
    let parts = [rest.partitions > 0 ? "\(rest.partitions) partitions" : nil, rest.vote ? "a vote" : nil]
      .compactMap(\.self)
    guard !parts.isEmpty else { return "\(name) is \(rest.pending ? "draining" : "drained")." }
    let obstacle = rest.pending ? "" : ", which no other member can take now"
    return "\(name) is draining. It still has \(parts.joined(separator: " and "))\(obstacle)."
  }
}

/// Answer to `POST /v1/abdicate`, once the next term has started, or after 10 s without a coordinator.
package struct StepDownReport: Codable, Sendable, Hashable {
  package var name: String
  /// The next coordinator; nil when there was none in time.
  package var coordinator: TermReport?
}

/// Answer to `POST /v1/elect`, once the reporting member follows the new coordinator.
package struct ElectionReport: Codable, Sendable, Hashable {
  package var reign: TermReport
}

/// Answer to `POST /v1/members/{name}/evict`, which removes a member for good.
package struct EvictionReport: Codable, Sendable, Hashable {
  package var name: String
  /// The evicted member's NodeID: 32 hexadecimal digits.
  package var id: String
  /// The member's status before the eviction: alive, suspect or dead.
  package var status: String

  package init(_ member: Member) {
    name = member.name
    id = member.id.description
    status = member.status.name
  }
}

/// Answer to `POST /v1/reload`: the settings that have changed.
package struct ReloadReport: Codable, Sendable, Hashable {
  package var name: String
  /// Settings that have changed and hold from now on.
  package var applied: [String]
  /// Settings that have changed in the file and hold after a restart.
  package var waiting: [String]

  package init(name: String, applied: [String], waiting: [String]) {
    self.name = name
    self.applied = applied
    self.waiting = waiting
  }

  /// The report in a plain sentence, for operators.
  package var sentence: String {
    let now =
      applied.isEmpty
      ? "\(name) reloaded its settings; no reloadable setting changed"
      : "\(name) reloaded its settings, and applied the change of \(list(applied))"
    return now + (waiting.isEmpty ? "." : "; a restart is needed for \(list(waiting)).")
  }

  private func list(_ names: [String]) -> String { names.joined(separator: ", ") }
}

/// Answer to `POST /v1/tags`, which changes the tags of the agent.
package struct TagsReport: Codable, Sendable, Hashable {
  package var name: String
  /// All tags that the member has now.
  package var tags: [String: String]
}

/// Answer to `POST /v1/join`, once the agent and the seed node are in one cluster.
package struct JoinReport: Codable, Sendable, Hashable {
  package var name: String
  package var seed: MemberReport
}

/// `GET /v1/log` and `POST /v1/log`: the log topics that are on at the agent.
package struct DebugLogTopicsReport: Codable, Sendable, Hashable {
  package static let allTopics = LogTopic.allCases.map(\.rawValue).joined(separator: ", ")

  package var name: String
  package var topics: [String]

  init(_ mesh: Mesh) {
    (name, topics) = (mesh.myself.name, LogTopic.allCases.filter(mesh.logTopics.contains).map(\.rawValue))
  }
}

/// Answer to `POST /v1/restore/entries`.
package struct RestoreReport: Codable, Sendable, Hashable {
  /// Number of entries that had not expired.
  package var entries: Int
}
#endif
