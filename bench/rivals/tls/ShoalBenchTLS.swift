#if Tools
import AllocationCounter
import Foundation
import Synchronization

/// Measures messages and requests with SwiftNIO over TLS, for `shoal-bench message --beside tls`.
///
/// Usage: `shoal-bench-tls SECONDS CERTIFICATE KEY`, the last two as PEM. Prints a JSON array: throughput and CPU time
/// per message for 100 B, 1 KiB and 64 KiB, then median and p99 latency for 1 and 64 requests at a time. With
/// `message` or `inline` and a count in place of the seconds, it prints what `CallWorkload` prints.
@main
struct ShoalBenchTLS {
  static func main() {
    let arguments = ProcessInfo.processInfo.arguments
    if arguments.count == 5, ["message", "inline"].contains(arguments[1]), let count = Int(arguments[2]), count > 0 {
      return repeated(arguments[1], count, certificate: arguments[3], key: arguments[4])
    }
    guard arguments.count == 4, let seconds = Double(arguments[1]), (0.1...60).contains(seconds) else {
      fail("usage: shoal-bench-tls SECONDS CERTIFICATE KEY; \"shoal-bench message\" starts this program", status: 64)
    }
    do {
      let exchange = try TLSExchange(certificate: arguments[2], key: arguments[3])
      defer { exchange.end() }
      print(
        try [100, 1_024, 65_536].flatMap { try throughput(exchange, bytes: $0, seconds) }
          + [1, 64].flatMap { try latency(exchange, inFlight: $0, seconds) })
    } catch { fail("the exchange over TLS has failed: \(error)", status: 1) }
  }

  /// Prints the seconds, CPU seconds, allocations and thread wake-ups of one message or request.
  private static func repeated(_ name: String, _ count: Int, certificate: String, key: String) {
    func usage() -> [Double] {
      _ = getppid()
      var used = rusage()
      unsafe getrusage(0, &used)
      return [Double(now) / 1e9, processorTime, Double(allocation_counter_process()), Double(used.ru_nvcsw)]
    }
    do {
      let (exchange, tally, flag) = (try TLSExchange(certificate: certificate, key: key), Counter(), Counter())
      defer { exchange.end() }
      allocation_counter_start_process()
      let before = usage()
      var (after, done) = (before, count)
      if name == "message" {
        try exchange.flood(bytes: 100, tally: tally, until: flag) {
          while tally.value < count { Thread.sleep(forTimeInterval: 0.01) }
          (done, after) = (tally.value, usage())
          flag.add()
        }
      } else {
        _ = try exchange.requests(inFlight: 1, bytes: 100, until: .max, limit: count)
        after = usage()
      }
      print(zip(after, before).map { ($0 - $1) / Double(done) })
    } catch { fail("the exchange over TLS has failed: \(error)", status: 1) }
  }

  /// Returns the messages per second, and the CPU seconds that one message costs both ends.
  private static func throughput(_ exchange: TLSExchange, bytes: Int, _ seconds: Double) throws -> [Double] {
    let (tally, flag) = (Counter(), Counter())
    var figures: [Double] = []
    try exchange.flood(bytes: bytes, tally: tally, until: flag) {
      Thread.sleep(forTimeInterval: 0.2)
      let (before, start, used) = (tally.value, now, processorTime)
      // On a busy machine, the first message may take longer than the measurement.
      for _ in 0..<100 where tally.value == before { Thread.sleep(forTimeInterval: seconds) }
      let count = Double(tally.value - before)
      figures = [count / max(1, Double(now - start)) * 1e9, (processorTime - used) / max(1, count)]
      flag.add()
    }
    return figures
  }

  /// Returns the median and the p99 of round trips, in seconds, by nearest rank.
  private static func latency(_ exchange: TLSExchange, inFlight: Int, _ seconds: Double) throws -> [Double] {
    let times = try exchange.requests(inFlight: inFlight, bytes: 100, until: now + UInt64(seconds * 1e9)).sorted()
    return [50, 99].map { times[($0 * times.count + 99) / 100 - 1] }
  }

  private static var processorTime: Double {
    var time = timespec()
    unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }

  private static func fail(_ message: String, status: Int32) -> Never {
    FileHandle.standardError.write(Data("\(message)\n".utf8))
    exit(status)
  }
}

/// The time of a monotonic clock, in nanoseconds.
var now: UInt64 { DispatchTime.now().uptimeNanoseconds }

/// A counter that any thread may raise.
final class Counter: Sendable {
  private let count = Atomic<Int>(0)
  var value: Int { count.load(ordering: .relaxed) }
  func add() { count.wrappingAdd(1, ordering: .relaxed) }
}
#endif
