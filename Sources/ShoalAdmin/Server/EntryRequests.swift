#if Tools
import HTTPTypes
import NIOCore
import Shoal

/// The parameters of a request that reads one entry, and its answers.
struct EntryRead {
  let source: ByteStore.ReadSource
  let confirmation: WriteAckLevelName

  init(_ request: some QuerySource) throws {
    let parameters = try QueryParameters(of: request, texts: ["from", "confirmation"])
    let text = parameters.text("from") ?? "owner"
    guard let source = ByteStore.ReadSource(rawValue: text) else {
      throw AdminFailure(.invalid, "from is \(text.debugDescription), but must be owner or nearest.")
    }
    (self.source, confirmation) = (source, try parameters.confirmation)
    guard confirmation == .all || confirmation == .majority && source == .owner else {
      throw AdminFailure(
        .invalid, "A read cannot have confirmation=owner, or a majority with from=nearest; leave it out.")
    }
  }

  /// - Parameter known: the versions that the client has.
  static func answer(
    with entry: StoredValue<[UInt8]>?, under key: String, in store: String, unless known: HTTPETagCondition? = nil
  ) -> ReadyAnswer {
    guard let entry else { return ReadyAnswer(AdminFailure(.notFound, "\(store) has no entry \"\(key)\".")) }
    var headers = [("Content-Type", "application/octet-stream"), ("Cache-Control", "no-store"), tag(of: entry.version)]
    if known?.contains(entry.version, weakly: true) == true { return ReadyAnswer(.notModified, headers: headers) }
    if let timeLeft = entry.timeLeft { headers.append(("Shoal-Time-Left", "\(timeLeft / .seconds(1))")) }
    return ReadyAnswer(.ok, headers: headers, body: ByteBuffer(bytes: entry.value))
  }
}

/// The parameters of a request that writes one entry, and its answer.
struct EntryWrite {
  let life: Duration?
  let confirmation: WriteAckLevelName

  init(_ request: some QuerySource) throws {
    let parameters = try QueryParameters(of: request, texts: ["ttl", "confirmation"])
    life = try parameters.text("ttl").map { try ClientAPIService.life(Double($0), "ttl", shown: $0.debugDescription) }
    confirmation = try parameters.confirmation
  }

  static func answer(version: UInt64) -> ReadyAnswer { ReadyAnswer(.noContent, headers: [tag(of: version)]) }
}

private func tag(of version: UInt64) -> (String, String) { ("ETag", "\"\(version)\"") }
#endif
