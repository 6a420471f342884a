/// Which state file has the vote of each name, for the votes that were given since the first election.
///
/// Voters and candidates exchange these entries, and keep the latest one for each name. So a process learns that another
/// one has had its name meanwhile.
package struct VoteOwners: Hashable, Sendable {
  package struct Entry: Hashable, Sendable, Codable {
    /// The hash of the voter's name.
    package let name: UInt64
    /// Rises each time that the vote is taken from its owner.
    package let generation: UInt64
    /// The `MemberRecord.origin` of the owner; `nobody` while the vote is being transferred.
    package let origin: UInt64

    package init(name: UInt64, generation: UInt64, origin: UInt64) {
      (self.name, self.generation, self.origin) = (name, generation, origin)
    }
  }

  static let nobody: UInt64 = 0

  /// Sorted by name, without duplicates.
  package private(set) var entries: [Entry] = []

  package init(_ entries: [Entry] = []) { for entry in entries { take(entry) } }

  var isEmpty: Bool { entries.isEmpty }

  subscript(name: UInt64) -> Entry? { entries.first { $0.name == name } }

  /// Keeps an entry if it is later than the one for its name. Returns whether it is.
  @discardableResult
  mutating func take(_ entry: Entry) -> Bool {
    if let known = self[entry.name], (known.generation, known.origin) >= (entry.generation, entry.origin) {
      return false
    }
    remove(entry.name)
    entries.insert(entry, at: entries.firstIndex { $0.name > entry.name } ?? entries.endIndex)
    return true
  }

  mutating func remove(_ name: UInt64) { entries.removeAll { $0.name == name } }

  /// Takes the later entries for the voters of a list, and drops all other names. Returns whether any was later.
  mutating func merge(_ other: VoteOwners, for voters: VoterSet) -> Bool {
    if entries.contains(where: { !voters.contains($0.name) }) { entries.removeAll { !voters.contains($0.name) } }
    var hasNews = false
    for entry in other.entries where voters.contains(entry.name) { hasNews = take(entry) || hasNews }
    return hasNews
  }

  // MARK: Encoding
  // The number of entries, and then each one's name, generation and origin. All take 8 bytes, because earlier releases
  // tell the formats of a lease request apart by its length modulo 8.

  init(from reader: inout ByteReader) throws(WireError) {
    let count = try reader.readUInt64()
    guard count <= VoterSet.sizeLimit else { throw .malformed }
    for _ in 0..<count {
      take(Entry(name: try reader.readUInt64(), generation: try reader.readUInt64(), origin: try reader.readUInt64()))
    }
  }

  func write(to bytes: inout [UInt8]) {
    bytes.write(UInt64(entries.count))
    for entry in entries {
      bytes.write(entry.name)
      bytes.write(entry.generation)
      bytes.write(entry.origin)
    }
  }
}
