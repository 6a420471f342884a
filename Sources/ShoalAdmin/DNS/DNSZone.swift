#if Tools
package import Shoal
import ShoalCore
import ShoalStore

/// The names under `shoal.`, for one state of the member list. Each part is computed at the first question about it.
///
///     ROLE.pool.shoal        the pool of the tag `role`
///     VALUE.KEY.tag.shoal    the pool of any tag
///     NAME.member.shoal      a member's address
///     HEX.addr.shoal         the address that the label spells, as the target of an SRV record
package final class DNSZone {
  /// The records of a name that exists. All lists are empty for a name that only has other names below it.
  struct Records {
    var v4: [Endpoint] = []
    var v6: [Endpoint] = []
    var services: [Service] = []

    mutating func add(_ address: Endpoint) {
      if address.family == .v4 { v4.append(address) } else { v6.append(address) }
    }
  }

  /// The content of an SRV record.
  struct Service: Hashable {
    let target: DNSName
    /// The target's address, and the service's port.
    let endpoint: Endpoint
    let weight: UInt16
  }

  private struct Tag: Hashable {
    let key: String
    let value: String
  }

  /// Values by name. The ancestors of each name are there too, without values, because they exist (RFC 8020).
  private struct Tree<Value> {
    var values: [DNSName: [Value]] = [:]

    /// Does nothing for a text that is no valid name.
    mutating func add(_ value: Value, at text: String) {
      guard let name = DNSName(text) else { return }
      values[name, default: []].append(value)
      var ancestor = name.parent
      while let next = ancestor, values[next] == nil {
        values[next] = []
        ancestor = next.parent
      }
    }
  }

  static let apex = DNSName(wire: [5] + "shoal".utf8 + [0])

  private let members: () -> [Member]
  private let pool: ([String: String]) -> [Member]
  /// The records of the pools that were asked for.
  private var pools: [DNSName: Records] = [:]
  private lazy var known = members()

  private lazy var hosts = known.reduce(into: Tree<Endpoint>()) { $0.add($1.endpoint, at: "\($1.name).member.shoal") }

  private lazy var roles = Set(known.compactMap { $0.tags["role"] }).sorted().reduce(into: Tree<Tag>()) {
    $0.add(Tag(key: "role", value: $1), at: "\($1).pool.shoal")
  }

  private lazy var tags = Set(known.flatMap { $0.tags.map(Tag.init) }).reduce(into: Tree<Tag>()) {
    $0.add($1, at: "\($1.value).\($1.key).tag.shoal")
  }

  /// - Parameters:
  ///   - members: returns all known members. Of several with one name, the first has that name in DNS.
  ///   - pool: returns the members of the pool with some tags.
  package init(members: @escaping () -> [Member], pool: @escaping ([String: String]) -> [Member]) {
    (self.members, self.pool) = (members, pool)
  }

  static func contains(_ name: DNSName) -> Bool { name.labels.last?.elementsEqual("shoal".utf8) ?? false }

  /// Returns the records of a name in this zone; nil if the name does not exist.
  func records(of name: DNSName) -> Records? {
    if let records = pools[name] { return records }
    let labels = name.labels.dropLast()
    guard let branch = labels.last else { return Records() }
    let isBranch = labels.count == 1
    switch String(decoding: branch, as: UTF8.self) {
    case "pool": return isBranch ? Records() : poolRecords(of: name, in: roles)
    case "tag": return isBranch ? Records() : poolRecords(of: name, in: tags)
    case "member": return isBranch ? Records() : hosts.values[name].map { Self.records(with: $0.first) }
    case "addr": return isBranch ? Records() : Self.address(spelledBy: labels.dropLast()).map(Self.records)
    default: return nil
    }
  }

  /// Also answers for `_SERVICE._tcp` and `_SERVICE._udp` before a pool's name, which is the form of RFC 2782.
  private func poolRecords(of name: DNSName, in tree: Tree<Tag>) -> Records? {
    func isProtocolOfPool(_ name: DNSName) -> Bool {
      let isProtocol = name.firstLabel.elementsEqual("_tcp".utf8) || name.firstLabel.elementsEqual("_udp".utf8)
      return isProtocol && name.parent.flatMap { tree.values[$0] }?.isEmpty == false
    }
    if let spellings = tree.values[name] {
      // DNS ignores letter case, so tags that differ only in it share a name.
      let records = pools[name] ?? records(serving: spellings.flatMap { pool([$0.key: $0.value]) })
      pools[name] = records
      return records
    }
    if isProtocolOfPool(name) { return Records() }
    guard name.firstLabel.first == UInt8(ascii: "_"), let parent = name.parent, isProtocolOfPool(parent),
      let records = parent.parent.flatMap({ poolRecords(of: $0, in: tree) })
    else { return nil }
    return Records(services: records.services)
  }

  /// Members may share an address, but a response must not have a record twice (RFC 2181 §5).
  private func records(serving members: [Member]) -> Records {
    var records = Records()
    var addresses: Set<Endpoint> = []
    var services: Set<Endpoint> = []
    for member in members {
      let endpoint = Self.service(of: member)
      if addresses.insert(endpoint.with(port: 0)).inserted { records.add(endpoint) }
      guard endpoint.port != 0, services.insert(endpoint).inserted else { continue }
      let target = target(for: member, at: endpoint)
      records.services.append(Service(target: target, endpoint: endpoint, weight: UInt16(member.weight)))
    }
    return records
  }

  /// Returns where a member's service listens, by its tag `service`. If that has no IP address, the member's own counts.
  /// The port is 0 if the tag has none.
  private static func service(of member: Member) -> Endpoint {
    let text = member.tags["service"] ?? ""
    let port = text.split(separator: ":").last.flatMap { UInt16($0) } ?? 0
    guard let named = Endpoint(text) ?? Endpoint(address: text, port: 0) else {
      return member.endpoint.with(port: port)
    }
    return named.isUnspecified ? member.endpoint.with(port: named.port) : named
  }

  /// Returns the member's name if that leads to its service, and otherwise a name that spells the address.
  private func target(for member: Member, at endpoint: Endpoint) -> DNSName {
    if let name = DNSName("\(member.name).member.shoal"), name.isHostName,
      hosts.values[name]?.first?.hasHost(of: endpoint) == true
    {
      return name
    }
    let digits = endpoint.addressBytes.flatMap { String(0x100 + Int($0), radix: 16).utf8.dropFirst() }
    return DNSName(wire: [UInt8(digits.count)] + digits + [4] + "addr".utf8 + Self.apex.bytes)
  }

  private static func address(spelledBy labels: ArraySlice<ArraySlice<UInt8>>) -> Endpoint? {
    guard labels.count == 1, let digits = labels.first, digits.allSatisfy("0123456789abcdef".utf8.contains) else {
      return nil
    }
    func number(_ digits: ArraySlice<UInt8>) -> UInt64 {
      UInt64(String(decoding: digits, as: UTF8.self), radix: 16) ?? 0
    }
    switch digits.count {
    case 8: return Endpoint(v4: UInt32(number(digits)), port: 0)
    case 32: return Endpoint(v6High: number(digits.prefix(16)), low: number(digits.suffix(16)), port: 0)
    default: return nil
    }
  }

  private static func records(with address: Endpoint?) -> Records {
    var records = Records()
    if let address { records.add(address) }
    return records
  }
}

extension Endpoint {
  /// The 4 or 16 bytes of the address, most significant first.
  fileprivate var addressBytes: [UInt8] {
    let all = [high, low].flatMap { word in (0..<8).reversed().map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) } }
    return family == .v4 ? Array(all.suffix(4)) : all
  }
}
#endif
