public import ShoalCore

extension PlacementMap {
  /// A move of partitions to other members, because members have come or gone.
  public struct Rebalancing: Sendable, Hashable, CustomStringConvertible {
    /// The membership changes that caused the rebalancing: one cause for each member, at most 100. Empty when a setting
    /// has changed, such as a member's `weight`, or when an earlier move had failed.
    public package(set) var causes: [Cause]
    /// How many partitions move. While they move, this is the plan, which changes when more members come or go.
    public package(set) var partitions: Int
    /// Time from the first to the last change of the map, as this member has seen them; nil while partitions move.
    public package(set) var duration: Duration?

    /// A member that has come or gone.
    public struct Cause: Sendable, Hashable, CustomStringConvertible {
      /// The member's NodeID.
      public let member: NodeID
      /// The member's name.
      public let name: String
      /// What has happened to the member.
      public let change: Change

      /// Creates a cause, for example in a unit test.
      public init(member: NodeID, name: String, change: Change) {
        (self.member, self.name, self.change) = (member, name, change)
      }

      /// The cause in words, such as `orders-3 joined`.
      public var description: String {
        switch change {
        case .joined: "\(name) joined"
        case .returned: "\(name) came back"
        case .left: "\(name) left"
        case .died: "\(name) died"
        case .silent: "\(name) does not answer"
        case .drained: "\(name) drains"
        }
      }
    }

    /// A change to a member that causes partitions to move.
    #if hasAttribute(nonexhaustive)
    @nonexhaustive(warn)
    #endif
    public enum Change: String, Sendable, Hashable, CaseIterable {
      /// The member is new.
      case joined
      /// The member takes partitions again, after a restart, a time without contact, or a drain.
      case returned
      /// The member has left the cluster, or is leaving it.
      case left
      /// The member has died.
      case died
      /// The member does not answer, and has not been declared dead.
      case silent
      /// An operator drains the member, or has set its `weight` to 0.
      case drained
    }

    /// The first causes of the rebalancing as text; nil when there are none.
    package var reason: String? {
      guard !causes.isEmpty else { return nil }
      let rest = causes.count > 5 ? " and \(causes.count - 5) more" : ""
      return causes.prefix(5).map(\.description).joined(separator: ", ") + rest
    }

    /// The duration in seconds, such as `12.4 s`; nil while partitions move.
    package var time: String? {
      duration.map { duration in
        let tenths = Int(duration / .milliseconds(100))
        return "\(tenths / 10).\(tenths % 10) s"
      }
    }

    /// The rebalancing in words, such as `85 partitions in 12.4 s, because orders-3 joined`.
    public var description: String {
      "\(partitions) partition\(partitions == 1 ? "" : "s")" + (time.map { " in \($0)" } ?? "")
        + (reason.map { ", because \($0)" } ?? "")
    }
  }
}
