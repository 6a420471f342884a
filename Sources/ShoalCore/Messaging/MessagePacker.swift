/// Packs the small messages that follow a message into a batch. Keeps its memory for the next batch.
package struct MessagePacker: Sendable {
  /// Cost from which a batch is full, in bytes. A batch frees its room in the outbox only as a whole.
  private static let fullCost = 16_384
  /// Most bytes of a message besides `shared` and its payload.
  private static let headBytes = 1 + 10 + 16 + 10 + 2 + 2

  /// The message whose kind, name and timeout the packed messages have; nil while no message can be packed.
  private var leader: MessageHead?
  /// The encoded name and timeout, which are equal in all packed messages.
  private var shared: [UInt8] = []
  private var first: MessageHead?
  private var bytes: [UInt8] = []
  private var marks: [Message.Mark] = []

  package init() {}

  package var isFull: Bool { Int(marks.last?.cost ?? 0) >= Self.fullCost }

  /// Sets the message that the next ones follow. Call `take` before.
  package mutating func follow(_ message: Message?) { leader = message?.mayLeadBatch == true ? message?.head : nil }

  /// Whether a message can be packed.
  package func accepts(_ kind: MessageKind, name: String, timeoutMilliseconds: UInt32 = 0, bytes: Int) -> Bool {
    bytes <= Message.batchedLimit && leader?.kind == kind && leader?.timeoutMilliseconds == timeoutMilliseconds
      && leader?.name == name
  }

  /// Adds a message that `accepts` has allowed.
  ///
  /// - Parameter request: for a reply, the number of its request.
  package mutating func append(_ payload: [UInt8], number: UInt64, correlation: CorrelationID, request: UInt64 = 0) {
    if marks.isEmpty, let leader {
      first = leader.following(.init(number: number, correlation: correlation, request: request))
      shared.removeAll(keepingCapacity: true)
      if leader.kind != .reply { shared.writeString(leader.name) }
      if leader.kind == .request { shared.writeVarint(UInt64(leader.timeoutMilliseconds)) }
    }
    let (start, cost) = (Int(marks.last?.end ?? 0), Int(marks.last?.cost ?? 0))
    let needed = start + Self.headBytes + shared.count + payload.count
    if bytes.count < needed { bytes += repeatElement(0, count: 2 * needed - bytes.count) }
    let (kind, shared) = (leader?.kind ?? .send, shared)
    // Safe: the buffer has room for the whole record, and is used only within the closure. Appending to an array would
    // check its capacity for each field, which costs more than the rest.
    let end = unsafe bytes.withUnsafeMutableBytes { buffer in
      var end = start + 1
      func writeVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
          unsafe buffer[end] = UInt8(truncatingIfNeeded: rest) | 0x80
          (end, rest) = (end + 1, rest >> 7)
        }
        unsafe buffer[end] = UInt8(truncatingIfNeeded: rest)
        end += 1
      }
      func write(_ block: [UInt8]) {
        unsafe block.withUnsafeBytes {
          unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[end...]).copyMemory(from: $0)
        }
        end += block.count
      }
      unsafe buffer[start] = kind.rawValue
      writeVarint(number)
      unsafe buffer.storeBytes(of: correlation.high.bigEndian, toByteOffset: end, as: UInt64.self)
      unsafe buffer.storeBytes(of: correlation.low.bigEndian, toByteOffset: end + 8, as: UInt64.self)
      end += 16
      if kind == .reply { writeVarint(request) } else { write(shared) }
      writeVarint(UInt64(payload.count))
      writeVarint(UInt64(payload.count))
      write(payload)
      return end
    }
    marks.append(.init(start: Int32(start), end: Int32(end), cost: Int32(cost + payload.count + ChunkLimits.overhead)))
  }

  /// Returns the packed messages, and begins the next batch; nil when there are none.
  package mutating func take() -> Message? {
    guard let last = marks.last, let first = first.take() else { return nil }
    defer { marks.removeAll(keepingCapacity: true) }
    return Message(first, payload: Array(bytes[..<Int(last.end)]), marks: marks.map { $0 })
  }
}
