/// Parts of the protocol that can be switched off one by one, so that a simulation can show what each is worth.
///
/// All are on in `.lan`, `.wan` and `.local`; all are off in `.classic`. Members with different features understand
/// each other.
public struct Features: OptionSet, Hashable, Sendable, BitwiseCopyable {
  public let rawValue: UInt32
  public init(rawValue: UInt32) { self.rawValue = rawValue }

  // MARK: Failure detection

  /// In each probe period, all members compute the same plan of probes, so that each member is probed exactly once.
  public static let alignedProbing = Features(rawValue: 1 << 0)
  /// Timeouts follow the measured round trip (Jacobson/Karels); a silent target is pinged again before other members
  /// are asked to ping it.
  public static let adaptiveTimeout = Features(rawValue: 1 << 1)
  /// A silent target is also probed over TCP.
  public static let streamPing = Features(rawValue: 1 << 2)
  /// A member that was asked to ping a suspect and heard nothing counts as a witness of the suspicion.
  public static let nackWitnesses = Features(rawValue: 1 << 3)
  /// A suspect has a few seconds to answer, whatever the size of the cluster.
  public static let shortWindow = Features(rawValue: 1 << 4)
  /// A member tells others of a suspicion only shortly before it declares the suspect dead. Until then, it goes on
  /// probing the suspect.
  public static let privatePhase = Features(rawValue: 1 << 5)
  /// A suspect is declared dead only after a last probe in which another member hears nothing either.
  public static let jury = Features(rawValue: 1 << 6)
  /// A member that was itself stalled gives others more time, instead of suspecting them.
  public static let stallGuard = Features(rawValue: 1 << 7)
  /// A member that hears no other member accuses none for a while, since it may be cut off itself.
  public static let isolation = Features(rawValue: 1 << 8)
  /// Flap damping: a member that loses its link again soon after a return must wait longer each time before it returns.
  public static let accusationBudget = Features(rawValue: 1 << 9)

  /// A connection that is refused (the process is gone), or accepted and silent (it is paused), counts as evidence
  /// against a member.
  public static let streamEvidence = Features(rawValue: 1 << 10)

  /// Members probe their own region, and treat a cut between regions as one event. Updates enter each region and each
  /// zone once. Has no effect while no member has a tag `region` or `zone`.
  public static let regions = Features(rawValue: 1 << 11)

  // MARK: Gossip

  /// New updates spread along a tree of members with acknowledgements, so that each member gets about one copy.
  public static let rangeTree = Features(rawValue: 1 << 16)
  /// Anti-entropy by digests: members whose views differ first compare hashes of parts of their member lists. Then they
  /// exchange only the parts that differ, instead of the whole lists.
  public static let digestRepair = Features(rawValue: 1 << 17)
  /// A busy seed node sends joiners to other members for the member list.
  public static let joinRedirect = Features(rawValue: 1 << 18)
  /// A member that admits several newcomers at a time announces them together: in one datagram, or in bulk over TCP.
  public static let batchedAnnouncements = Features(rawValue: 1 << 19)
  /// When anti-entropy reports a member as dead, the member is pinged before the report is believed. Without this
  /// feature, the member is only suspected.
  public static let hearsayVerification = Features(rawValue: 1 << 20)

  /// Members fetch metadata from any member that has a copy, and from its owner only when that fails.
  public static let metadataFromHolders = Features(rawValue: 1 << 21)

  /// Every feature under the name that the command line takes.
  public static let named: [(name: String, feature: Features)] = [
    ("aligned-probing", .alignedProbing), ("adaptive-timeout", .adaptiveTimeout), ("stream-ping", .streamPing),
    ("stream-evidence", .streamEvidence),
    ("nack-witnesses", .nackWitnesses), ("short-window", .shortWindow), ("private-phase", .privatePhase),
    ("jury", .jury), ("stall-guard", .stallGuard), ("isolation", .isolation),
    ("accusation-budget", .accusationBudget), ("range-tree", .rangeTree), ("digest-repair", .digestRepair),
    ("join-redirect", .joinRedirect), ("batched-announcements", .batchedAnnouncements),
    ("hearsay-verification", .hearsayVerification), ("metadata-from-holders", .metadataFromHolders),
    ("regions", .regions),
  ]

  /// Every feature. Real members have all of them.
  public static let all: Features = named.reduce(into: []) { $0.formUnion($1.feature) }
}
