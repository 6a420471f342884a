import ShoalCore
import TestSupport
import Testing

/// Puts the highest and other extreme numbers into every place of every message. A trap ends the test run; that is the check.
@Suite struct ExtremeNumberTests {
  private static let extremes: [[UInt8]] = [
    Array(repeating: 0xFF, count: 8), [0x7F] + Array(repeating: 0xFF, count: 7), [0x80] + Array(repeating: 0, count: 7),
    Array(repeating: 0xFF, count: 7) + [0xFE], Array(repeating: 0, count: 8),
    // 2^64 - 1 and 2^64 - 2 as varints.
    Array(repeating: 0xFF, count: 9) + [1], [0xFE] + Array(repeating: 0xFF, count: 8) + [1],
  ]

  /// Variants of a message, each with one number replaced by an extreme one, which may have another length.
  private static func variants(of bytes: [UInt8]) -> [[UInt8]] {
    bytes.indices.flatMap { position in
      extremes.flatMap { extreme in
        [1, 4, 8].map { length in
          Array(bytes[..<position]) + extreme + Array(bytes.dropFirst(position + length))
        }
      }
    }
  }

  @Test("an engine takes extreme numbers in datagrams and frames, and stays a member", .enabled(if: isOptimised))
  func engine() {
    var node = LoneNode(name: "target", seed: 3)
    node.meet(WireSamples.bobsRecord)
    node.meet(WireSamples.record)
    let datagrams = DatagramType.allCases.map { WireSamples.datagram($0, carrying: WireSamples.updates) }
    for bytes in datagrams.flatMap(Self.variants) { node.receive(bytes, from: WireSamples.bob) }
    let frames = WireSamples.frames.map { WireSamples.bytes(of: $0, carrying: WireSamples.updates) }
    for bytes in frames.flatMap(Self.variants) { node.receiveFrame(bytes, from: WireSamples.bob) }
    node.advance(by: .seconds(5))
    #expect(node.engine.phase == .admitted)
  }

  private static let publisher = WireSamples.alice
  private static let origin = MessengerEvent.Origin(peer: WireSamples.bob, generation: 0, lane: .broadcasts)

  /// The number of publications that a broadcaster counts as missed after these messages.
  private static func missed(after payloads: [[UInt8]], kind: MessageKind = .publication) -> UInt64 {
    var broadcaster = Broadcaster(identity: WireSamples.carol, configuration: MessagingConfiguration())
    var outbox = BroadcastOutbox()
    let topics: Set<Topic> = [Topic("plain"), Topic("causal", order: .causal), Topic("total", order: .total)]
    var now = Instant(nanoseconds: 1)
    broadcaster.subscribe(to: topics, now: now, into: &outbox)
    broadcaster.termChanged(SequencerTerm(epoch: 5, sequencer: publisher), now: now, into: &outbox)
    for (number, payload) in payloads.enumerated() {
      let message = Message(
        kind, number: UInt64(number), correlation: CorrelationID(high: 0, low: 1), payload: payload)
      broadcaster.received(message, from: origin, isMember: { _ in true }, now: now, into: &outbox)
      now = now + .milliseconds(1)
    }
    now = now + .seconds(30)
    broadcaster.advance(to: now, into: &outbox)
    return broadcaster.counters.missed
  }

  private static func publication(_ number: UInt64, before: UInt64, topic: Topic = Topic("plain")) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(publisher)
    for value in [number, before, 1] { bytes.writeVarint(value) }
    bytes.write(topic.order.rawValue)
    bytes.writeString(topic.name)
    // There are no dependencies, and no members to forward the publication to.
    for _ in 0..<2 { bytes.writeVarint(0) }
    return bytes + [1, 2, 3]
  }

  @Test("a gap of nearly 2^64 publications is refused, and the publisher's next one is taken")
  func gap() {
    let limit = UInt64.max - 2
    #expect(Self.missed(after: [Self.publication(1, before: 0), Self.publication(limit, before: limit - 1)]) == 0)
    #expect(Self.missed(after: [Self.publication(1, before: 0), Self.publication(limit, before: 0)]) == 0)
  }

  @Test("a broadcaster takes extreme numbers in all that it reads")
  func broadcaster() {
    let samples: [(MessageKind, [UInt8])] = [
      (.publication, Self.publication(300, before: 2)),
      (.publication, Self.publication(300, before: 2, topic: Topic("causal", order: .causal))),
      (.seriesStart, [0xAC, 2]), (.spreadReport, Array(repeating: 1, count: 16) + [5, 0, 0]),
    ]
    for (kind, payload) in samples { _ = Self.missed(after: Self.variants(of: payload), kind: kind) }
    // Every message about the order: its tag, the epoch, and numbers.
    for tag in 1...11 as ClosedRange<UInt8> {
      _ = Self.missed(after: Self.variants(of: [tag, 5, 1, 2, 3, 4, 5, 6]), kind: .order)
    }
  }

  @Test("a publication that names a member twice among those to hand it on to is refused")
  func repeated() {
    var bytes = Self.publication(1, before: 0)
    bytes.removeLast(4)
    bytes.writeVarint(2)
    for _ in 0..<2 {
      bytes.write(WireSamples.bob)
      bytes.writeVarint(0)
    }
    var broadcaster = Broadcaster(identity: WireSamples.carol, configuration: MessagingConfiguration())
    var outbox = BroadcastOutbox()
    broadcaster.received(
      Message(.publication, number: 1, correlation: CorrelationID(high: 0, low: 1), payload: bytes), from: Self.origin,
      isMember: { _ in true }, now: .zero, into: &outbox)
    #expect(broadcaster.counters.malformed == 1)
    #expect(broadcaster.inFlightCount == 0)
  }
}
