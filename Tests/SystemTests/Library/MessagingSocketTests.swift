import NIOCore
import PlayedFaults
import Shoal
import ShoalCore
import ShoalSecurity
import ShoalTesting
import Synchronization
import MeshTestSupport
import TestSupport
import Testing

/// Messages on real sockets.
@Suite(.timeLimit(.minutes(5))) struct MessagingSocketTests {
  /// What handlers have seen, in order.
  private final class Record: Sendable {
    private let seen = Mutex<[[UInt8]]>([])
    func note(_ bytes: [UInt8]) { seen.withLock { $0.append(bytes) } }
    var all: [[UInt8]] { seen.withLock { $0 } }
    var count: Int { seen.withLock { $0.count } }
  }

  private func pair() async throws -> (Mesh, Mesh) {
    let nodes = try await MeshHarness.cluster(2, key: try MeshHarness.key())
    #expect(await nodes[0].sees(2))
    #expect(await nodes[1].sees(2))
    return (nodes[0], nodes[1])
  }

  private static func number(_ bytes: [UInt8]) -> Int { bytes.prefix(4).reduce(0) { $0 << 8 | Int($1) } }

  private static func message(_ number: Int, bytes: Int) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: number >> (24 - 8 * $0)) } + [UInt8](repeating: 7, count: max(0, bytes - 4))
  }

  @Test("twenty thousand messages arrive in order, each once")
  func order() async throws {
    let (sender, receiver) = try await pair()
    let record = Record()
    receiver.handlers.onMessage { record.note($0.bytes) }
    for number in 0..<20_000 { try await sender.send(Self.message(number, bytes: 100), to: receiver.myself.id) }
    try await sender.send(Self.message(20_000, bytes: 100), to: receiver.myself.id, options: .acknowledged)
    #expect(await sender.counts("messages_delivered", atLeast: 20_001))
    #expect(await receiver.waitsFor { record.count == 20_001 })
    #expect(record.all.map(Self.number) == Array(0...20_000))
    await MeshHarness.shutdown([sender, receiver])
  }

  @Test("connections that are cut all the time lose nothing, repeat nothing, and keep the order")
  func cuts() async throws {
    let (sender, receiver) = try await pair()
    let record = Record()
    receiver.handlers.onMessage { record.note($0.bytes) }
    let id = receiver.myself.id
    var cuts = 0
    for number in 0..<30_000 {
      try await sender.send(Self.message(number, bytes: 1_000), to: id)
      if number.isMultiple(of: 1_000) { cuts += try await sender.cutChannels() }
    }
    let isWhole = await receiver.waitsFor { record.count == 30_000 }
    #expect(isWhole)
    #expect(cuts > 0)
    #expect(record.all.map(Self.number) == Array(0..<30_000))
    await MeshHarness.shutdown([sender, receiver])
  }

  @Test("a message of sixteen mebibytes arrives unchanged, and one byte more is refused")
  func large() async throws {
    let (sender, receiver) = try await pair()
    let record = Record()
    receiver.handlers.onMessage { record.note($0.bytes) }
    let bytes = (0..<16 << 20).map { UInt8(truncatingIfNeeded: $0 &* 31 ^ $0 >> 8) }
    var options = SendOptions.bulk
    options.completion = .acknowledged
    try await sender.send(bytes, to: receiver.myself.id, options: options)
    #expect(await receiver.waitsFor { record.count == 1 })
    #expect(record.all.first == bytes)
    let error = await #expect(throws: MessageError.self) {
      try await sender.send(bytes + [0], to: receiver.myself.id)
    }
    #expect(error?.code == .tooLong)
    await MeshHarness.shutdown([sender, receiver])
  }

  @Test("a reader that has stopped makes its senders wait or fail, and holds no more than its window")
  func stalledReader() async throws {
    let (sender, receiver) = try await pair()
    let id = receiver.myself.id
    let (gate, opener) = AsyncStream.makeStream(of: Void.self)
    let record = Record()
    receiver.handlers.onMessage { message in
      if record.count == 0 { for await _ in gate { break } }
      record.note(message.bytes)
    }
    var failing = SendOptions()
    failing.whenFull = .fail
    var accepted = 0
    var refusal: MessageError?
    while refusal == nil {
      do throws(MessageError) {
        try await sender.send(Self.message(accepted, bytes: 10_000), to: id, options: failing)
        accepted += 1
      } catch { refusal = error }
    }
    #expect(refusal?.code == .outboxFull)
    #expect(accepted <= (8 << 20) / 10_000 + (1 << 20) / 10_000)
    opener.yield()
    // This one waits until there is room.
    try await sender.send(Self.message(accepted, bytes: 10_000), to: id)
    let sent = accepted + 1
    #expect(await receiver.waitsFor { record.count == sent })
    #expect(record.all.map(Self.number) == Array(0...accepted))
    await MeshHarness.shutdown([sender, receiver])
  }

  @Test("a reader that stands still holds a window of its sender's and nothing of others, whose messages go on")
  func stalledAmongOthers() async throws {
    let nodes = try await MeshHarness.cluster(3, key: try MeshHarness.key())
    for node in nodes { #expect(await node.sees(3)) }
    let (sender, other, stalled) = (nodes[0], nodes[1], nodes[2])
    let (gate, opener) = AsyncStream.makeStream(of: Void.self)
    let record = Record()
    let blocked = sender.myself.id
    stalled.handlers.onMessage { message in
      if message.sender == blocked { for await _ in gate {} } else { record.note(message.bytes) }
    }
    other.handlers.onMessage { record.note($0.bytes) }
    var isFull = false
    while !isFull {
      do throws(MessageError) {
        try sender.sendOneWay(Self.message(0, bytes: 10_000), to: stalled.myself.id)
      } catch { isFull = true }
    }
    try await other.send([1], to: stalled.myself.id, options: .acknowledged)
    try await sender.send([2], to: other.myself.id, options: .acknowledged)
    #expect(await stalled.waitsFor { record.count == 2 })
    // All messages but the one from the other member.
    let held = (Int(stalled.counter("messages_received")) - 1) * ChunkLimits.cost(of: 10_000)
    #expect(held <= MessagingConfiguration().receiveLimit)
    opener.finish()
    #expect(await sender.waitsFor { sender.counter("messages_delivered") == sender.counter("messages_accepted") })
    await MeshHarness.shutdown(nodes)
  }

  @Test(
    "bytes that no peer may send end the connection with a counted reason, and the session goes on with the next one",
    arguments: [
      ("channel_fault_unknown_kind", [0x07]), ("channel_fault_unknown_kind", [0x41, 0, 0]),
      ("channel_fault_future_sequence", [0x01, 0x90, 0x4E, 0]), ("channel_fault_malformed", [0x02, 1, 2]),
    ] as [(String, [UInt8])])
  func badRecords(fault: String, frame: [UInt8]) async throws {
    let key = try MeshHarness.key()
    let nodes = try await MeshHarness.cluster(2, key: key)
    let (receiver, sender) = (nodes[0], nodes[1])
    for node in nodes { #expect(await node.sees(2)) }
    let record = Record()
    receiver.handlers.onMessage { record.note($0.bytes) }
    for number in 0..<3 {
      try await sender.send(Self.message(number, bytes: 10), to: receiver.myself.id, options: .acknowledged)
    }
    // The rogue peer connects in the sender's name, right after the present connection of the two.
    try await RoguePeer.connect(to: receiver, as: sender.myself.id, key: key, connection: 1, sending: frame)
    #expect(await receiver.counts(fault, atLeast: 1))
    for number in 3..<6 {
      try await sender.send(Self.message(number, bytes: 10), to: receiver.myself.id, options: .acknowledged)
    }
    #expect(await receiver.waitsFor { record.count == 6 })
    #expect(record.all.map(Self.number) == Array(0..<6))
    #expect(receiver.counter("sessions_broken") == 0)
    await MeshHarness.shutdown(nodes)
  }
}
