public import ShoalCore
import Synchronization

/// The members with some tags that should get calls, and the owners of each key. It is a value, and never changes.
///
/// ```swift
/// for await pool in mesh.pools(tagged: ["role": "cache"]) {
///   let mine = shards.filter { pool.owner(of: $0)?.id == mesh.id }
/// }
/// ```
/// If no member is available, or fewer than
/// `MeshConfiguration.panicThreshold` asks for, it keeps the members that served last, and `isHeld` says so.
/// A member that has died or left is held for `MeshConfiguration.poolHoldTime`.
public struct MemberPool: Sendable {
  /// The members that should get calls, sorted by name. A member whose failure is not confirmed stays among them.
  /// `Member.isAvailable` is false for it, and for a member that is only held.
  public private(set) var members: [Member]
  /// Whether too few members are available, so that `members` also has those that served last.
  public let isHeld: Bool
  /// Whether the process that made the pool sees failures that are not confirmed; see `Mesh.isViewDoubtful`. A client
  /// doubts while it reaches no member.
  public let isDoubtful: Bool
  /// The members that own keys at all callers.
  private var agreed: [Member]
  /// When the pool may change by time alone; nil if it cannot.
  package let validUntil: Instant?
  private var rings = Rings()

  /// The hash rings of the agreed members and of the others, made at the first question about a key.
  private final class Rings: Sendable {
    let all = Mutex<[LoadBalancingCandidates]>([])
    /// The index of all `members`, made at the first pick.
    let candidates = Mutex<LoadBalancingCandidates?>(nil)
  }

  init(members: [Member], agreed: [Member], isHeld: Bool, isDoubtful: Bool, validUntil: Instant?) {
    (self.members, self.agreed) = (members, agreed)
    (self.isHeld, self.isDoubtful, self.validUntil) = (isHeld, isDoubtful, validUntil)
  }

  /// Returns the member that owns a key; nil for an empty pool. It is the first of `owners(of:count:)`.
  public func owner(of key: String) -> Member? { owners(of: key, count: 1).first }

  /// Ranks the members for a key. When an owner goes, its keys move to the next ones, and no other key moves.
  ///
  /// ```swift
  /// let server = pool.owners(of: "user:7").first(where: \.isResponsive)  // any member can load a cache entry
  /// ```
  /// All members and clients with the same member list rank the living members alike, as `Mesh.pick(forKey:tagged:)`
  /// does. So a member that only this process finds silent keeps its place, and has `isResponsive` false. Members that
  /// are suspect, dead or gone come last, if the pool keeps them.
  ///
  /// - Parameter count: the most members to return.
  public func owners(of key: String, count: Int = .max) -> [Member] {
    rings.all.withLock { rings in
      if rings.isEmpty {
        let ids = Set(agreed.map(\.id))
        rings = [agreed, members.filter { !ids.contains($0.id) }].map { LoadBalancingCandidates($0, hashesNames: true) }
      }
      var owners: [Member] = []
      for ring in rings.indices where owners.count < count {
        owners += rings[ring].ranking(of: StableHash.hash(of: key), count: count - owners.count)
      }
      return owners
    }
  }

  /// Chooses one of `members`. A custom rule must not ask this pool for a choice.
  func choose(by rule: PickRule, with dice: LoadBalancingCandidates.Dice) -> Member? {
    rings.candidates.withLock { candidates in
      if candidates == nil { candidates = LoadBalancingCandidates(members) }
      return candidates?.choose(by: rule, with: dice)
    }
  }

  /// The members that own keys at all callers, sorted by name.
  package var ownerIDs: [NodeID] { agreed.map(\.id) }

  /// Returns this pool with the status and responsiveness that its members have in this process's own view.
  func showing(_ living: [Member]) -> MemberPool {
    let own = Dictionary(living.map { ($0.id, $0) }) { first, _ in first }
    func shown(_ member: Member) -> Member {
      if let living = own[member.id] { return living }
      var gone = member.with(isResponsive: false)
      if gone.status.isLiving { gone.status = .dead }
      return gone
    }
    var pool = self
    (pool.members, pool.agreed, pool.rings) = (members.map(shown), agreed.map(shown), Rings())
    return pool
  }
}

/// Pools are equal when all their answers are equal, including which members respond.
extension MemberPool: Equatable {
  public static func == (left: MemberPool, right: MemberPool) -> Bool {
    func areEqual(_ one: [Member], _ other: [Member]) -> Bool {
      one.elementsEqual(other) { $0 == $1 && $0.isResponsive == $1.isResponsive }
    }
    return left.isHeld == right.isHeld && left.isDoubtful == right.isDoubtful
      && areEqual(left.members, right.members) && areEqual(left.agreed, right.agreed)
  }
}

extension PoolRule {
  /// Returns the pool that users get: that of `pool(tagged:in:)`, with each member as this process sees it.
  package func shownPool(tagged tags: [String: String], in view: PoolView) -> MemberPool {
    pool(tagged: tags, in: view).showing(view.living)
  }
}
