/// The reason why a member is suspected or dead: its accuser, the members that got no answer from it either
/// (witnesses), and the paths that were tried.
public struct Evidence: Hashable, Sendable {
  /// The ways in which a probe was tried without an answer.
  public struct Paths: OptionSet, Hashable, Sendable, BitwiseCopyable {
    public let rawValue: UInt8
    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The suspect has not answered a direct ping over UDP.
    public static let direct = Paths(rawValue: 1)
    /// The suspect has not answered a ping that was sent through at least one other member.
    public static let indirect = Paths(rawValue: 2)
    /// A member has tried to connect to the suspect over TCP, and nothing answered.
    public static let stream = Paths(rawValue: 4)
    /// The suspect's machine has refused a connection over TCP: the process is gone.
    public static let refused = Paths(rawValue: 8)
    /// The suspect's machine has accepted a connection over TCP, but the process never answered: it is paused.
    public static let stalled = Paths(rawValue: 16)
    /// The accuser heard no other member at all, so it had no witness. Other members do not believe this verdict.
    public static let alone = Paths(rawValue: 32)
    /// No member of the suspect's region has answered for `crossRegionTimeout`, so all of them were declared dead.
    public static let regionLost = Paths(rawValue: 64)
  }

  /// The number of witnesses (members that confirm the suspicion) that are kept and gossiped. Further ones are left
  /// out.
  package static var witnessLimit: Int { NodeIDList<FiveNodeIDs>.limit }

  /// The member that raised the suspicion.
  public var accuser: NodeID
  /// The ways in which the suspect was probed without an answer.
  public var paths: Paths
  /// The members that got no answer from the suspect either (witnesses), stored without an array.
  private(set) var witnessList = NodeIDList<FiveNodeIDs>()

  /// Other members that got no answer from the suspect either; at most five.
  public var witnesses: [NodeID] { Array(witnessList) }

  package init(accuser: NodeID, witnesses: [NodeID] = [], paths: Paths) {
    self.accuser = accuser
    self.paths = paths
    witnessList = NodeIDList(witnesses)
  }

  /// Merges another accusation of the same incarnation: its accuser and witnesses become witnesses here.
  mutating func merge(_ other: Evidence) {
    add(witness: other.accuser)
    for witness in other.witnessList { add(witness: witness) }
    paths.formUnion(other.paths)
  }

  /// Whether a member is the accuser, or a witness that confirms the suspicion.
  func names(_ id: NodeID) -> Bool { id == accuser || witnessList.contains(id) }

  /// Adds a witness, a member that got no answer from the suspect either. Beyond the limit, and for the accuser itself,
  /// nothing changes.
  package mutating func add(witness: NodeID) {
    guard witness != accuser, !witnessList.contains(witness) else { return }
    witnessList.append(witness)
  }
}
