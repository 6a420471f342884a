/// A batch is a `Message` that stands for successive small one-way messages of one kind and name.
///
/// Batches exist only in memory. The wire has the single messages, so the peer needs no knowledge of them. Each queue
/// between a task and the network then pays once for a batch, and all its messages share one outcome event.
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

  /// Whether the messages after this one may form a batch with its kind and name.
  package var mayLeadBatch: Bool {
    (kind == .send || kind == .component) && !isBatch && payload.count <= Self.batchedLimit && context.isEmpty
  }

  /// The messages of a batch, or the single message. Allocates for each message.
  package var unpacked: [Message] {
    guard isBatch else { return [self] }
    return marks.indices.map { place in
      var payload: [UInt8] = []
      let (number, correlation) = read(place, into: &payload)
      return Message(kind, number: number, correlation: correlation, name: name, payload: payload)
    }
  }

  /// Reads one message of a batch. Reuses the memory of `bytes` unless another array shares it.
  package func read(_ place: Int, into bytes: inout [UInt8]) -> (number: UInt64, correlation: CorrelationID) {
    let (start, end) = (Int(marks[place].start), Int(marks[place].end))
    let length = cost(of: place..<place + 1) - ChunkLimits.overhead
    // Safe: each buffer is used only within its closure, and the copy has the length of its target.
    return unsafe payload.withUnsafeBytes { records in
      let content = unsafe UnsafeRawBufferPointer(rebasing: records[end - length..<end])
      if bytes.count == length {
        unsafe bytes.withUnsafeMutableBytes { unsafe $0.copyMemory(from: content) }
      } else {
        bytes.removeAll(keepingCapacity: true)
        unsafe bytes.append(contentsOf: content)
      }
      // The records were written here, or checked when they were received. The number follows the kind.
      var (number, offset, shift, byte): (UInt64, Int, UInt64, UInt8) = (0, start + 1, 0, 0x80)
      while byte >= 0x80 {
        byte = unsafe records[offset]
        (number, offset, shift) = (number | UInt64(byte & 0x7F) &<< shift, offset + 1, shift + 7)
      }
      let (high, low) = unsafe records.loadUnaligned(fromByteOffset: offset, as: (UInt64, UInt64).self)
      return (number, CorrelationID(high: UInt64(bigEndian: high), low: UInt64(bigEndian: low)))
    }
  }

  /// Bytes that some messages of a batch count against memory limits.
  func cost(of places: Range<Int>) -> Int {
    guard !places.isEmpty else { return 0 }
    return Int(marks[places.upperBound - 1].cost - (places.lowerBound > 0 ? marks[places.lowerBound - 1].cost : 0))
  }

  /// Reads the records at the start of `records` that continue a received message, as a batch.
  ///
  /// Stops at the first record that differs in tag, kind or name, or breaks a rule. The caller reads that record as usual.
  ///
  /// - Parameters:
  ///   - sequence: the number that the first record must have.
  ///   - credit: the highest cost of the batch.
  /// - Returns: nil when the first record does not continue this message.
  func followers(in records: RawSpan, tag: UInt8, from sequence: UInt64, credit: Int) -> Message? {
    var reader = ByteReader(records)
    var (marks, cost, name) = ([Mark](), 0, name)
    var first: (number: UInt64, correlation: CorrelationID)?
    // Safe: the name's bytes are only read, and only within the closure.
    name.withUTF8 { name in
      do throws(WireError) {
        while !reader.isAtEnd, try reader.readUInt8() == tag, try reader.readVarint() == sequence + UInt64(marks.count)
        {
          let start = records.byteCount - reader.remaining
          guard try reader.readUInt8() == kind.rawValue else { return }
          let number = try reader.readVarint()
          let correlation = CorrelationID(high: try reader.readUInt64(), low: try reader.readUInt64())
          let text = try reader.readSpan(try reader.readLength())
          guard unsafe text.withUnsafeBytes({ unsafe $0.hasSameBytes(as: UnsafeRawBufferPointer(name)) }) else {
            return
          }
          let (total, length) = (try reader.readVarint(), try reader.readLength())
          cost += length + ChunkLimits.overhead
          guard total == length, length <= Self.batchedLimit, cost <= credit else { return }
          _ = try reader.readSpan(length)
          let end = records.byteCount - reader.remaining
          if first == nil {
            first = (number, correlation)
            marks.reserveCapacity(records.byteCount / end + 1)
          }
          marks.append(Mark(start: Int32(start), end: Int32(end), cost: Int32(cost)))
        }
      } catch {}
    }
    guard let first, let last = marks.last else { return nil }
    var payload: [UInt8] = []
    payload.write(records.extracting(first: Int(last.end)))
    return Message(head.following(number: first.number, correlation: first.correlation), payload: payload, marks: marks)
  }
}

extension MessageHead {
  /// The head of a later one-way message with this kind and name.
  func following(number: UInt64, correlation: CorrelationID) -> MessageHead {
    MessageHead(
      kind: kind, number: number, correlation: correlation, request: 0, timeoutMilliseconds: 0, name: name,
      context: context)
  }
}
