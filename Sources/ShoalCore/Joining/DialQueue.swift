/// The addresses of seeds in one round of a search. The first 16 are dialled at once. The others follow in random
/// order, 160 a second, until a seed answers.
struct DialQueue {
  /// Number of addresses that are dialled at once.
  static let batch = 16
  /// Most dials that are under way. Beyond that, the oldest one is given up.
  static let openLimit = 256
  /// Most addresses of one round. Further addresses are ignored.
  private static let addressLimit = 1 << 17
  /// Wait for the first batch, which mostly has a living member.
  static let firstWait = Nanoseconds.milliseconds(500)
  static let interval = Nanoseconds.milliseconds(100)

  /// For look-ups only, never iterated: the order of a set differs from run to run.
  private var known: Set<Endpoint> = []
  private var waiting: [DialledSeed] = []
  /// When the next batch is due; nil while no address waits.
  private(set) var due: Instant?

  var isEmpty: Bool { waiting.isEmpty }

  /// Notes an address. Returns false if this round has it already, or has too many.
  mutating func insert(_ endpoint: Endpoint) -> Bool {
    known.count < Self.addressLimit && known.insert(endpoint).inserted
  }

  /// Makes the address that was inserted last wait, unless it belongs to the first batch. Returns whether it waits.
  mutating func postponeIfLate(_ seed: DialledSeed, now: Instant) -> Bool {
    guard known.count > Self.batch else { return false }
    waiting.append(seed)
    due = due ?? now + Self.firstWait
    return true
  }

  /// Removes and returns the next batch, and plans the one after it.
  mutating func nextBatch(thenAt next: Instant, random: inout PRNG) -> [DialledSeed] {
    var batch: [DialledSeed] = []
    while batch.count < Self.batch, !waiting.isEmpty {
      waiting.swapAt(random.below(waiting.count), waiting.count - 1)
      batch.append(waiting.removeLast())
    }
    due = waiting.isEmpty ? nil : next
    return batch
  }

  mutating func postponeBatch(to next: Instant) { if due != nil { due = next } }

  /// Drops all waiting addresses but one batch.
  mutating func shorten(random: inout PRNG) {
    guard let due, waiting.count > Self.batch else { return }
    waiting = nextBatch(thenAt: due, random: &random)
  }

  mutating func dropWaiting() { (waiting, due) = ([], nil) }

  /// Begins a new round. Keeps the memory of a short list, so that a member's rounds allocate nothing.
  mutating func removeAll() {
    known.removeAll(keepingCapacity: known.count <= Self.batch)
    dropWaiting()
  }
}
