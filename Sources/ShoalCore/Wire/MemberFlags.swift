/// The flags in a member's record: what keeps it from coordinating, and whether it is leaving.
public struct MemberFlags: OptionSet, Sendable, Hashable, BitwiseCopyable {
  public let rawValue: UInt8

  public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The member does not coordinate: its settings exclude it, or it is no server of its cluster's quorum.
  public static let notEligible = MemberFlags(rawValue: 1 << 0)
  /// The member takes no new work and does not coordinate. An operator has drained it, or it stands aside because
  /// of its `Member.impairments`. An impaired member may lack this flag, so choose members by `Member.isAvailable`.
  public static let draining = MemberFlags(rawValue: 1 << 1)
  /// The member stepped down as coordinator on an operator's request. It does not coordinate again until the next
  /// coordinator has stopped.
  public static let abdicated = MemberFlags(rawValue: 1 << 2)

  /// The member takes no new requests, and leaves once it has answered the pending ones.
  public static let leaving = MemberFlags(rawValue: 1 << 3)

  /// The member's processor has AES instructions, so connections to it may be sealed by AES-256-GCM. `Member.flags`
  /// leaves this flag out.
  static let takesAES = MemberFlags(rawValue: 1 << 4)
  /// The member reaches some other member only through a helper. `Member.flags` leaves this flag out.
  static let hasBrokenLink = MemberFlags(rawValue: 1 << 5)
  /// The member has found that many of its packets get lost. `Member.flags` leaves this flag out.
  static let losesPackets = MemberFlags(rawValue: 1 << 6)
  /// A job that the member runs as coordinator has thrown an error. `Member.flags` leaves this flag out.
  static let hasFailedJob = MemberFlags(rawValue: 1 << 7)

  /// The flags that keep a member from coordinating.
  static let excluding: MemberFlags = [.notEligible, .draining, .abdicated]

  private static let named: [(flag: MemberFlags, name: String)] = [
    (.notEligible, "notEligible"), (.draining, "draining"), (.abdicated, "abdicated"),
    (.leaving, "leaving"),
  ]

  /// Creates the set of the named flags. Unknown names are left out.
  init(names: [String]) { self = Self(Self.named.filter { names.contains($0.name) }.map(\.flag)) }

  /// The names as the API, the CLI and the logs show them: notEligible, draining, abdicated, leaving. Flags of later
  /// versions are left out.
  public var names: [String] { Self.named.filter { contains($0.flag) }.map(\.name) }
}
