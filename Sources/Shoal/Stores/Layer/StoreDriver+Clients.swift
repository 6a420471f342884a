import ShoalCore
import ShoalStore

/// A member's answer to a client that asks for the map of partitions.
struct PartitionMapResponse {
  /// Whether the member has stores.
  let hasStores: Bool
  /// The map of partitions; nil when the client has it already.
  let map: PlacementMap?

  var bytes: [UInt8] {
    var bytes: [UInt8] = [hasStores ? 1 : 0]
    map?.write(to: &bytes)
    return bytes
  }

  init(hasStores: Bool, map: PlacementMap?) {
    self.hasStores = hasStores
    self.map = map
  }

  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes.rawSpan)
    hasStores = try reader.readUInt8() & 1 != 0
    map = reader.isAtEnd ? nil : try PlacementMap(from: &reader)
  }
}

/// What members do for clients: they make calls to stores, and tell which members have which keys.
extension StoreDriver {
  func serve(_ request: ClientRequest) -> Bool {
    let request = request.item
    switch request.message.name {
    case ClientRequest.store: makeCall(request)
    case ClientRequest.placement:
      let map = placements.map
      let isKnown = request.message.payload == Array(map.version.description.utf8)
      reply(to: request, with: PartitionMapResponse(hasStores: hasStores, map: isKnown ? nil : map).bytes)
    default: return false
    }
    return true
  }

  /// Longest answer, in bytes, that is kept until the client has room for it. A longer one is replaced by a short one.
  private static var longAnswer: Int { 1_024 }

  private func reply(to request: MessageReceiver.Item, with bytes: [UInt8]) {
    member.messages.receiver.reply(to: request, with: bytes, or: nil, reporting: MessageReceiver.handled(request))
  }

  /// Makes a client's call to a store. Until the call ends, its request takes up room in the client's flow-control
  /// window, like a request to a handler.
  private func makeCall(_ request: MessageReceiver.Item) {
    guard hasStores else { return reply(to: request, with: []) }
    guard let call = ProxiedStoreRequest(request.message.payload) else {
      return reply(to: request, with: StoreOutcome.notApplied(.notUnderstood).bytes)
    }
    var (operation, handled) = (call.operation, MessageReceiver.handled(request))
    let client = request.origin.peer
    var isWatch = false
    if case .list(let position, waits: true) = operation {
      isWatch = clientWatches.begin(for: client, isWorker: member.member(client) != nil)
      if isWatch {
        // A call that waits for a change must not keep the client's other requests back.
        member.gate.report(handled)
        handled = MessageGate.Handled()
      } else {
        operation = .list(after: position, waits: false)
      }
    }
    // When the client has no room for a long answer, it gets a short one instead, so that this member need not keep the
    // long one. The client then makes reads again.
    let spare = (operation.isChange ? StoreOutcome.unknown : .notApplied(.notReady)).bytes
    // The outcome must reach the client before its own timeout, after which a change counts as unknown.
    let timeout = Duration.milliseconds(Int64(request.message.timeoutMilliseconds) * 9 / 10)
    let (meters, kind) = (reporter.meters, operation.meteredCall)
    let start = meters.now
    begin(operation, on: call.key, partition: call.partition, of: call.store, timeout: timeout) {
      [clientWatches, isWatch, handled, receiver = member.messages.receiver] outcome in
      meters.note(kind, since: start, with: outcome)
      if isWatch { clientWatches.end(for: client) }
      let bytes = outcome.bytes
      receiver.reply(to: request, with: bytes, or: bytes.count > Self.longAnswer ? spare : nil, reporting: handled)
    }
  }
}
