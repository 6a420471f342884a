/// A state with its digests.
struct Snapshot<Value: CRDT>: Sendable {
  let value: Value
  let digests: Set<UInt64>

  var fingerprint: UInt64 { digests.reduce(0) { $0 ^ Hash.mix($1) } }

  /// The encoded parts with these digests; empty if there are none.
  func parts(_ wanted: Set<UInt64>) throws -> [UInt8] { wanted.isEmpty ? [] : try value.parts(with: wanted).encoded() }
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
  /// - Returns: whether either replica has changed, and whether the other one had loaded the value.
  func run(ask: ([UInt8]) async throws -> [UInt8]) async throws -> (isChanged: Bool, isLoaded: Bool) {
    var summary = Reader(try await ask([Request.summary.rawValue]))
    let (isLoaded, own) = (try summary.byte() == 1, replica.snapshot)
    guard try summary.word() != own.fingerprint else { return (false, isLoaded) }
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
    let hasLearned = try !reader.rest.isEmpty && merge(Array(reader.rest))
    let hasTaught = wanted.isEmpty ? false : try await ask([Request.parts.rawValue] + wanted) == [1]
    return (hasLearned || hasTaught, isLoaded)
  }

  func answer(_ request: [UInt8]) throws -> [UInt8] {
    var (reader, answer) = (Reader(request), [UInt8]())
    guard let kind = Request(rawValue: try reader.byte()) else { throw MalformedBytes() }
    switch kind {
    case .summary:
      answer.append(replica.isLoaded ? 1 : 0)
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
    case .parts: answer.append(try merge(Array(reader.rest)) ? 1 : 0)
    }
    return answer
  }
}
