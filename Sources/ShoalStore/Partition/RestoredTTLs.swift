import ShoalCore

/// Entries from disk whose expiry times were computed from this machine's clock when the process started.
///
/// That clock may be wrong by hours until the machine gets the right time. Other members have replicas of these entries.
/// The remaining lifetime of one entry there serves to correct all expiry times.
struct RestoredTTLs {
  /// Differences between clocks up to this are ignored, since messages take time.
  static let tolerance = Duration.seconds(2)

  /// For the version of each entry, in milliseconds: when the entry expires by this machine's clock, and the latest time
  /// at which it can expire, according to the time that was left when it was written. The fields are short, because a
  /// restart needs this list on top of the entries.
  private var entries: [(version: UInt64, end: Int64, latestEnd: Int64)] = []
  /// The entry from disk that expires last: other members are most likely to have it as well.
  private var last: (key: EntryKey, version: UInt64, end: Duration)?
  /// The part of a millisecond that all times have in common, since they count whole milliseconds from the start.
  private var fraction = Duration.zero

  var isEmpty: Bool { entries.isEmpty }

  mutating func note(_ entry: StoredEntry, _ key: EntryKey, latestEnd: Duration?) {
    guard let end = entry.end else { return }
    if isEmpty { fraction = end - .milliseconds(milliseconds(end)) }
    entries.append((entry.version, milliseconds(end), latestEnd.map(milliseconds) ?? 1 << 50))
    // Members compare their clocks by the entry that expires last. Removed entries do not count, since other members
    // may have forgotten them.
    if entry.value != nil, last.map({ (end, key) > ($0.end, $0.key) }) ?? true { last = (key, entry.version, end) }
  }

  private func milliseconds(_ time: Duration) -> Int64 { Int64(((time - fraction) / .milliseconds(1)).rounded()) }

  /// The entry by whose remaining lifetime members compare their clocks. This lifetime, `rest`, is negative when the
  /// entry has expired.
  func sample(at now: Duration) -> TTLClockSkewSample? {
    last.map { TTLClockSkewSample(key: $0.key, version: $0.version, rest: $0.end - now) }
  }

  /// The corrected expiry times of the entries from disk that have not changed since. Entries whose time is correct are
  /// left out.
  ///
  /// - Parameter difference: how much longer the entries live at other members.
  func ends(in replica: PartitionReplica, movedBy difference: Duration) -> [(key: EntryKey, end: Duration)] {
    let move = difference > Self.tolerance || difference < .zero - Self.tolerance ? difference : .zero
    guard !isEmpty else { return [] }
    let known = Dictionary(entries.lazy.map { ($0.version, $0) }) { first, _ in first }
    return replica.entries.compactMap { key, entry in
      guard let known = known[entry.version], let end = entry.end, end == fraction + .milliseconds(known.end) else {
        return nil
      }
      let next = min(end + move, fraction + .milliseconds(known.latestEnd))
      return next == end ? nil : (key, next)
    }.sorted { $0.key < $1.key }
  }
}
