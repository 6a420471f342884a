#if Tools
import NIOHTTP1

/// A frequent request in its common form: HTTP/1.1 on a keep-alive connection, without conditions, and not from a web page.
struct PlainRequest: QuerySource {
  enum Call {
    case listMembers, getPool, pick
    case getEntry(store: String, key: String)
    case setEntry(store: String, key: String)
  }

  let call: Call
  let path: String
  let query: Substring
  private(set) var host: String?
  private(set) var authorization: String?

  /// The headers that change the meaning of a request, or how its body arrives.
  private static let specialHeaders = [
    "origin", "x-forwarded-host", "if-match", "if-none-match", "expect", "transfer-encoding", "upgrade",
  ]

  /// Returns nil for any other request.
  init?(_ head: HTTPRequestHead) {
    let target = Array(head.uri.utf8)
    guard head.version == .http1_1, target.allSatisfy(Self.isPlain) else { return nil }
    let path = target.prefix { $0 != UInt8(ascii: "?") }
    self.path = String(decoding: path, as: UTF8.self)
    query = Substring(decoding: target.dropFirst(path.count + 1), as: UTF8.self)
    switch (head.method, self.path) {
    case (.GET, "/v1/members"): call = .listMembers
    case (.GET, "/v1/pool"): call = .getPool
    case (.GET, "/v1/pick"): call = .pick
    case (.GET, _), (.PUT, _):
      guard let (store, key) = Self.entry(in: path) else { return nil }
      call = head.method == .GET ? .getEntry(store: store, key: key) : .setEntry(store: store, key: key)
    default: return nil
    }
    for (name, value) in head.headers {
      guard read(header: name, value, method: head.method) else { return nil }
    }
  }

  var operation: ClientOperation {
    switch call {
    case .listMembers, .getPool, .pick: .inspect
    case .getEntry: .getEntry
    case .setEntry: .setEntry
    }
  }

  var subject: TokenPermissions.Subject {
    switch call {
    case .listMembers, .getPool, .pick: .cluster
    case .getEntry(let store, _), .setEntry(let store, _): .store(store)
    }
  }

  /// Whether a byte of a request's target is visible ASCII, and does not begin a fragment.
  private static func isPlain(_ byte: UInt8) -> Bool { (0x21...0x7E).contains(byte) && byte != UInt8(ascii: "#") }

  /// Reads `/v1/stores/STORE/entries/KEY`, where no part is empty.
  private static func entry(in path: ArraySlice<UInt8>) -> (store: String, key: String)? {
    let (slash, start, middle) = (UInt8(ascii: "/"), "/v1/stores/".utf8, "/entries/".utf8)
    guard path.starts(with: start), path.last != slash,
      !zip(path, path.dropFirst()).contains(where: { $0 == slash && $1 == slash })
    else { return nil }
    let store = path.dropFirst(start.count).prefix { $0 != slash }
    let rest = path[store.endIndex...]
    guard rest.starts(with: middle), let store = String(decoding: store, as: UTF8.self).percentDecoded,
      let key = String(decoding: rest.dropFirst(middle.count), as: UTF8.self).percentDecoded
    else { return nil }
    return (store, key)
  }

  /// Notes a header, and returns whether the request is still plain.
  private mutating func read(header name: String, _ value: String, method: HTTPMethod) -> Bool {
    func isNamed(_ lowercased: String) -> Bool {
      name.utf8.count == lowercased.utf8.count && name.utf8.elementsEqual(lowercased.utf8) { $0 | 0x20 == $1 }
    }
    if isNamed("host") { return exchange(&host, with: value) == nil }
    if isNamed("authorization") { return exchange(&authorization, with: value) == nil }
    if isNamed("connection") { return value != "close" }
    if isNamed("content-length") {
      let limit = method == .PUT ? RequestGate.bufferedBytes : 0
      return Int(value).map { $0 <= limit } ?? false
    }
    return !Self.specialHeaders.contains(where: isNamed)
  }
}
#endif
