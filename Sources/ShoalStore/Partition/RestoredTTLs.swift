import ShoalCore

/// Entries from disk whose expiry times were computed from this machine's clock when the process started.
///
/// That clock may be wrong by hours until the machine gets the right time. Other members have copies of these entries.
/// The remaining lifetime of one entry there serves to correct all expiry times.
struct RestoredTTLs {
  /// Differences between clocks up to this are ignored, since messages take time.
  static let tolerance = Duration.seconds(2)

  /// When each entry expires by this machine's clock, and the latest time at which it can expire, according to the time
  /// that was left when it was written.
  private var entries: [EntryKey: (version: UInt64, end: Duration, latestEnd: Duration?)] = [:]
  /// The entry from disk that expires last: other members are most likely to have it as well.
  private var last: (key: EntryKey, end: Duration)?

  var isEmpty: Bool { entries.isEmpty }

  mutating func note(_ entry: StoredKeyValueEntry, _ key: EntryKey, latestEnd: Duration?) {
    guard let end = entry.end else { return }
    entries[key] = (entry.version, end, latestEnd)
    // Members compare their clocks by the entry that expires last. Removed entries do not count, since other members
    // may have forgotten them.
    if entry.value != nil, last.map({ end > $0.end }) ?? true { last = (key, end) }
  }

  /// The entry by whose remaining lifetime members compare their clocks. This lifetime, `rest`, is negative when the
  /// entry has expired.
  func sample(at now: Duration) -> TTLClockSkewSample? {
    last.flatMap { key, end in entries[key].map { TTLClockSkewSample(key: key, version: $0.version, rest: end - now) } }
  }

  /// The corrected expiry times of the entries from disk that have not changed since. Entries whose time is correct are
  /// left out.
  ///
  /// - Parameter difference: how much longer the entries live at other members.
  func ends(in replica: PartitionReplica, movedBy difference: Duration) -> [(key: EntryKey, end: Duration)] {
    let move = difference > Self.tolerance || difference < .zero - Self.tolerance ? difference : .zero
    return entries.compactMap { key, known in
      guard let entry = replica.entries[key], entry.version == known.version, entry.end == known.end else { return nil }
      let next = min(known.end + move, known.latestEnd ?? .seconds(1 << 40))
      return next == known.end ? nil : (key, next)
    }.sorted { $0.key < $1.key }
  }
}
