import ShoalCore

/// Checks the answers that callers got about one entry of a store.
///
/// An entry goes through states: each version that was set, and the absence after its removal. A later call must never
/// see an earlier state.
struct KeyLinearizabilityChecker {
  /// A state of an entry: present at a version, or removed after it.
  struct Place: Hashable, Comparable {
    /// The version of the latest change; 0 before the first.
    var version: UInt64 = 0
    /// Whether the entry no longer exists.
    var isGone = true

    static func < (left: Place, right: Place) -> Bool {
      (left.version, left.isGone ? 1 : 0) < (right.version, right.isGone ? 1 : 0)
    }
  }

  struct Write {
    let begun: Duration
    /// The lifetime of the entry; nil for an entry that stays.
    let life: Duration?
    /// When the caller was told that the write is done.
    var doneAt: Duration?
    /// The version that the write has set; nil while that is unknown, or the write may not be done at all.
    var version: UInt64?
    /// Whether a wrong clock may have ended the entry before its time.
    var mayEndEarly = false
  }

  /// The latest state of the entry that any call has shown. Calls that begin later must not show an earlier one.
  private(set) var floor = Place()
  /// For each version of the entry: the number of the call that wrote it.
  private var writers: [UInt64: UInt64] = [:]
  /// Writes by the number of their call, which is also the value that the call writes.
  private var writes: [UInt64: Write] = [:]
  /// Calls that remove the entry, each with the version of the removal; nil while that is unknown.
  private var removals: [UInt64: UInt64?] = [:]
  /// Conditional replacements: the version that the call required, and the new one.
  private var replaced: [(from: UInt64, to: UInt64)] = []

  /// An entry may expire after nine tenths of its lifetime, because clocks run fast or slow by up to a twentieth.
  private static let clockShare = 9
  /// How long an entry may stay after its lifetime, since expiry is checked only now and then.
  private static let lateness = Duration.seconds(3)
  /// How much longer than its lifetime an entry may live after a power loss. If the only member with the entry starts
  /// with a wrong clock, the time without power is added to the lifetime.
  private var allowance: Duration

  /// Begins to check one entry, before the first call for it.
  ///
  /// - Parameter haveClocksJumped: whether any clock may be wrong when its machine starts.
  init(haveClocksJumped: Bool) { allowance = haveClocksJumped ? .seconds(3_600) : .zero }

  // MARK: Calls that begin or are refused, and lost entries

  mutating func beginWrite(_ call: UInt64, life: Duration?, at now: Duration) {
    writes[call] = Write(begun: now, life: life)
  }

  mutating func beginRemoval(_ call: UInt64) { removals[call] = .some(nil) }

  /// Records that a write or a removal was refused.
  mutating func refuse(_ call: UInt64) { (removals[call], writes[call]) = (nil, nil) }

  /// Records that all members with the entry are gone. Open calls may still reach the next owner.
  mutating func lose() {
    (floor, writers, replaced) = (Place(), [:], [])
    removals = removals.filter { $0.value == nil }
  }

  /// Records a removal that began before the entry was lost with its members, and was done afterwards.
  mutating func removed(by call: UInt64, at version: UInt64) { removals[call] = .some(version) }

  /// Records a restart of all members, one of them with a wrong clock. If that member alone has an entry, the entry's
  /// lifetime is unknown.
  ///
  /// - Parameter isAlone: whether only one member had the partition. Otherwise, only unacknowledged changes may be at a
  ///   single member.
  mutating func start(withClockWrongBy error: Duration, isAlone: Bool) {
    if error != .zero { allowance = max(allowance, .seconds(60)) }
    guard error > .zero else { return }
    for call in writes.keys where isAlone || writes[call]?.doneAt == nil { writes[call]?.mayEndEarly = true }
  }

  // MARK: Calls that have ended

  /// Checks a value that a call has found or written.
  ///
  /// - Parameter before: the latest state that was known when the call began. The value must not be older.
  /// - Returns: what is wrong, or nil.
  mutating func found(_ value: UInt64, at version: UInt64, after before: Place, readSince begun: Duration?) -> String? {
    defer { floor = max(floor, Place(version: version, isGone: false)) }
    let known = writers.updateValue(value, forKey: version)
    writes[value]?.version = version
    if let known, known != value { return "had two values of version \(version)" }
    let place = Place(version: version, isGone: false)
    if place < before {
      return version == before.version
        ? "was there again at version \(version)" : "had version \(version) after \(before.version)"
    }
    if let begun, let write = writes[value], let life = write.life, let done = write.doneAt,
      begun > done + life * 10 / Self.clockShare + Self.lateness + allowance
    {
      return "was there \(SimulationClock.text(begun - done)) after it was set for \(SimulationClock.text(life))"
    }
    return nil
  }

  /// Checks the answer to a call that has found no entry.
  mutating func foundNothing(after before: Place, at now: Duration) -> String? {
    guard !before.isGone else { return nil }
    defer { floor = max(floor, Place(version: before.version, isGone: true)) }
    return mayBeGone(after: before.version, at: now) ? nil : "was gone after version \(before.version)"
  }

  /// Checks the answer to a call that has set the entry.
  mutating func wrote(
    _ value: UInt64, at version: UInt64, _ condition: Condition, after before: Place, at now: Duration
  ) -> String? {
    writes[value]?.doneAt = now
    if version <= before.version { return "was written at \(version) after \(before.version)" }
    switch condition {
    case .always: break
    case .isAbsent:
      if !before.isGone, !mayBeGone(after: before.version, at: now) {
        return "was made anew at \(version) although version \(before.version) was there"
      }
    case .hasVersion(let replaced): self.replaced.append((replaced, version))
    }
    return found(value, at: version, after: before, readSince: nil)
  }

  mutating func removed(by call: UInt64, at version: UInt64, _ condition: Condition, after before: Place) -> String? {
    removals[call] = .some(version)
    if case .hasVersion(let replaced) = condition { self.replaced.append((replaced, version)) }
    defer { floor = max(floor, Place(version: version, isGone: true)) }
    return version <= before.version ? "was removed at \(version) after \(before.version)" : nil
  }

  enum Condition: Hashable {
    case always, isAbsent
    case hasVersion(UInt64)
  }

  // MARK: The present state of the entry

  /// Whether the entry may have expired or been removed after this version was set.
  private func mayBeGone(after version: UInt64, at now: Duration) -> Bool {
    if removals.values.contains(where: { $0.map { $0 > version } ?? true }) { return true }
    return writes.values.contains { write in
      guard let life = write.life, write.version.map({ $0 >= version }) ?? true else { return false }
      return write.mayEndEarly || now + .milliseconds(100) >= write.begun + life * Self.clockShare / 10
    }
  }

  /// Whether the entry existed at the last call, and nothing can have removed it since.
  func isSurelyThere(at now: Duration) -> Bool { !floor.isGone && !mayBeGone(after: floor.version, at: now) }

  /// Says where a conditional replacement has overlooked a change; empty when all is well.
  var overlooked: [String] {
    let removed = removals.values.compactMap { $0 }
    return replaced.compactMap { from, to in
      writers.keys.contains { from < $0 && $0 < to } || removed.contains { from < $0 && $0 < to }
        ? "went from \(from) to \(to) although it had changed in between" : nil
    }
  }
}
