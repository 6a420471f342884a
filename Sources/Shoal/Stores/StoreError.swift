import ShoalStore
#if canImport(FoundationEssentials)
public import FoundationEssentials
#else
public import Foundation
#endif

/// The reason why a store could not be read or written: a code for programs, and a sentence for people.
public struct StoreError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable, CaseIterable {
    /// A compare-and-set failed: the current entry does not meet the condition of the call.
    case conditionFailed
    /// No reachable member owns the key: members have just died, or this member is on the minority side of a network
    /// partition.
    case noOwner
    /// The cluster has two members or more, but only one of them has the key now. A write needs two replicas.
    case tooFewCopies
    /// The owner's memory for stores is full.
    case full
    /// No answer came in time, or it could not be decoded. The write may have been applied.
    case unknown
    /// The member keeps no stores, because `placement.storeMemoryLimit` is not set. A client gets this error also when
    /// members run a release before 0.3, which makes no calls for clients.
    case noStores
    /// The store's name, the key or the value is too long, or has characters that are not allowed.
    case invalidInput
    /// The value could not be encoded or decoded.
    case notCodable
    /// The update could not be carried out: the value cannot be read, or would become too long.
    case notUnderstood
    /// This member has stopped or is leaving its cluster. Do not repeat the call here.
    case stopped
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong and what to do, in a sentence for people.
  public let message: String

  /// Whether the write may have been applied although the call failed. When false, it was not applied, and never will
  /// be.
  public var mayBeApplied: Bool { code == .unknown }

  /// Creates an error, for instance for a fake store in a unit test.
  public init(_ code: Code, _ message: String) {
    self.code = code
    self.message = message
  }

  public var description: String { message }
}

extension StoreError {
  static func noStores(at member: String) -> StoreError {
    StoreError(
      .noStores,
      "\(member) has stores disabled; set placement.storeMemoryLimit (--store-limit) at the servers, "
        + "and declare other members workers (--role worker), which use the servers' stores")
  }

  init(_ refusal: StoreRefusal, key: String) {
    switch refusal {
    case .conditionFailed:
      self.init(.conditionFailed, "compare-and-set failed for \(key); read it again")
    case .noOwner, .notReady, .notOwner, .forgotten:
      self.init(
        .noOwner,
        "\(key.isEmpty ? "one of the keys" : key) is unavailable: its partition has no reachable owner; try again")
    case .tooFewCopies:
      self.init(.tooFewCopies, "\(key) has only one live replica, but writes need two; try again")
    case .notUnderstood:
      self.init(.notUnderstood, "the owner of \(key) could not apply the update; its log says why")
    case .full:
      self.init(
        .full,
        "the owner of \(key) is out of store memory; raise placement.storeMemoryLimit (--store-limit), add members, or give entries a TTL"
      )
    }
  }
}

extension StoreError: LocalizedError {
  /// What was wrong and what to do, in a sentence for people.
  public var errorDescription: String? { message }
}
