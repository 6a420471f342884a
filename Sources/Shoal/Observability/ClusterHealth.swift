import ShoalCore

/// The health of a cluster as one member sees it, and what to do about problems.
///
/// ```swift
/// let health = mesh.health
/// if health.level != .well { logger.warning("\(health.summary)") }
/// ```
public struct ClusterHealth: Sendable, Hashable {
  /// How serious a problem is.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Level: Int, Sendable, Hashable, Comparable, CaseIterable {
    /// Healthy: everything works.
    case well
    /// Everything works, but the next failure may change that.
    case degraded
    /// Unhealthy: something does not work.
    case failing

    public static func < (left: Level, right: Level) -> Bool { left.rawValue < right.rawValue }

    /// `well`, `degraded` or `failing`, as JSON shows it. The command line prints `healthy` for `well`.
    public var name: String { "\(self)" }
  }

  /// One problem, described in sentences for people.
  public struct Finding: Sendable, Hashable {
    /// How serious the problem is.
    public let level: Level
    /// What is wrong.
    public let cause: String
    /// The consequence for users of the cluster.
    public let effect: String
    /// What to do next.
    public let remedy: String

    /// Creates a finding, for `MeshPlugin.healthFindings`. Each text is a sentence with a full stop.
    public init(level: Level, cause: String, effect: String, remedy: String) {
      (self.level, self.cause, self.effect, self.remedy) = (level, cause, effect, remedy)
    }
  }

  /// All problems, the worst first.
  public let findings: [Finding]
  /// The summary for a healthy cluster.
  private let praise: String

  /// The level of the worst finding.
  public var level: Level { findings.first?.level ?? .well }

  /// The worst finding with its remedy, or a sentence that says that the cluster is healthy. One line.
  public var summary: String {
    guard let worst = findings.first else { return praise }
    let others = findings.count - 1
    let rest = others == 0 ? "" : " (\(others) more \(others == 1 ? "finding" : "findings"))"
    return "\(worst.cause) \(worst.effect) \(worst.remedy)\(rest)"
  }

  package init(_ facts: ClusterHealthInputs) {
    var all = facts.ownFindings
    // A process that is cut off, or has not joined yet, knows nothing about other members, so only its own problems are
    // listed.
    if all.allSatisfy({ $0.level < .failing }) {
      all +=
        facts.application.findings(at: facts.name) + facts.regions.findings
        + facts.voterFindings + [facts.coordinatorFinding].compactMap(\.self)
        + facts.layers.regionFindings + facts.regions.tagFindings + facts.layers.findings + facts.memberFindings
      all += facts.poolFindings + [facts.rulesFinding].compactMap(\.self)
    }
    all += [facts.foreignFinding].compactMap(\.self)
    all = facts.identities.causes + all + facts.identities.warnings
    findings = all.enumerated().sorted { ($1.element.level, $0.offset) < ($0.element.level, $1.offset) }.map(\.element)
    praise = facts.praise + (facts.layers.caveat.map { " \($0)" } ?? "")
  }
}
