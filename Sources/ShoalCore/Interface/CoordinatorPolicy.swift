/// Leader election rule: chooses the coordinator among the eligible members. It depends only on these members, so equal
/// views lead to the same coordinator.
///
/// A policy is a strict order of candidates, and the first candidate coordinates. Other members can come and go without
/// changing the coordinator. All members of a cluster need the same policy. Members compare hashes of their policies,
/// so members with different policies never confirm each other as coordinators.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum CoordinatorPolicy: Sendable, Hashable {
  /// The member that joined first: lowest seniority, then lowest NodeID. The default, because joins never change the
  /// coordinator.
  case oldest
  /// The highest NodeID, as in the bully algorithm. A newcomer may take over.
  case highestID
  /// The lowest NodeID. A newcomer may take over.
  case lowestID
  /// The member with the highest hash of key and NodeID (rendezvous hashing, Thaler and Ravishankar 1998). Different
  /// keys spread the coordinators of several clusters or tasks over members. The key has 1 to 256 bytes of UTF-8.
  case rendezvous(key: String)
  /// The first member in a custom order.
  case custom(CustomCoordinatorPolicy)

  /// Name and version of the policy, as members compare them: `oldest`, `rendezvous orders`, `custom by-zone 2`.
  public var name: String {
    switch self {
    case .oldest: "oldest"
    case .highestID: "highestID"
    case .lowestID: "lowestID"
    case .rendezvous(let key): "rendezvous \(key)"
    case .custom(let policy): "custom \(policy.order.name) \(policy.order.version)"
    }
  }

  /// Returns the candidate that coordinates, or nil without candidates. The order of `candidates` makes no difference.
  /// O(candidates).
  public func coordinator(among candidates: some Sequence<CoordinatorCandidate>) -> NodeID? {
    let ranking = CoordinatorRanking(self)
    return candidates.min { ranking.precedes($0, $1) }?.id
  }

  /// The built-in policy with this `name`; nil for a custom one.
  init?(name: String) {
    let prefix = Self.rendezvous(key: "").name
    let all: [Self] = [.oldest, .highestID, .lowestID, .rendezvous(key: String(name.dropFirst(prefix.count)))]
    guard let policy = all.first(where: { $0.name == name }) else { return nil }
    self = policy
  }

  func validate() throws(ConfigurationError) {
    switch self {
    case .oldest, .highestID, .lowestID: break
    case .rendezvous(let key):
      try ConfigurationError.require(
        (1...256).contains(key.utf8.count), "coordination.policy.key", "\(key.utf8.count) bytes", "1 to 256 bytes")
    case .custom(let policy):
      try ConfigurationError.require(
        (1...64).contains(policy.order.name.utf8.count), "coordination.policy.name",
        "\"\(policy.order.name)\" (\(policy.order.name.utf8.count) bytes)", "1 to 64 bytes")
    }
  }
}

/// Custom order of candidates for coordinator.
///
/// The contract: `precedes` is **pure** and **total**. Pure means that the same two candidates give the same answer, in
/// every process and at any time; no clock, no randomness, no state. Total means that of two different candidates
/// exactly one precedes the other, that no candidate precedes itself, and that the order is transitive. Before a member
/// coordinates, others confirm that they see equal candidates. A policy that breaks the contract makes members
/// disagree, but does not make them fail.
public protocol CoordinatorOrder: Sendable {
  /// Name of this order of candidates: 1 to 64 bytes of UTF-8, the same on all members.
  var name: String { get }
  /// Version of the order. Raise it with each change of what `precedes` does.
  var version: UInt32 { get }
  /// Whether `first` coordinates rather than `second`. Runs on the node's own thread when members come and go: keep it
  /// short.
  func precedes(_ first: CoordinatorCandidate, _ second: CoordinatorCandidate) -> Bool
}

/// Policy with a custom order. Two policies are equal when the names and versions of their orders are.
public struct CustomCoordinatorPolicy: Sendable, Hashable {
  let order: any CoordinatorOrder

  /// Makes a policy from a custom order.
  public init(_ order: some CoordinatorOrder) { self.order = order }

  public static func == (left: Self, right: Self) -> Bool {
    left.order.name == right.order.name && left.order.version == right.order.version
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(order.name)
    hasher.combine(order.version)
  }
}

/// Policy prepared for fast comparisons of candidates: its name and key are hashed only once.
struct CoordinatorRanking: Sendable {
  let policy: CoordinatorPolicy
  /// Hash of the policy's name and version. Members with the same policy in the same version have equal fingerprints.
  let fingerprint: UInt64
  private let keyHash: UInt64

  init(_ policy: CoordinatorPolicy) {
    self.policy = policy
    fingerprint = StableHash.hash(of: policy.name)
    if case .rendezvous(let key) = policy { keyHash = StableHash.hash(of: key) } else { keyHash = 0 }
  }

  func precedes(_ first: CoordinatorCandidate, _ second: CoordinatorCandidate) -> Bool {
    switch policy {
    case .oldest: (first.seniority, first.id) < (second.seniority, second.id)
    case .highestID: first.id > second.id
    case .lowestID: first.id < second.id
    case .rendezvous: (weight(of: first.id), first.id) > (weight(of: second.id), second.id)
    case .custom(let policy): policy.order.precedes(first, second)
    }
  }

  private func weight(of id: NodeID) -> UInt64 {
    StableHash.combine(StableHash.combine(keyHash, id.high), id.low)
  }
}
