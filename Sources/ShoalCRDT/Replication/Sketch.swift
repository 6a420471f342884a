/// An invertible Bloom lookup table: finds the difference of two sets of digests, in space that grows only with that
/// difference (Eppstein, Goodrich, Uyeda, Varghese: What's the Difference?).
///
/// Each digest is XORed into three buckets, so digests in both sets cancel out. A bucket with a single digest is known
/// by its checksum. Taking that digest out of its other buckets uncovers more.
struct Sketch {
  /// Two words for each bucket: the XOR of its digests, and that of their checksums.
  private(set) var words: [UInt64]

  /// Creates a sketch that very likely decodes a difference of up to `capacity` digests.
  init(_ digests: Set<UInt64>, capacity: Int) {
    words = Array(repeating: 0, count: Self.wordCount(capacity: capacity))
    for digest in digests { toggle(digest) }
  }

  init(words: [UInt64]) throws {
    guard !words.isEmpty, words.count.isMultiple(of: 6) else { throw MalformedBytes() }
    self.words = words
  }

  static func wordCount(capacity: Int) -> Int { 6 * (capacity / 2 + 2) }

  /// Returns the digests that are in only one of the two sets; nil if the sketch is too small.
  consuming func difference(to digests: Set<UInt64>) -> Set<UInt64>? {
    for digest in digests { toggle(digest) }
    var difference: Set<UInt64> = []
    var places = Array(stride(from: 0, to: words.count, by: 2))
    while let place = places.popLast() {
      let digest = words[place]
      guard words[place + 1] == Hash.mix(digest) else { continue }
      guard difference.insert(digest).inserted, difference.count <= words.count else { return nil }
      toggle(digest)
      for third in 0..<3 { places.append(self.place(of: digest, in: third)) }
    }
    return words.allSatisfy { $0 == 0 } ? difference : nil
  }

  private mutating func toggle(_ digest: UInt64) {
    for third in 0..<3 {
      let place = place(of: digest, in: third)
      words[place] ^= digest
      words[place + 1] ^= Hash.mix(digest)
    }
  }

  private func place(of digest: UInt64, in third: Int) -> Int {
    let buckets = words.count / 6
    return 2 * (third * buckets + Int(Hash.mix(Hash.mix(digest) &+ UInt64(third)) % UInt64(buckets)))
  }
}
