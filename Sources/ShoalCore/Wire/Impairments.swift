/// What a member has found wrong with itself. An impaired member is not `isAvailable`, but stays in its cluster.
public struct Impairments: OptionSet, Sendable, Hashable, BitwiseCopyable {
  public let rawValue: UInt8

  public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The health check of the member's service fails.
  public static let service: Impairments = Impairments(rawValue: 1 << 0)
  /// The health check of the member's service has not passed yet; see `HealthCheck.startsUnavailable`.
  public static let starting: Impairments = Impairments(rawValue: 1 << 1)
  /// The member cannot write to its disk.
  public static let disk: Impairments = Impairments(rawValue: 1 << 2)
  /// The member loses most of its packets.
  public static let packetLoss: Impairments = Impairments(rawValue: 1 << 3)
  /// None of the member's TCP connections works.
  public static let tcp: Impairments = Impairments(rawValue: 1 << 4)

  /// The impairments that hinder the member's own work as a voter or a replica.
  package static let ofMachine: Impairments = [.disk, .packetLoss, .tcp]

  package static let named: [(impairment: Impairments, name: String)] = [
    (.service, "service"), (.starting, "starting"), (.disk, "disk"), (.packetLoss, "packetLoss"), (.tcp, "tcp"),
  ]

  init(names: [String]) { self = Self(Self.named.filter { names.contains($0.name) }.map(\.impairment)) }

  /// The names as JSON and gRPC show them: service, starting, disk, packetLoss, tcp. Impairments of later versions
  /// are left out.
  public var names: [String] { Self.named.filter { contains($0.impairment) }.map(\.name) }
}
