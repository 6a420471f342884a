import NIOCore
import Shoal
import ShoalAdmin
import ShoalCore
import TestSupport
import Testing

/// The responses of an agent's DNS server, without sockets. `DNSFieldTests` has real clients.
struct DNSTests {
  private static let (a, soa, txt, aaaa, srv, any): (UInt16, UInt16, UInt16, UInt16, UInt16, UInt16) = (
    1, 6, 16, 28, 33, 255
  )

  /// A response, read strictly: a wrong count, length or pointer fails the test.
  private struct Response {
    var flags: UInt16 = 0
    var code = 0
    /// The records of the three sections as text, without that of EDNS.
    var sections: [[String]] = [[], [], []]
    var hasExtension = false
    var isTruncated: Bool { flags & 0x0200 != 0 }
    private let bytes: [UInt8]
    private var offset = 2

    init(_ message: ByteBuffer) throws {
      bytes = Array(message.readableBytesView)
      flags = UInt16(try number(2))
      code = Int(flags & 0xF)
      let counts = try (0..<4).map { _ in try number(2) }
      for _ in 0..<counts[0] { _ = try (name(), number(4)) }
      for section in 0..<3 {
        for _ in 0..<counts[section + 1] { if let record = try record() { sections[section].append(record) } }
      }
      try #require(offset == bytes.count)
    }

    private mutating func record() throws -> String? {
      let (owner, type, _, ttl, length) = try (name(), number(2), number(2), number(4), number(2))
      let end = offset + length
      defer { #expect(offset == end) }
      guard type != 41 else {
        (hasExtension, code) = (true, code | (ttl >> 24) << 4)
        return nil
      }
      #expect(ttl == 0)
      switch type {
      case 1: return "\(owner) " + (try (0..<4).map { _ in "\(try number(1))" }.joined(separator: "."))
      case 28: return "\(owner) " + (try (0..<8).map { _ in String(try number(2), radix: 16) }.joined(separator: ":"))
      case 33: return try "\(owner) \(number(2)) \(number(2)) \(number(2)) \(name())"
      default:
        _ = try (name(), name(), (0..<5).map { _ in try number(4) })
        return "\(owner) SOA"
      }
    }

    private mutating func number(_ length: Int) throws -> Int {
      try #require(offset + length <= bytes.count)
      offset += length
      return bytes[offset - length..<offset].reduce(0) { $0 << 8 | Int($1) }
    }

    private mutating func name() throws -> String {
      let length = try number(1)
      guard length < 0xC0 else {
        var earlier = self
        earlier.offset = (length & 0x3F) << 8 | (try number(1))
        try #require(earlier.offset < offset - 2)
        return try earlier.name()
      }
      guard length > 0 else { return "" }
      let label = try (0..<length).map { _ in UInt8(try number(1)) }
      return String(decoding: label, as: UTF8.self) + "." + (try name())
    }
  }

