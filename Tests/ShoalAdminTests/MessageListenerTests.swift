import Shoal
import ShoalAdmin
import Synchronization
import Testing

/// The queue of messages for one listener, without a socket.
struct MessageListenerTests {
  private static func report(_ number: Int, bytes: Int = 1) -> ReceivedMessageReport {
    ReceivedMessageReport(
      [UInt8](repeating: 0x61, count: bytes), from: MemberRecordReport.Node(id: "1", name: nil),
      correlation: CorrelationID(high: 0, low: 0), at: UInt64(number))
  }

  private func taken(from listener: MessageListener) async -> [ReceivedMessageReport] {
    var reports: [ReceivedMessageReport] = []
    while case .message(let report)? = await listener.next() { reports.append(report) }
    return reports
  }

  @Test("a slow one loses the oldest, and the next message tells how many")
  func slow() async {
    let listener = MessageListener()
    for number in 0..<1_500 { listener.put(Self.report(number)) }
    listener.finish()
    let reports = await taken(from: listener)
    #expect(reports.map(\.time) == Array(500..<1_500))
    #expect(reports.map(\.lost) == [500] + [UInt64](repeating: 0, count: 999))
  }

  @Test("so many bytes wait, and no more")
  func bytes() async {
    let listener = MessageListener()
    for number in 0..<100 { listener.put(Self.report(number, bytes: ReceivedMessageReport.textLimit)) }
    listener.finish()
    let reports = await taken(from: listener)
    #expect(reports.count == MessageListener.byteLimit / ReceivedMessageReport.textLimit)
    #expect(reports.first?.lost == UInt64(100 - reports.count))
  }

  @Test("who waits gets a message at once, and a heartbeat when there is none")
  func waiting() async {
    let listener = MessageListener()
    let isDone = Mutex(false)
    let first = Task {
      defer { isDone.withLock { $0 = true } }
      return await listener.next()
    }
    while !isDone.withLock({ $0 }) {
      listener.beat()
      await Task.yield()
    }
    #expect(await first.value == .heartbeat)
    listener.put(Self.report(7))
    #expect(await listener.next() == .message(Self.report(7)))
    listener.finish()
    #expect(await listener.next() == nil)
  }
}
