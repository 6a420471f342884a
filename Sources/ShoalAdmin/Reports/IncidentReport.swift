#if Tools
package import Shoal
import ShoalCore

/// `GET /v1/incident`: what members have seen, on one time axis, and its likely causes. Times are seconds since `start`.
package struct IncidentReport: Codable, Sendable, Hashable {
  /// A member whose observations are missing.
  package struct Gap: Codable, Sendable, Hashable {
    package enum Reason: String, Codable, Sendable { case noAnswer, olderRelease, dead }

    package var name: String
    package var reason: Reason
  }

  /// The beginning of the examined time, in milliseconds since 1970 by the reporting member's clock.
  package var start: UInt64
  package var seconds: Double
  /// The names of the members of that time: the coordinators in their order, then the others by seniority.
  package var names: [String] = []
  package var histories: [ObservationHistory]
  package var missing: [Gap] = []
  package var causes: [IncidentCause]
  /// The members that most others held dead, and the coordinators that took over.
  package var deaths: [String] = []
  package var failovers: [String] = []
  /// The reporting member's settings that differ from the default, as `shoal-bench --set` takes them.
  package var settings: [String]
  package var voters: [String] = []
  /// Parts of the cluster that a replay lacks.
  package var notReplayed: [String] = []

  /// Asks the members about the last `seconds`.
  package init(_ mesh: Mesh, seconds: Double) async {
    let start = UInt64(max(0, Double(mesh.facts.clock) - seconds * 1_000))
    (self.start, self.seconds) = (start, seconds)
    let (configuration, living) = (mesh.configuration.settings, mesh.members)
    let answers = await mesh.collectObservations(within: seconds).sorted { $0.member.name < $1.member.name }
    histories = answers.compactMap(\.history)
    let since = mesh.readEngine { engine in living.map { engine.explanation($0.id)?.statusSince ?? 0 } }
    causes =
      IncidentAnalysis(
        histories, living: zip(living, since).map { ($0, $1 > start ? Double($1 - start) / 1_000 : 0) },
        detection: configuration.detection
      ).causes
    settings = zip(Self.settings(of: configuration), Self.settings(of: .lan)).filter(!=).map(\.0)
    if case .voters(let names) = configuration.coordination.quorum { voters = names.sorted() }
    if Set(living.map(\.region)).count > 1 { notReplayed.append("the regions") }
    if !(configuration.detection.suspicionPolicy is LifeguardPolicy) { notReplayed.append("the suspicion policy") }

    let coordinator = count()
    let subjects = Set(histories.flatMap(\.observations).filter { $0.id != nil }.compactMap(\.name))
    let departed = mesh.departed.filter { subjects.contains($0.name) }
    let bySeniority = (living + departed).sorted { $0.seniority < $1.seniority }.map(\.name)
    var seen: Set<String> = []
    names = ([coordinator].compactMap(\.self) + failovers + bySeniority + subjects.sorted() + voters).filter {
      seen.insert($0).inserted
    }
    missing = answers.filter { $0.history == nil }.map {
      Gap(name: $0.member.name, reason: $0.member.recordsObservations ? .noAnswer : .olderRelease)
    }
    missing += Set(deaths).subtracting(living.map(\.name)).sorted().map { Gap(name: $0, reason: .dead) }
  }

  /// All observations in the order of their times, each with its observer.
  package var timeline: [(observer: ObservationHistory, observation: MemberObservation)] {
    histories.flatMap { history in history.observations.map { (history, $0) } }.sorted { $0.1.time < $1.1.time }
  }

  /// Counts deaths and failovers, and returns the first coordinator.
  private mutating func count() -> String? {
    let votes = Dictionary(grouping: histories.compactMap(\.coordinator)) { $0 }
    let timeline = timeline
    let first =
      votes.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key
      ?? timeline.first { $0.observation.kind == .coordinator && $0.observation.name != nil }?.observation.name
    var tally = MajorityTally(coordinator: first)
    for (observer, seen) in timeline {
      let running = histories.count { $0.started <= seen.time && $0.id != seen.id }
      if seen.kind == .coordinator { tally.note(observer.name, follows: seen.name, among: running) }
      guard let subject = seen.name, seen.kind == .died || seen.kind == .cleared else { continue }
      tally.note(subject, isDead: seen.kind == .died, at: observer.name, among: running)
    }
    (deaths, failovers) = (tally.deaths, tally.failovers)
    return first
  }

  private static func settings(of configuration: ShoalCore.CoreConfiguration) -> [String] {
    let (detection, coordination) = (configuration.detection, configuration.coordination)
    let times: [(String, Duration)] = [
      ("detection.probeInterval", detection.probeInterval), ("detection.probeTimeout", detection.probeTimeout),
      ("detection.toleratedFreeze", detection.toleratedFreeze), ("detection.toleratedPause", detection.toleratedPause),
      ("detection.returnProof", detection.returnProof), ("detection.isolationPatience", detection.isolationPatience),
      ("gossip.interval", configuration.gossip.interval), ("coordination.settleTime", coordination.settleTime),
      ("coordination.leaseTime", coordination.leaseTime), ("coordination.voterTimeout", coordination.voterTimeout),
    ]
    let quorum = if case .expectedSize(let size) = coordination.quorum { "expectedSize:\(size)" } else { "none" }
    return times.map { "\($0)=\($1 / .seconds(1))s" }
      + ["coordination.quorum=\(quorum)", "coordination.isEnabled=\(coordination.isEnabled)"]
  }
}

/// One likely cause of what members have seen.
package struct IncidentCause: Codable, Sendable, Hashable {
  package enum Kind: String, Codable, Sendable { case crash, pause, freeze, partition, loss, leave, restart, unknown }

  package var kind: Kind
  /// The affected members. For a partition they are its smaller side, and for loss on all links there are none.
  package var members: [String]
  package var start: Double
  /// Nil for an event of one moment, and for a fault that goes on.
  package var end: Double?
  package var evidence: String
  /// The fault of `shoal-bench run` that comes nearest.
  package var fault: String
}
#endif
