import ShoalCore

/// How a member gets rid of entries that the partition's owner may lack.
///
/// With a quorum, a replica is deleted or overwritten only after its history was compared with the owner's. Entries
/// that may have been acknowledged, and that the owner's history does not contain, are set aside first.
///
/// ```
/// the map no longer names this member ─▶ compare (history) ─▶ owner: answers when all its replicas have everything
///                                        set aside what is missing, drop ◀─ last version in common
/// ```
extension LocalReplica {
  /// State of a replica that the partition map no longer needs.
  enum Surplus: Equatable {
    /// The owner is asked as soon as the partition has all its replicas.
    case kept
    /// The owner was asked, in a call that has this ticket as its key.
    case asked(ticket: EntryKey)
  }

  /// Keeps a replica that the map no longer needs until the owner has proved that other members have its entries.
  mutating func retire(in context: inout StoreContext) {
    // A replica without a history was never complete, so no write was acknowledged on its word.
    guard context.hasQuorum, replica.lineage != Lineage() else {
      return drop(in: &context)
    }
    surplus = surplus ?? .kept
    let place = context.map.partitions[number]
    guard surplus == .kept, place.holders.count >= max(1, context.map.copies), place.eligible.isEmpty,
      place.majority == nil || place.allowsMajority(copies: context.map.copies)
    else { return }
    let ticket = EntryKey("\(context.drawTicket())")
    surplus = .asked(ticket: ticket)
    context.requests.proof = (number, ticket, replica.lineage)
  }

  /// Takes the owner's answer to `retire`. Without one, the owner is asked again later.
  mutating func proved(_ outcome: StoreOutcome, ticket: EntryKey, in context: inout StoreContext) {
    guard surplus == .asked(ticket: ticket) else { return }
    surplus = .kept
    guard case .done(let common) = outcome else { return }
    setAside(after: common, in: &context)
    drop(in: &context)
  }

  /// Sets aside the entries that another history lacks, before that history replaces this replica's.
  mutating func setAside(missingIn history: Lineage, in context: inout StoreContext) {
    setAside(after: history.lastKnownVersion(sharedWith: replica.lineage), in: &context)
  }

  /// Sets aside the entries after the last version that the owner shares with this replica.
  ///
  /// An ordinary failover undoes writes that were under way. A disk learns late which writes were acknowledged, so its
  /// last ones look the same after another member's disk was restored. They are kept as doubtful.
  private mutating func setAside(after common: UInt64, in context: inout StoreContext) {
    guard context.hasQuorum, common < replica.last, replica.lineage != Lineage() else { return }
    // Entries beyond the reach of a replica with gaps have come from a later owner.
    let (now, end) = (context.now, records.hasGaps ? replica.reach?.version ?? replica.last : replica.last)
    let missing = replica.entries.filter { _, entry in
      entry.version > common && entry.version <= end && entry.lives(at: now) && !entry.traits.contains(.isEvictable)
    }
    // A replica that shares no owner with this history may be of another cluster.
    let isLost = common == 0 || predatesLoss(in: context) || missing.values.contains { $0.version <= replica.settled }
    guard isLost || records.isUnconfirmed else { return }
    context.setAside(missing.sorted { $0.key < $1.key }, of: number, areDoubtful: !isLost)
  }

  /// Whether the partition has restarted without some of its entries since this replica last had an owner.
  func predatesLoss(in context: borrowing StoreContext) -> Bool {
    context.map.partitions[number].lostAt.map { replica.lineage.ownerEpoch <= $0 } ?? false
  }

  /// Drops this member's replica of a partition that belongs to other members now. Patches that are still on their way are
  /// ignored: they belong to an old session.
  private mutating func drop(in context: inout StoreContext) {
    surplus = nil
    guard following.session != 0 || replica.last > 0 || replica.lineage != Lineage() else { return }
    eraseRecords(in: &context)
    replica = PartitionReplica()
    following.drop()
    records.drop()
  }
}
