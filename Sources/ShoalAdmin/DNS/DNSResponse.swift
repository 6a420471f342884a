#if Tools
package import NIOCore
import ShoalCore

/// Writes the response to a DNS query. All records have a TTL of 0, so that no cache keeps a member that has gone.
package struct DNSResponse {
  package enum Transport { case udp, tcp }

  /// Longest UDP response, in bytes, which no common link fragments. A longer one is truncated, and the client asks again
  /// over TCP.
  private static let datagramLimit = 1_232
  /// A pointer to the name of the question.
  private static let askedName: UInt16 = 0xC00C

  private enum Section: Int { case question, answer, authority, additional }

  private var message = ByteBuffer()
  /// The most bytes that the message may have before its record of EDNS.
  private let limit: Int
  private var isTruncated = false

  /// Returns the response to a message; nil if it gets none.
  ///
  /// - Parameter zone: nil while the agent has not joined its cluster.
  package static func to(_ message: ByteBuffer, over transport: Transport, from zone: DNSZone?) -> ByteBuffer? {
    guard let query = DNSQuery(message) else { return nil }
    var response = DNSResponse(to: query, over: transport)
    do throws(DNSCode) {
      let question = try query.validQuestion()
      guard DNSZone.contains(question.name) else { throw .refused }
      guard let zone else { throw .serverFailure }
      // The ID is random, so each client gets another member first.
      try response.answer(question, from: zone, rotation: Int(query.id))
      return response.finish(query, with: .success)
    } catch { return response.finish(query, with: error) }
  }

  private init(to query: DNSQuery, over transport: Transport) {
    let datagram = min(max(query.edns?.payloadSize ?? 0, 512), Self.datagramLimit)
    let extensionLength = query.edns == nil ? 0 : 11
    limit = (transport == .udp ? datagram : Int(UInt16.max)) - extensionLength
    message.reserveCapacity(512)
    message.writeInteger(query.id)
    message.writeRepeatingByte(0, count: 10)
    guard let question = query.question else { return }
    message.writeImmutableBuffer(question.bytes)
    count(in: .question)
  }

  private mutating func answer(_ question: DNSQuery.Question, from zone: DNSZone, rotation: Int) throws(DNSCode) {
    guard let records = zone.records(of: question.name) else {
      addStartOfAuthority(to: .authority)
      throw .noSuchName
    }
    let start = message.writerIndex
    switch question.type {
    case .a: add(records.v4, rotation: rotation)
    case .aaaa: add(records.v6, rotation: rotation)
    case .srv: add(records.services, rotation: rotation)
    case .soa where question.name == DNSZone.apex, .any where question.name == DNSZone.apex:
      addStartOfAuthority(to: .answer)
    // One set of records is enough for ANY (RFC 8482 §4.1).
    case .any where !records.v4.isEmpty: add(records.v4, rotation: rotation)
    case .any where !records.v6.isEmpty: add(records.v6, rotation: rotation)
    case .any: add(records.services, rotation: rotation)
    case .soa, .opt, .transfer, .incrementalTransfer, nil: break
    }
    let hasNoData = message.writerIndex == start && !isTruncated
    if hasNoData { addStartOfAuthority(to: .authority) }
  }

  private mutating func add(_ addresses: [Endpoint], rotation: Int) {
    for index in addresses.indices where !isTruncated {
      let address = addresses[(index + rotation) % addresses.count]
      isTruncated = !addRecord(to: .answer) { message in
        message.writeInteger(Self.askedName)
        message.writeRecord(of: address)
      }
    }
  }

  /// Adds SRV records, and then as many of their targets' addresses as fit. A client can ask for the others, so their
  /// lack is no truncation (RFC 2181 §9).
  private mutating func add(_ services: [DNSZone.Service], rotation: Int) {
    var targets: [(service: DNSZone.Service, offset: Int)] = []
    for index in services.indices {
      let service = services[(index + rotation) % services.count]
      isTruncated = !addRecord(to: .answer) { message in
        message.writeInteger(Self.askedName)
        message.writeRecordHead(.srv, length: 6 + service.target.bytes.count)
        message.writeMultipleIntegers(UInt16(1), service.weight, service.endpoint.port)
        message.writeBytes(service.target.bytes)
      }
      if isTruncated { return }
      targets.append((service, message.writerIndex - service.target.bytes.count))
    }
    var added: Set<DNSName> = []
    for (service, offset) in targets where added.insert(service.target).inserted {
      addRecord(to: .additional) { message in
        // A pointer has 14 bits.
        if offset < 0x4000 {
          message.writeInteger(0xC000 | UInt16(offset))
        } else {
          message.writeBytes(service.target.bytes)
        }
        message.writeRecord(of: service.endpoint)
      }
    }
  }

  /// Adds the zone's SOA record, which also tells caches not to keep a negative answer (RFC 2308).
  private mutating func addStartOfAuthority(to section: Section) {
    let apex = DNSZone.apex.bytes
    addRecord(to: section) { message in
      message.writeBytes(apex)
      message.writeRecordHead(.soa, length: 2 * apex.count + 20)
      for _ in 0..<2 { message.writeBytes(apex) }
      // The serial number; refresh, retry and expiry, which only secondary servers use; the TTL of negative answers.
      for number: UInt32 in [1, 3_600, 600, 86_400, 0] { message.writeInteger(number) }
    }
  }

  /// Adds a record if it fits, and returns whether it did.
  @discardableResult
  private mutating func addRecord(to section: Section, _ write: (inout ByteBuffer) -> Void) -> Bool {
    let start = message.writerIndex
    write(&message)
    guard message.writerIndex <= limit else {
      message.moveWriterIndex(to: start)
      return false
    }
    count(in: section)
    return true
  }

  private mutating func count(in section: Section) {
    let offset = 4 + 2 * section.rawValue
    message.setInteger((message.getInteger(at: offset, as: UInt16.self) ?? 0) + 1, at: offset)
  }

  private mutating func finish(_ query: DNSQuery, with code: DNSCode) -> ByteBuffer {
    // A response repeats the opcode, "recursion desired" and "checking disabled". It never has "recursion available".
    var flags = 0x8000 | query.flags & 0x7910 | code.rawValue & 0xF
    let isAuthoritative = code == .success || code == .noSuchName
    if isAuthoritative { flags |= 0x0400 }
    if isTruncated { flags |= 0x0200 }
    message.setInteger(flags, at: 2)
    guard let edns = query.edns else { return message }
    // The root's name, the type, the payload size, the code's upper bits, version 0, the flags, and no options.
    message.writeMultipleIntegers(UInt8(0), DNSType.opt.rawValue, UInt16(Self.datagramLimit))
    message.writeMultipleIntegers(
      UInt8(code.rawValue >> 4), UInt8(0), UInt16(edns.acceptsDNSSEC ? 0x8000 : 0), UInt16(0))
    count(in: .additional)
    return message
  }
}

extension ByteBuffer {
  /// Writes what follows a record's name: its type, the class IN, the TTL, and the length of its data.
  fileprivate mutating func writeRecordHead(_ type: DNSType, length: Int) {
    writeMultipleIntegers(type.rawValue, UInt16(1), UInt32(0), UInt16(length))
  }

  /// Writes an A or AAAA record behind its name.
  fileprivate mutating func writeRecord(of address: Endpoint) {
    switch address.family {
    case .v4:
      writeRecordHead(.a, length: 4)
      writeInteger(UInt32(truncatingIfNeeded: address.low))
    case .v6:
      writeRecordHead(.aaaa, length: 16)
      writeMultipleIntegers(address.high, address.low)
    }
  }
}
#endif
