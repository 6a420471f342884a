/// How a lease holder gives the vote of a name to one state file, after taking it from all others.
///
/// ```
/// holder ◀── granted, blank ────────────── c          c has lost its disk; its former process may still run
/// holder ── request: nobody has c's vote ─▶ voters    they save that, and tell each later candidate
/// holder ◀── granted ───────────────────── voters     enough of them to meet every majority
/// holder ── request: the new file has it ─▶ voters    from now on, the grants of c count
/// ```
///
/// A majority with the former process includes a voter that has saved the first step. That voter tells the candidate,
/// and the candidate tells the former process, whose vote then is blank. A name that is added to the list gets its vote in
/// the same way, because another file may have had that name, and because it must hear of the earlier transfers.
struct VoteTransfers {
  private struct Transfer {
    /// The entry that ends the transfer.
    let entry: VoteOwners.Entry
    /// The first round of requests in which nobody has the vote.
    let round: Int
  }

  /// The owners that the requests for the lease name.
  private(set) var owners: VoteOwners
  /// At most one for each voter.
  private var pending: [Transfer] = []

  init(_ owners: VoteOwners) { self.owners = owners }

  var isPending: Bool { !pending.isEmpty }

  /// The names whose transfers have begun under another lease, or before news from a voter.
  var abandoned: [UInt64] {
    owners.entries.compactMap { entry in
      entry.origin == VoteOwners.nobody && !pending.contains { $0.entry.name == entry.name } ? entry.name : nil
    }
  }

  /// Takes the owners that a voter knows. Returns whether any is news, so that earlier requests were incomplete.
  mutating func learn(_ known: VoteOwners, for voters: VoterSet) -> Bool {
    guard owners.merge(known, for: voters) else { return false }
    pending = []
    return true
  }

  /// Takes a vote from its owner, unless the file has that vote or waits for it. Returns whether the transfer has begun.
  ///
  /// - Parameter round: the number of the next round of requests.
  mutating func begin(_ name: UInt64, to origin: UInt64, among voters: VoterSet, round: Int) -> Bool {
    let isPending = pending.contains { $0.entry.name == name && $0.entry.origin == origin }
    guard !isPending, owners[name]?.origin != origin else { return false }
    let generation = nextGeneration(of: name, among: voters)
    guard owners.take(.init(name: name, generation: generation, origin: VoteOwners.nobody)) else { return false }
    pending.removeAll { $0.entry.name == name }
    pending.append(Transfer(entry: .init(name: name, generation: generation, origin: origin), round: round))
    return true
  }

  /// Ends the transfers whose first steps enough voters have saved. Returns whether there were any.
  ///
  /// - Parameter isGranted: whether enough voters have granted a round, or a later one.
  mutating func complete(where isGranted: (_ round: Int) -> Bool) -> Bool {
    let count = pending.count
    for transfer in pending where isGranted(transfer.round) { owners.take(transfer.entry) }
    if count > 0 { pending.removeAll { isGranted($0.round) } }
    return pending.count < count
  }

  /// Entries of names outside the list are dropped. A name returns in a later list, so its generation still rises.
  private func nextGeneration(of name: UInt64, among voters: VoterSet) -> UInt64 {
    let latest = min(owners[name]?.generation ?? 0, .max - 1)
    return max(latest + 1, UInt64(voters.change) << 32)
  }
}
