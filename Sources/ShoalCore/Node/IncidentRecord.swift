/// What the members have seen, on one time axis, and the facts that an analysis and a replay need. Times are seconds
/// since `start`. Optional fields are absent in the JSON of release 0.5.
package struct IncidentRecord: Codable, Sendable, Hashable {
  /// A member whose observations are missing.
  package struct Gap: Codable, Sendable, Hashable {
    package enum Reason: String, Codable, Sendable { case noAnswer, olderRelease, dead }

    package var name: String
    package var reason: Reason

    package init(name: String, reason: Reason) { (self.name, self.reason) = (name, reason) }
  }

  /// A process that the reporting member knows.
  package struct Process: Codable, Sendable, Hashable {
    package var name: String
    package var id: NodeID
    package var status: String
    /// Since when the process has its status; 0 if that is longer ago.
    package var since: Double
    /// The zone, after its region if it has one.
    package var zone: String?
    /// `worker` or `notEligible` for a member that never coordinates.
    package var role: String?
    /// The tag `role`, which names the member's pool.
    package var pool: String?
  }

  /// Longest time that members are asked about, in seconds: one week.
  package static let longestSpan = 604_800

  /// The beginning of the examined time, in milliseconds since 1970 by the reporting member's clock.
  package var start: UInt64
  package var seconds: Double
  /// The name of the member that has asked the others.
  package var reporter: String?
  /// The living members, and those that have departed within the examined time; oldest first.
  package var processes: [Process]?
  package var histories: [ObservationHistory]
  /// The events that the reporting agent has taken over from others, for the time before the earliest history.
  package var inherited: [MemberObservation]?
  package var missing: [Gap]
  /// The settings that differ from the default, as `shoal-bench --set` takes them.
  package var settings: [String]
  package var voters: [String] = []
  /// Parts of the cluster that a replay lacks.
  package var notReplayed: [String] = []

  /// - Parameters:
  ///   - end: the time of the question, in milliseconds since 1970.
  ///   - answers: each asked member, with nil if it has not answered.
  package init(
    seconds: Double, until end: UInt64, answers: [(member: Member, history: ObservationHistory?)],
    at engine: borrowing Engine, configuration: CoreConfiguration
  ) {
    let start = UInt64(max(0, Double(end) - seconds * 1_000))
    let answers = answers.sorted { $0.member.name < $1.member.name }
    (self.start, self.seconds, reporter) = (start, seconds, engine.myself.name)
    histories = answers.compactMap(\.history)
    missing = answers.filter { $0.history == nil }.map {
      Gap(name: $0.member.name, reason: .noAnswer)
    }
    var processes: [Process] = []
    let living = engine.members(living: true)
    for member in (living + engine.members(living: false)).sorted(by: { $0.seniority < $1.seniority }) {
      let since = engine.explanation(member.id)?.statusSince ?? 0
      guard member.status.isLiving || since > start else { continue }
      let isBarred =
        member.record.profile?.isEligible == false
        || member.record.profile == nil && member.flags.contains(.notEligible) || member.role != .member
      processes.append(
        Process(
          name: member.name, id: member.id, status: member.status.name,
          since: since > start ? Double(since - start) / 1_000 : 0, zone: member.zoneTitle,
          role: member.quorumRole == .worker ? "worker" : isBarred ? "notEligible" : nil,
          pool: member.tags["role"].flatMap { $0.isEmpty ? nil : $0 }))
    }
    self.processes = processes
    var ruling = configuration
    ruling.coordination.quorum = engine.quorum
    settings = ProtocolSetting.replayed(of: ruling)
    if case .voters(let names) = engine.quorum { voters = names.sorted() }
    if Set(living.map(\.region)).count > 1 { notReplayed.append("the regions") }
    if !(configuration.detection.suspicionPolicy is LifeguardPolicy) { notReplayed.append("the suspicion policy") }
    if engine.policy != .oldest { notReplayed.append("the election policy \(engine.policy.name)") }
    if configuration.features != .all { notReplayed.append("the features that are switched off") }
  }
}

extension Member {
  /// The member's zone, after its region if it has one, since regions may have zones of the same names.
  package var zoneTitle: String? { zone.map { zone in region.map { "\($0)/\(zone)" } ?? zone } }
}
