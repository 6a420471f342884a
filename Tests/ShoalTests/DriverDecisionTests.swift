import Foundation
import Logging
import NIOCore
import Shoal
import ShoalCore
import Synchronization
import Testing

/// Decisions of the driver that need no sockets.
@Suite struct DriverDecisionTests {
  private static func endpoint(_ text: String) -> Endpoint { Endpoint(text) ?? Endpoint(v4: 0, port: 0) }

  @Test("a node follows its machine's address, but not through a translator")
  func address() {
    let (first, second) = (Self.endpoint("10.0.0.4:0"), Self.endpoint("10.0.0.44:0"))
    var direct = LocalAddressMonitor()
    direct.begin(from: first)
    let advertised = Self.endpoint("10.0.0.4:7946")
    #expect(direct.verdict(current: nil, advertised: advertised) == .unchanged)
    #expect(direct.verdict(current: first, advertised: advertised) == .unchanged)
    #expect(direct.verdict(current: second, advertised: advertised) == .follow(Self.endpoint("10.0.0.44:7946")))
    var translated = LocalAddressMonitor()
    translated.begin(from: first)
    let outside = Self.endpoint("203.0.113.7:7946")
    #expect(translated.verdict(current: first, advertised: outside) == .unchanged)
    #expect(translated.verdict(current: second, advertised: outside) == .unknown(second))
  }

  @Test("trouble is told at once, and then once a minute with how often it came")
  func logLimiter() {
    var logLimiter = LogRateLimiter()
    let start = Instant(nanoseconds: 1)
    #expect(logLimiter.admit("a", at: start) == 0)
    #expect(logLimiter.admit("b", at: start) == 0)
    for second in 1..<60 as Range<UInt64> { #expect(logLimiter.admit("a", at: start + .seconds(second)) == nil) }
    #expect(logLimiter.admit("a", at: start + .seconds(60)) == 59)
  }

  @Test("lines that cannot be written are dropped and counted, and nobody waits for them")
  func stalledLog() async {
    let relay = BackgroundLogWriter()
    let gate = DispatchSemaphore(value: 0)
    relay.submit { _ in gate.wait() }
    for _ in 0..<BackgroundLogWriter.limit + 10 { relay.submit { _ in } }
    #expect(relay.dropped == 11)
    let lost = Mutex<UInt64>(0)
    gate.signal()
    await relay.flush(within: .seconds(30))
    relay.submit { dropped in lost.withLock { $0 = dropped } }
    await relay.flush(within: .seconds(30))
    #expect(lost.withLock { $0 } == 11)
  }
}