  private static func member(_ name: String, _ address: String, _ tags: [String: String] = [:]) throws -> Member {
    Member(name: name, id: NodeID(high: 1, low: 1), endpoint: try #require(Endpoint("\(address):7946")), tags: tags)
  }

  /// A zone in whose pools all members with the tags are, except those named `drained`.
  private static func zone(of members: [Member]) -> DNSZone {
    DNSZone(members: { members }) { tags in
      members.filter { member in member.name != "drained" && tags.allSatisfy { member.tags[$0] == $1 } }
    }
  }

  private static func sample() throws -> DNSZone {
    zone(of: [
      try member("web-1", "10.0.0.1", ["role": "web", "service": "10.0.0.1:80", "version": "1.2", "weight": "3"]),
      try member("Web-2.example.com", "10.0.0.2", ["role": "Web", "service": "81"]),
      try member("web 3", "10.0.0.2", ["role": "web", "service": "0.0.0.0:82"]),
      try member("web-4", "10.0.0.4", ["role": "web", "service": "[2001:db8::4]:80"]),
      try member("web-5", "10.0.0.5", ["role": "web", "empty": "", "long": String(repeating: "x", count: 64)]),
      try member("drained", "10.0.0.6", ["role": "db"]),
    ])
  }

  private static func query(_ name: String, _ type: UInt16 = a, id: UInt16 = 0, edns size: UInt16? = nil) -> [UInt8] {
    var message = ByteBuffer()
    message.writeMultipleIntegers(id, UInt16(0x0100), UInt16(1), UInt32(0), UInt16(size == nil ? 0 : 1))
    for label in name.split(separator: ".") { message.writeBytes([UInt8(label.utf8.count)] + label.utf8) }
    message.writeMultipleIntegers(UInt8(0), type, UInt16(1))
    if let size { message.writeMultipleIntegers(UInt8(0), UInt16(41), size, UInt32(0), UInt16(0)) }
    return Array(message.readableBytesView)
  }

  private static func ask(_ query: [UInt8], over transport: DNSResponse.Transport = .udp, _ zone: DNSZone?) throws
    -> Response
  {
    try Response(try #require(DNSResponse.to(ByteBuffer(bytes: query), over: transport, from: zone)))
  }

  @Test(
    "a name has the addresses of its pool or member, each once, under the letter case of the question",
    arguments: [
      ("wEb.Pool.SHOAL", a, "10.0.0.1 10.0.0.2 10.0.0.5"), ("web.pool.shoal", any, "10.0.0.1 10.0.0.2 10.0.0.5"),
      ("web.pool.shoal", aaaa, "2001:db8:0:0:0:0:0:4"), ("1.2.version.tag.shoal", a, "10.0.0.1"),
      ("web-2.example.com.member.shoal", a, "10.0.0.2"), ("drained.member.shoal", a, "10.0.0.6"),
      ("0A000002.addr.shoal", a, "10.0.0.2"),
      ("20010db8000000000000000000000004.addr.shoal", aaaa, "2001:db8:0:0:0:0:0:4"),
      ("shoal", soa, "SOA"),
    ])
  func addresses(name: String, type: UInt16, expected: String) throws {
    let response = try Self.ask(Self.query(name, type), Self.sample())
    #expect(response.flags == 0x8500)
    #expect(response.sections[0].sorted() == expected.split(separator: " ").map { "\(name). \($0)" })
  }

  @Test(
    "SRV records have the port and the weight, and a target that leads to the service",
    arguments: ["web.pool.shoal", "_http._tcp.web.pool.shoal", "_x._udp.web.role.tag.shoal"])
  func services(name: String) throws {
    let response = try Self.ask(Self.query(name, Self.srv), Self.sample())
    let far = "20010db8000000000000000000000004.addr.shoal."
    let records = [
      "1 1 80 \(far)", "1 1 81 web-2.example.com.member.shoal.", "1 1 82 0a000002.addr.shoal.",
      "1 3 80 web-1.member.shoal.",
    ]
    #expect(response.sections[0].sorted() == records.map { "\(name). \($0)" })
    #expect(
      response.sections[2].sorted() == [
        "0a000002.addr.shoal. 10.0.0.2", "\(far) 2001:db8:0:0:0:0:0:4", "web-1.member.shoal. 10.0.0.1",
        "web-2.example.com.member.shoal. 10.0.0.2",
      ])
  }

  @Test(
    "a name that exists, or has names below it, has no data; any other name does not exist",
    arguments: [
      ("db.pool.shoal", a, 0), ("web.pool.shoal", txt, 0), ("web-1.member.shoal", aaaa, 0), ("shoal", a, 0),
      ("pool.shoal", a, 0), ("addr.shoal", a, 0), ("version.tag.shoal", a, 0), ("2.version.tag.shoal", a, 0),
      ("com.member.shoal", a, 0), ("_tcp.web.pool.shoal", srv, 0), ("_http._tcp.web.pool.shoal", a, 0),
      ("mail.pool.shoal", a, 3), ("x.web.pool.shoal", a, 3), ("_http._tcp.mail.pool.shoal", srv, 3),
      ("_tcp.version.tag.shoal", srv, 3), ("web.shoal", a, 3), ("long.tag.shoal", a, 3), ("0a00002.addr.shoal", a, 3),
      ("nobody.member.shoal", a, 3),
    ])
  func negative(name: String, type: UInt16, code: Int) throws {
    let response = try Self.ask(Self.query(name, type), Self.sample())
    #expect(response.code == code && response.flags & 0x0400 != 0 && response.sections == [[], ["shoal. SOA"], []])
  }

  @Test("queries that the agent does not answer get the code that says why, and responses get nothing")
  func refusals() throws {
    let (zone, good) = (try Self.sample(), Self.query("web.pool.shoal", edns: 512))
    func code(setting offset: Int, to byte: UInt8) throws -> Int {
      var query = good
      query[offset < 0 ? query.count + offset : offset] = byte
      return try Self.ask(query, zone).code
    }
    #expect(try Self.ask(good, nil).code == 2)
    for name in ["example.com", "shoal.com", "xshoal", ""] {
      #expect(try Self.ask(Self.query(name), zone).flags == 0x8105)
    }
    #expect(try Self.ask(Self.query("shoal", 252), zone).code == 5)
    // An update, two questions, a pointer in the question, the class CHAOS, and version 1 of EDNS.
    let codes = try [(2, 0x28), (5, 2), (12, 0xC0), (-12, 3), (-5, 1)].map { try code(setting: $0, to: $1) }
    #expect(codes == [4, 1, 1, 5, 16])
    var twice = good + good.suffix(11)
    twice[11] = 2
    #expect(try Self.ask(twice, zone).code == 1)
    #expect(try Self.ask(Self.query(String(repeating: "abcd.", count: 50) + "shoal"), zone).code == 1)
    #expect(DNSResponse.to(ByteBuffer(bytes: [0, 0, 0x80] + good.dropFirst(3)), over: .udp, from: zone) == nil)
  }

  @Test("a long answer is truncated to what the client takes, and TCP has all of 500 members")
  func truncation() throws {
    let members = try (0..<5_000).map {
      try Self.member(
        "web-\($0)", "10.0.\($0 / 250).\($0 % 250 + 1)", ["role": "web", "service": "80", "old": "\($0 < 500)"])
    }
    let zone = Self.zone(of: members)
    for (size, limit) in [(nil, 512), (0, 512), (700, 700), (4_096, 1_232)] as [(UInt16?, Int)] {
      let query = ByteBuffer(bytes: Self.query("web.pool.shoal", edns: size))
      let message = try #require(DNSResponse.to(query, over: .udp, from: zone))
      #expect((limit - 15...limit).contains(message.readableBytes))
      #expect(try Response(message).isTruncated && Response(message).hasExtension == (size != nil))
    }
    let whole = try Self.ask(Self.query("true.old.tag.shoal", Self.srv), over: .tcp, zone)
    #expect(!whole.isTruncated && whole.sections.map { Set($0).count } == [500, 0, 500])
    let longest = try Self.ask(Self.query("web.pool.shoal", Self.srv), over: .tcp, zone)
    #expect(longest.isTruncated && longest.sections[0].count > 1_500)
    let firsts = try (0..<9).map { try Self.ask(Self.query("web.pool.shoal", id: $0), zone).sections[0][0] }
    #expect(Set(firsts).count == 9)
  }

  @Test(
    "a damaged query gets a well-formed response within the limit, or none",
    arguments: randomSeeds("SHOAL_DNS_SEED", count: 20))
  func fuzz(seed: UInt64) throws {
    var state = seed
    func random(below limit: Int) -> Int {
      state = StableHash.combine(state, seed)
      return Int(state % UInt64(limit))
    }
    let zone = try Self.sample()
    let names = ["web.pool.shoal", "_a._tcp.1.2.version.tag.shoal", "0a000002.addr.shoal", "web-1.member.shoal"]
    for _ in 0..<500 {
      var query = Self.query(names[random(below: 4)], [Self.a, Self.srv, Self.any][random(below: 3)], edns: 1_232)
      for _ in 0...random(below: 3) {
        let place = random(below: query.count)
        switch random(below: 5) {
        case 0: query.removeLast(place)
        case 1: query.insert(contentsOf: query[place...], at: place)
        case 2: query[place] = [0, 1, 63, 64, 0xC0, 0xFF][random(below: 6)]
        default: query[place] = UInt8(random(below: 256))
        }
      }
      guard let message = DNSResponse.to(ByteBuffer(bytes: query), over: .udp, from: zone) else { continue }
      let isSound = (try? Response(message)) != nil && message.readableBytes <= 1_232
      try #require(isSound, "\(query); repeat with SHOAL_DNS_SEED=\(seed) make test ONLY=DNSTests")
    }
  }
}
