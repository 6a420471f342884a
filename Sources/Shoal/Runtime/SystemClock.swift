#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Reads the machine's clocks, in nanoseconds. Only `SystemRuntime` uses it.
enum SystemClock {
  #if canImport(Glibc)
  // On Linux, CLOCK_MONOTONIC stops while the machine is suspended. CLOCK_BOOTTIME goes on, as deadlines require.
  private static let steadyClock = CLOCK_BOOTTIME
  private static let stopwatches = (exact: CLOCK_MONOTONIC, rough: CLOCK_MONOTONIC_COARSE)
  #else
  private static let steadyClock = CLOCK_MONOTONIC
  private static let stopwatches = (exact: CLOCK_MONOTONIC_RAW, rough: CLOCK_MONOTONIC_RAW_APPROX)
  #endif

  static var monotonic: UInt64 { nanoseconds(steadyClock) }
  static var wall: UInt64 { nanoseconds(CLOCK_REALTIME) }
  /// The processor time that this process has used.
  static var processor: UInt64 { nanoseconds(CLOCK_PROCESS_CPUTIME_ID) }
  static func stopwatch(isExact: Bool) -> UInt64 { nanoseconds(isExact ? stopwatches.exact : stopwatches.rough) }

  private static func nanoseconds(_ clock: clockid_t) -> UInt64 {
    // A tuple stands in for `timespec`, whose fields belong to a module that cannot be named here.
    var time: (seconds: time_t, nanoseconds: CLong) = (0, 0)
    _ = unsafe withUnsafeMutablePointer(to: &time) { time in
      unsafe time.withMemoryRebound(to: timespec.self, capacity: 1) { unsafe clock_gettime(clock, $0) }
    }
    return UInt64(max(0, time.seconds)) * 1_000_000_000 + UInt64(max(0, time.nanoseconds))
  }
}
