/// Facts about one member that others do not see in its record.
package struct PeerFacts: Codable, Sendable, Hashable {
  /// When the member's process started, in milliseconds since 1970 by its own clock.
  package var started: UInt64
  /// The member's clock at the moment of the answer, in milliseconds since 1970.
  package var clock: UInt64
  /// Memory that the member's entries of stores take up, in bytes; nil without stores.
  package var storeBytes: Int?
  package var storeLimit: Int?
  /// Number of files with entries that the member has set aside; nil from members of Shoal 0.3.
  package var setAsideFiles: Int?
  /// The member's actors by type; nil when its process has no actor system.
  package var actors: [ActorFacts]?
  /// A hash of the living members and their records, as the member knows them; nil from members of Shoal 0.3.
  package var fingerprint: UInt64?
  /// Nil from members of Shoal 0.3.
  package var load: MemberLoad?
  /// Why the member would fail to start with its present files; nil if it knows of no reason.
  package var startFailure: String?
  /// Nil without a health check.
  package var check: HealthCheckFacts?
  /// Nil unless an operator has drained the member.
  package var drain: DrainNote?
}

/// The results of a member's health check since its process started.
package struct HealthCheckFacts: Codable, Sendable, Hashable {
  package var runs: UInt64 = 0
  package var failures: UInt64 = 0
  /// The error of the latest check that failed; nil if none has.
  package var lastFailure: String?
  /// When that check ended, in milliseconds since 1970 by the member's clock.
  package var lastFailureAt: UInt64?
}

/// How busy a member is.
package struct MemberLoad: Codable, Sendable, Hashable {
  /// Processor time of the member's process for each second, over the last five to ten seconds: 1 is one busy core.
  package var cpu: Double?
  /// Resident memory of the member's process, in bytes.
  package var memoryBytes: Int?
  /// Requests that the member is answering, and calls to stores for which it waits.
  package var openCalls: Int
}
