import ShoalCore
import Synchronization

/// Measures how much of a processor core this process has used in the last five to ten seconds.
final class CPUUsageMeter: Sendable {
  private static let interval = Nanoseconds.seconds(5)

  /// The last two readings of the processor time, the older one first.
  private let samples = Mutex<[(time: Instant, used: Duration)]>([])

  /// Reads the processor time if that is due. The member calls this when it is awake anyway.
  func sample(at now: Instant, of runtime: any NodeRuntime) {
    samples.withLock { samples in
      guard samples.last.map({ now.since($0.time) >= Self.interval }) ?? true, let used = runtime.processorTime else {
        return
      }
      samples = samples.suffix(1) + [(now, used)]
    }
  }

  /// The processor time for each second: 1 is one busy core. Nil before the first reading.
  func cores(of runtime: any NodeRuntime) -> Double? {
    guard let first = samples.withLock({ $0.first }), let used = runtime.processorTime else { return nil }
    let span = Duration.nanoseconds(max(1, runtime.monotonic.since(first.time)))
    return ((used - first.used) / span * 1_000).rounded() / 1_000
  }
}
