/// A coordinator's term as this member has seen it: when this member learned of it, and when and why it ended.
public struct PastReign: Sendable, Hashable {
  /// The term: its coordinator and epoch.
  public let reign: Reign
  /// When this member learned of the coordinator, in milliseconds since 1970.
  public let from: UInt64
  /// When this member learned that the coordinator's term is over, in milliseconds since 1970; nil while the term
  /// lasts.
  public internal(set) var until: UInt64?
  /// Reason why the coordinator's term ended; nil while it lasts.
  public internal(set) var end: ReignReason?

  package init(reign: Reign, from: UInt64, until: UInt64? = nil, end: ReignReason? = nil) {
    self.reign = reign
    self.from = from
    self.until = until
    self.end = end
  }
}

/// Latest coordinators that this member has followed, oldest first.
package struct RecentCoordinatorHistory {
  /// Number of coordinators that are remembered. Beyond it, the oldest is dropped.
  package static let limit = 64

  private(set) var reigns: [PastReign]

  init(_ reigns: [PastReign] = []) { self.reigns = reigns.suffix(Self.limit) }

  mutating func begin(_ reign: Reign, wallMilliseconds: UInt64) {
    if reigns.count == Self.limit { reigns.removeFirst() }
    reigns.append(PastReign(reign: reign, from: wallMilliseconds))
  }

  mutating func end(for reason: ReignReason, wallMilliseconds: UInt64) {
    guard let last = reigns.indices.last, reigns[last].end == nil else { return }
    reigns[last].until = wallMilliseconds
    reigns[last].end = reason
  }
}
