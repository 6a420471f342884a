/// A batch is a `Message` that stands for successive small messages of one kind, name and timeout.
///
/// Batches exist only in memory. The wire has the single messages, so the peer needs no knowledge of them. Each queue
/// between a task and the network then pays once for a batch. Its messages share one outcome event, unless they are
/// requests.
///
/// The payload of a batch holds each message as it follows the sequence number in a first chunk.
extension Message {
  /// The place of one message in the payload of a batch.
  struct Mark: Sendable, Equatable {
    let start: Int32
    let end: Int32
    /// Sum of `ChunkLimits.cost(of:)` over the messages of the batch, up to and including this message.
    let cost: Int32
  }

  /// Longest payload of a message in a batch, in bytes. Every peer accepts this length.
  package static let batchedLimit = MessagingConfiguration.lowestMessageLimit

  package var isBatch: Bool { !marks.isEmpty }
  /// The number of messages in a batch; 1 for a single message.
  package var count: Int { max(1, marks.count) }

  /// Whether the messages after this one may form a batch with its kind, name and timeout.
  package var mayLeadBatch: Bool {
    (kind == .send || kind == .component || kind == .request || kind == .reply) && !isBatch
      && payload.count <= Self.batchedLimit && context.isEmpty
  }

  /// The messages of a batch, or the single message. Allocates for each message.
  package var unpacked: [Message] {
    guard isBatch else { return [self] }
    return marks.indices.map { place in
      var payload: [UInt8] = []
      read(place, into: &payload)
      return Message(head.following(identifiers(at: place)), payload: payload)
    }
  }

  /// The fields that differ between the messages of a batch, besides their payloads; see `MessageHead`.
  package struct Identifiers {
    package let number: UInt64
    package let correlation: CorrelationID
    package let request: UInt64
  }

  /// The identifiers of one message of a batch, or of the single message.
  package func identifiers(at place: Int) -> Identifiers {
    guard place > 0 else { return Identifiers(number: number, correlation: correlation, request: request) }
    // Safe: the buffer is used only within the closure. Its records were written here, or checked when they arrived.
    return unsafe payload.withUnsafeBytes { records in
      // The number follows the kind.
      var offset = Int(marks[place].start) + 1
      func readVarint() -> UInt64 {
        var (value, shift, byte): (UInt64, UInt64, UInt8) = (0, 0, 0x80)
        while byte >= 0x80 {
          byte = unsafe records[offset]
          (value, offset, shift) = (value | UInt64(byte & 0x7F) &<< shift, offset + 1, shift + 7)
        }
        return value
      }
      let number = readVarint()
      let (high, low) = unsafe records.loadUnaligned(fromByteOffset: offset, as: (UInt64, UInt64).self)
      offset += 16
      return Identifiers(
        number: number, correlation: CorrelationID(high: UInt64(bigEndian: high), low: UInt64(bigEndian: low)),
        request: kind == .reply ? readVarint() : 0)
    }
  }

  /// Reads the payload of one message of a batch, or of the single message. Reuses the memory of `bytes` unless another
  /// array shares it.
  package func read(_ place: Int, into bytes: inout [UInt8]) {
    guard isBatch else {
      bytes = payload
      return
    }
    let (end, length) = (Int(marks[place].end), cost(of: place..<place + 1) - ChunkLimits.overhead)
    // Safe: each buffer is used only within its closure, and the copy has the length of its target.
    unsafe payload.withUnsafeBytes { records in
      let content = unsafe UnsafeRawBufferPointer(rebasing: records[end - length..<end])
      if bytes.count == length {
        unsafe bytes.withUnsafeMutableBytes { unsafe $0.copyMemory(from: content) }
      } else {
        bytes.removeAll(keepingCapacity: true)
        unsafe bytes.append(contentsOf: content)
      }
    }
  }

  /// Passes the number and the cost of each outcome event that this message gets. A task waits for each request of a
  /// batch, so each has its own.
  package func forEachOutcome(_ body: (_ number: UInt64, _ cost: Int) -> Void) {
    guard isBatch, kind == .request else { return body(number, cost) }
    for place in marks.indices { body(identifiers(at: place).number, cost(of: place..<place + 1)) }
  }

  /// Bytes that some messages of a batch count against memory limits.
  func cost(of places: Range<Int>) -> Int {
    guard !places.isEmpty else { return 0 }
    return Int(marks[places.upperBound - 1].cost - (places.lowerBound > 0 ? marks[places.lowerBound - 1].cost : 0))
  }

  /// Reads the records at the start of `records` that continue a received message, as a batch.
  ///
  /// Stops at the first record that differs in tag, kind, name or timeout, or breaks a rule. The caller reads that
  /// record as usual.
  ///
  /// - Parameters:
  ///   - sequence: the number that the first record must have.
  ///   - credit: the highest cost of the batch.
  /// - Returns: nil when the first record does not continue this message.
  func followers(in records: RawSpan, tag: UInt8, from sequence: UInt64, credit: Int) -> Message? {
    var reader = ByteReader(records)
    var (marks, cost, name) = ([Mark](), 0, name)
    var first: Identifiers?
    // Safe: the name's bytes are only read, and only within the closure.
    name.withUTF8 { name in
      do throws(WireError) {
        while !reader.isAtEnd, try reader.readUInt8() == tag, try reader.readVarint() == sequence + UInt64(marks.count)
        {
          let start = records.byteCount - reader.remaining
          guard try reader.readUInt8() == kind.rawValue else { return }
          let number = try reader.readVarint()
          let correlation = CorrelationID(high: try reader.readUInt64(), low: try reader.readUInt64())
          let request = kind == .reply ? try reader.readVarint() : 0
          if kind != .reply {
            let text = try reader.readSpan(try reader.readLength())
            guard unsafe text.withUnsafeBytes({ unsafe $0.hasSameBytes(as: UnsafeRawBufferPointer(name)) }) else {
              return
            }
          }
          if kind == .request, try reader.readVarint() != timeoutMilliseconds { return }
          let (total, length) = (try reader.readVarint(), try reader.readLength())
          cost += length + ChunkLimits.overhead
          guard total == length, length <= Self.batchedLimit, cost <= credit else { return }
          _ = try reader.readSpan(length)
          let end = records.byteCount - reader.remaining
          if first == nil {
            first = Identifiers(number: number, correlation: correlation, request: request)
            marks.reserveCapacity(records.byteCount / end + 1)
          }
          marks.append(Mark(start: Int32(start), end: Int32(end), cost: Int32(cost)))
        }
      } catch {}
    }
    guard let first, let last = marks.last else { return nil }
    var payload: [UInt8] = []
    payload.write(records.extracting(first: Int(last.end)))
    return Message(head.following(first), payload: payload, marks: marks)
  }
}

extension MessageHead {
  /// The head of a later message in a batch that this message leads.
  func following(_ later: Message.Identifiers) -> MessageHead {
    // A reply has a name only if it was dropped for its length.
    MessageHead(
      kind: kind, number: later.number, correlation: later.correlation, request: later.request,
      timeoutMilliseconds: timeoutMilliseconds, name: kind == .reply ? "" : name, context: context)
  }
}
