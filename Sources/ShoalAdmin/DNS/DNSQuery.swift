#if Tools
import NIOCore

/// The response codes of DNS that an agent uses.
package enum DNSCode: UInt16, Error, Sendable {
  case success = 0
  case formatError = 1
  case serverFailure = 2
  case noSuchName = 3
  case notImplemented = 4
  case refused = 5
  /// The query has a later version of EDNS.
  case badVersion = 16
}

/// The types of records and questions that an agent knows.
enum DNSType: UInt16 {
  case a = 1
  case soa = 6
  case aaaa = 28
  case srv = 33
  /// The pseudo-record of EDNS.
  case opt = 41
  case incrementalTransfer = 251
  case transfer = 252
  case any = 255
}

/// A DNS query (RFC 1035 §4.1), with its EDNS settings (RFC 6891).
struct DNSQuery {
  struct Question {
    /// The question as it was sent. The response repeats it, with its letter case.
    let bytes: ByteBuffer
    let name: DNSName
    /// Nil for a type of which the zone has no records.
    let type: DNSType?
    let isOfInternetClass: Bool
  }

  struct Extension {
    /// The longest UDP response that the client takes, in bytes.
    let payloadSize: Int
    let version: UInt8
    let acceptsDNSSEC: Bool
  }

  let id: UInt16
  let flags: UInt16
  private(set) var question: Question?
  private(set) var edns: Extension?
  private var isWellFormed = false

  /// Returns nil for bytes that get no response: those without a header, and responses, which could start a loop.
  init?(_ message: ByteBuffer) {
    var message = message
    guard let (id, flags) = message.readMultipleIntegers(as: (UInt16, UInt16).self), flags & 0x8000 == 0,
      let (questions, answers, authorities, additions) = message.readMultipleIntegers(
        as: (UInt16, UInt16, UInt16, UInt16).self)
    else { return nil }
    (self.id, self.flags) = (id, flags)
    guard questions == 1, let question = Self.readQuestion(from: &message) else { return }
    self.question = question
    isWellFormed = readRecords(Int(answers) + Int(authorities) + Int(additions), from: &message)
  }

  /// Returns the question, or throws why this server does not answer it.
  func validQuestion() throws(DNSCode) -> Question {
    let isStandardQuery = flags & 0x7800 == 0
    guard isStandardQuery else { throw .notImplemented }
    guard isWellFormed, let question, question.type != .opt else { throw .formatError }
    guard edns?.version ?? 0 == 0 else { throw .badVersion }
    guard question.isOfInternetClass, question.type != .transfer, question.type != .incrementalTransfer else {
      throw .refused
    }
    return question
  }

  private static func readQuestion(from message: inout ByteBuffer) -> Question? {
    var start = message
    // No name stands before the question, so its name cannot be compressed.
    guard let length = skipName(in: &message, allowsPointer: false),
      let (type, kind) = message.readMultipleIntegers(as: (UInt16, UInt16).self),
      let bytes = start.readSlice(length: length + 4)
    else { return nil }
    let name = DNSName(wire: bytes.readableBytesView.prefix(length))
    // Class 255 means any class.
    return Question(
      bytes: bytes, name: name, type: DNSType(rawValue: type), isOfInternetClass: kind == 1 || kind == 255)
  }

  /// Looks for the record of EDNS. Returns false if a record is malformed, or there are two of EDNS.
  private mutating func readRecords(_ count: Int, from message: inout ByteBuffer) -> Bool {
    for _ in 0..<count {
      guard let nameLength = Self.skipName(in: &message, allowsPointer: true),
        let (type, kind, ttl, length) = message.readMultipleIntegers(as: (UInt16, UInt16, UInt32, UInt16).self),
        message.readSlice(length: Int(length)) != nil
      else { return false }
      guard type == DNSType.opt.rawValue else { continue }
      guard edns == nil, nameLength == 1 else { return false }
      edns = Extension(
        payloadSize: Int(kind), version: UInt8(truncatingIfNeeded: ttl >> 16), acceptsDNSSEC: ttl & 0x8000 != 0)
    }
    return true
  }

  /// Moves past a name, and returns its length in bytes; nil for an invalid name. A pointer is never followed.
  private static func skipName(in message: inout ByteBuffer, allowsPointer: Bool) -> Int? {
    var length = 0
    while length < DNSName.byteLimit, let label: UInt8 = message.readInteger() {
      if label == 0 { return length + 1 }
      if label >= 0xC0, allowsPointer { return message.readSlice(length: 1) == nil ? nil : length + 2 }
      guard Int(label) <= DNSName.labelLimit, message.readSlice(length: Int(label)) != nil else { return nil }
      length += 1 + Int(label)
    }
    return nil
  }
}
#endif
