import ShoalCore

/// The clock of a member or client: the machine's monotonic clock in production, and virtual time in a `TestCluster`.
///
/// ```swift
/// try await mesh.clock.sleep(for: .seconds(5))
/// ```
/// A service that takes all its time from this clock can be tested without waiting. Like `ContinuousClock`, it goes on
/// while the machine is suspended.
public struct MeshClock: Clock {
  /// A point in time. Compare only instants of one machine, or of one `TestCluster`.
  public struct Instant: InstantProtocol {
    fileprivate let offset: Swift.Duration

    /// Returns the instant that comes `duration` later.
    public func advanced(by duration: Swift.Duration) -> Self { Self(offset: offset + duration) }
    /// Returns the time from this instant to another.
    public func duration(to other: Self) -> Swift.Duration { other.offset - offset }
    public static func < (left: Self, right: Self) -> Bool { left.offset < right.offset }
    /// Returns the instant that comes `duration` later.
    public static func + (instant: Self, duration: Swift.Duration) -> Self { instant.advanced(by: duration) }
    /// Returns the instant that comes `duration` earlier.
    public static func - (instant: Self, duration: Swift.Duration) -> Self { instant.advanced(by: .zero - duration) }
    /// Returns the time between two instants.
    public static func - (later: Self, earlier: Self) -> Swift.Duration { earlier.duration(to: later) }
  }

  package let runtime: any NodeRuntime

  init(_ runtime: any NodeRuntime) { self.runtime = runtime }

  /// The current instant.
  public var now: Instant { Instant(offset: .nanoseconds(runtime.monotonic.nanoseconds)) }
  /// One nanosecond.
  public var minimumResolution: Swift.Duration { .nanoseconds(1) }

  /// The wall-clock time since 1970, UTC. Unlike `now`, it may jump.
  public var timeSince1970: Swift.Duration {
    let now = runtime.now
    return .milliseconds(now.wallMilliseconds) + .nanoseconds(now.wallFraction)
  }

  /// Waits until a deadline; `tolerance` has no effect. Throws `CancellationError` when the task is cancelled.
  public func sleep(until deadline: Instant, tolerance: Swift.Duration? = nil) async throws {
    // A later deadline than 270 years would overflow.
    let offset = min(deadline.offset, .seconds(1 << 33))
    try await runtime.sleep(until: ShoalCore.Instant(nanoseconds: Nanoseconds(roundingUp: offset)))
  }

  /// Runs `wait`, and cancels it after `limit`.
  package func limit(to limit: Swift.Duration, _ wait: @escaping @Sendable () async -> Void) async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await wait() }
      group.addTask { try? await sleep(for: limit) }
      await group.next()
      group.cancelAll()
    }
  }
}
