/// One change of the member table. Each part of the engine that follows the members gets it.
struct MemberChange {
  enum Kind: BitwiseCopyable {
    /// A process that was unknown has become a member.
    case joined
    /// A living member has a newer record.
    case updated
    /// The record of a living member has arrived late: an accusation had already named this version of it.
    case completed
    /// A living member is suspected to be dead.
    case suspected
    /// A member that was accused, or considered dead, is alive.
    case recovered
    case died
    case left
    /// Nothing has changed, but the member's status is sent to the cluster once more.
    case repeated
  }

  let kind: Kind
  let index: SlotIndex
  /// The member's status before the change; nil for a process that was unknown.
  let before: MemberStatus?
  let origin: UpdateOrigin
  /// Whether the set of living members, or the version of one of their records, changes. Members that have not heard of
  /// the change then have a different view.
  var altersView = true
  /// The previous version of this member's own record, if only the changed fields are sent; nil if the whole record is
  /// sent.
  var older: MemberRecord?
  /// Whether the member's new record names another region than the previous one.
  var hasMoved = false
  /// Whether it names another zone or region.
  var hasChangedZone = false
  /// Whether this member publishes its record to refute a suspicion.
  var refutesSuspicion = false

  /// Whether other members change the member's status between alive, suspect and dead when they hear of the change.
  var isStatusChange: Bool { kind == .suspected || kind == .died || kind == .recovered || refutesSuspicion }

  var wasLiving: Bool { before?.isLiving ?? false }
}

/// The way by which an update reached this member, and its sender.
struct UpdateOrigin {
  let source: UpdateSource
  /// The member that sent the update; `.unknown` when there is none.
  var teller = NodeID.unknown
  /// When the update arose, by this member's clock; nil unless it has come with an `UpdateAge`.
  var bornAt: Instant?

  /// An update that begins at this member.
  static var here: UpdateOrigin { UpdateOrigin(source: .here) }
}
