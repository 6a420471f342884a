/// A state with its digests.
struct Snapshot<Value: CRDT>: Sendable {
  let value: Value
  let digests: Set<UInt64>

  var fingerprint: UInt64 { digests.reduce(0) { $0 ^ Hash.mix($1) } }

  /// The encoded parts with these digests; empty if there are none.
  func parts(_ wanted: Set<UInt64>) throws -> [UInt8] { wanted.isEmpty ? [] : try value.parts(with: wanted).encoded() }
}

/// What a repair has found. It is also the first byte of the answers to `summary` and `parts`.
struct RepairOutcome: OptionSet {
  let rawValue: UInt8

  /// The other replica had loaded the value.
  static let loaded = Self(rawValue: 1)
  /// One of the two replicas has changed.
  static let changed = Self(rawValue: 2)
  /// The other member is leaving, and may not pass the value on.
  static let leaving = Self(rawValue: 4)
}

/// Anti-entropy between two replicas, in both directions.
///
/// ```
/// ── summary ─────────▶   ◀── whether loaded, fingerprint, number of parts     the end, if the fingerprints are equal
/// ── sketch or list ──▶   ◀── digests that it lacks, parts that the asker lacks   or nothing: the sketch is too small
/// ── parts ───────────▶   ◀── whether they were new
/// ```
/// Each side sends all missing parts of one snapshot together, so a removal never arrives without the write that has
/// replaced the removed one.
struct Repair<Value: CRDT>: Sendable {
  private enum Request: UInt8 { case summary = 1, sketch, list, parts }

  let replica: Replica<Value>
  /// Merges an encoded state of the other replica, and returns whether it was new.
  let merge: @Sendable ([UInt8]) throws -> Bool

  /// Repairs this replica and another one.
  ///
  /// - Parameter ask: sends a request to the other replica's `answer`.
  func run(ask: ([UInt8]) async throws -> [UInt8]) async throws -> RepairOutcome {
    var summary = Reader(try await ask([Request.summary.rawValue]))
    var outcome = RepairOutcome(rawValue: try summary.byte())
    let own = replica.snapshot
    guard try summary.word() != own.fingerprint else { return outcome }
    var capacity = 8 + abs(Int(UInt32(clamping: try summary.number())) - own.digests.count)
    var (answer, isList) = ([UInt8](), false)
    while answer.isEmpty, !isList {
      isList = Sketch.wordCount(capacity: capacity) >= own.digests.count
      var request = [(isList ? Request.list : .sketch).rawValue]
      request.append(words: isList ? own.digests.sorted() : Sketch(own.digests, capacity: capacity).words)
      answer = try await ask(request)
      capacity *= 4
    }
    var reader = Reader(answer)
    let wanted = try own.parts(Set(reader.words()))
    if try !reader.rest.isEmpty && merge(Array(reader.rest)) { outcome.insert(.changed) }
    guard !wanted.isEmpty else { return outcome }
    return outcome.union(RepairOutcome(rawValue: try await ask([Request.parts.rawValue] + wanted).first ?? 0))
  }

  private func byte(_ outcome: RepairOutcome) -> UInt8 {
    outcome.union(replica.refusal == nil ? [] : .leaving).rawValue
  }

  func answer(_ request: [UInt8]) throws -> [UInt8] {
    var (reader, answer) = (Reader(request), [UInt8]())
    guard let kind = Request(rawValue: try reader.byte()) else { throw MalformedBytes() }
    switch kind {
    case .summary:
      answer.append(byte(replica.isLoaded ? .loaded : []))
      let own = replica.snapshot
      answer.append(word: own.fingerprint)
      answer.append(number: own.digests.count)
    case .sketch, .list:
      let (words, own) = (try reader.words(), replica.snapshot)
      let difference =
        kind == .list ? own.digests.symmetricDifference(words) : try Sketch(words: words).difference(to: own.digests)
      guard let difference else { break }
      answer.append(words: difference.subtracting(own.digests).sorted())
      answer += try own.parts(difference.intersection(own.digests))
    case .parts: answer.append(byte(try merge(Array(reader.rest)) ? .changed : []))
    }
    return answer
  }
}
