package import NIOCore
package import ShoalCore
import ShoalSecurity

/// The clocks, threads, random numbers and disk of the machine that runs this process.
package final class SystemRuntime: NodeRuntime {
  package let disk: any StateFileSystem

  package init(disk: any StateFileSystem = SystemDisk()) { self.disk = disk }

  package var now: Now {
    let monotonic = monotonic
    let wall = SystemClock.wall.quotientAndRemainder(dividingBy: 1_000_000)
    return Now(monotonic: monotonic, wallMilliseconds: wall.quotient, wallFraction: wall.remainder)
  }

  package var monotonic: Instant { Instant(nanoseconds: SystemClock.monotonic) }
  package var executor: (any TaskExecutor)? { nil }
  package var pauseDetector: ProcessPauseDetector { .shared }

  package var processorTime: Duration? { .nanoseconds(SystemClock.processor) }

  package var residentBytes: Int? {
    let status = String(decoding: (try? SystemDisk().read("/proc/self/status", limit: 65_536)) ?? [], as: UTF8.self)
    let line = status.split(separator: "\n").first { $0.hasPrefix("VmRSS:") }
    return line.flatMap { Int($0.filter(\.isNumber)) }.map { $0 << 10 }
  }

  package func stopwatch(isExact: Bool) -> Duration { .nanoseconds(SystemClock.stopwatch(isExact: isExact)) }

  package func sleep(until deadline: Instant) async throws {
    try await Task.sleep(for: .nanoseconds(min(deadline.since(monotonic), Self.longestSleep)))
  }

  package func randomNumber() -> UInt64 { Sodium.randomUInt64() }

  package func timer(for owner: any LoopTimerOwner, on eventLoop: any EventLoop) -> LoopTimer {
    LoopTimer(for: owner, among: .shared(by: eventLoop) { [self] in monotonic })
  }

  /// Longest sleep, about 140 years. A longer one would overflow the deadlines of the system.
  private static let longestSleep = Nanoseconds(1) << 62
}
