import Shoal
import Synchronization

/// What has gone wrong with a replica.
struct ReplicaTrouble {
  var diskFailure: String?
  /// Whether a repair has failed in a way that waiting does not mend.
  var hasFailedRepair = false
  private(set) var refusals = 0
  /// When an update was last refused for its size.
  private(set) var fullAt: MeshClock.Instant?
  /// The number of writes that compactions have dropped, and when that last happened.
  private(set) var dropped: (count: Int, time: MeshClock.Instant)?

  mutating func noteDropped(_ count: Int, at now: MeshClock.Instant) { dropped = ((dropped?.count ?? 0) + count, now) }

  mutating func noteRefusal(_ error: ReplicationError, at now: MeshClock.Instant) {
    refusals += 1
    if error.code == .tooLarge { fullAt = now }
  }
}

/// A replica's part in its member's health, metrics and restarts.
extension Replicator {
  private var isLoading: Bool { replica.loading == nil && !trouble.withLock(\.hasFailedRepair) }
  private var unreadableCount: Int { (replica.current.value as? any HasEntries)?.unreadableCount ?? 0 }

  var healthFindings: [ClusterHealth.Finding] {
    let (trouble, value) = (trouble.withLock(\.self), "the replicated value \(settings.name)")
    var findings: [ClusterHealth.Finding] = []
    func add(_ cause: String, _ effect: String, _ remedy: String) {
      findings.append(.init(level: .degraded, cause: cause, effect: effect, remedy: remedy))
    }
    if !replica.isLoaded {
      let remedy =
        isLoading
        ? "Wait before you restart another member."
        : "See the log; use one type on all members, within messaging.messageLimit."
      add("This member has not loaded \(value).", "Reads may see an empty value.", remedy)
    }
    if let failure = trouble.diskFailure {
      add(
        "This member cannot save \(value): \(failure).", "A restart of all members loses updates.", "Repair the disk.")
    }
    if let time = trouble.fullAt, mesh.clock.now - time < .seconds(60) {
      add("An update of \(value) was too large.", "It was refused.", "Remove entries, or raise sizeLimit.")
    }
    if let time = trouble.dropped?.time, mesh.clock.now - time < .seconds(60) {
      add(
        "A compaction has dropped writes of \(value) that this member had.",
        "They are lost, unless another member had replaced them.", "Find them in the log, and repeat them.")
    }
    if case let count = unreadableCount, count > 0 {
      add(
        "This release cannot decode \(count) \(count == 1 ? "entry" : "entries") of \(value).",
        "Reads here skip them; they are kept and passed on.", "Upgrade this member, or replace the entries.")
    }
    return findings
  }

  var reportedMetrics: [MeshMetric] {
    let trouble = trouble.withLock(\.self)
    let metrics: [(String, MeshMetric.Kind, String, Int)] = [
      ("loaded", .gauge, "1 once this replica has loaded the value.", replica.isLoaded ? 1 : 0),
      ("unreadable_entries", .gauge, "CRDT entries that this release cannot decode.", unreadableCount),
      ("refused_updates", .counter, "CRDT updates that were rejected.", trouble.refusals),
      (
        "dropped_writes", .counter, "CRDT writes that were lost to a compaction of metadata.",
        trouble.dropped?.count ?? 0
      ),
    ]
    return metrics.map { MeshMetric(name: "shoal_crdt_\($0)", kind: $1, help: $2, value: Double($3)) }
  }

  /// Until this replica has loaded the value, any other member may have the only one.
  var restartRisks: [NodeID: String] {
    guard isLoading, settings.prune == nil else { return [:] }
    let reason = "\(mesh.myself.name) has not loaded the replicated value \(settings.name) yet"
    return mesh.members.reduce(into: [:]) { if $1.id != mesh.id { $0[$1.id] = reason } }
  }
}
