import NIOCore
package import Shoal
import ShoalCore
import Synchronization

/// Plays faults on a member with real sockets and a real clock, for benchmarks and tests. It wraps the member's
/// transport and runtime, so the library has no code for it.
final class PlayedFaults: Transport, NodeRuntime {
  private let transport: any Transport
  private let runtime: any NodeRuntime
  private let latest = Mutex<FaultyPort?>(nil)

  init(transport: any Transport, runtime: any NodeRuntime) {
    (self.transport, self.runtime) = (transport, runtime)
  }

  /// The port of the member that was started last with these settings.
  var port: FaultyPort? { latest.withLock { $0 } }

  func open(_ context: TransportContext) async throws -> any TransportPort {
    let port = FaultyPort(try await transport.open(context), on: context.eventLoop)
    latest.withLock { $0 = port }
    return port
  }

  func timer(for owner: any LoopTimerOwner, on eventLoop: any EventLoop) -> LoopTimer {
    runtime.timer(for: HeldTimer(owner: owner, port: port), on: eventLoop)
  }

  var now: Now { runtime.now }
  var monotonic: Instant { runtime.monotonic }
  var executor: (any TaskExecutor)? { runtime.executor }
  var disk: any StateFileSystem { runtime.disk }
  var pauseDetector: ProcessPauseDetector { runtime.pauseDetector }
  func stopwatch(isExact: Bool) -> Duration { runtime.stopwatch(isExact: isExact) }
  func sleep(until deadline: Instant) async throws { try await runtime.sleep(until: deadline) }
  func randomNumber() -> UInt64 { runtime.randomNumber() }
}

/// Keeps a member's timer from firing while the member stands still.
private final class HeldTimer: LoopTimerOwner {
  private let owner: any LoopTimerOwner
  private let port: FaultyPort?

  init(owner: any LoopTimerOwner, port: FaultyPort?) { (self.owner, self.port) = (owner, port) }

  func timerFired() {
    guard let port, port.isStandingStill else { return owner.timerFired() }
    // The delay lets the loop read its sockets first, as after a pause of the whole process.
    port.whenRunning { [self] in
      port.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1)) { self.timerFired() }
    }
  }
}

extension MeshConfiguration {
  /// Lets `standStill`, `cutLinks` and `cutChannels` act on the member that is started with these settings.
  package mutating func allowPlayedFaults() {
    let faults = PlayedFaults(transport: transport, runtime: runtime)
    (transport, runtime) = (faults, faults)
  }
}

extension Mesh {
  /// Pauses this member: it reads and sends nothing, and its timer waits, until `goOn()`. Its sockets stay open.
  package func standStill(_ kind: StandstillKind) async throws { try await play { $0.standStill(kind) } }

  /// Ends a pause: the member reads what the kernel has kept for it, and then notices the stall.
  package func goOn() async throws { try await play { $0.goOn() } }

  /// Breaks every connection, like a network fault. Returns the number of broken connections.
  package func cutChannels() async throws -> Int { try await play { $0.cutStreams { _ in true } } }

  /// Drops what this member sends to these endpoints, and ends the streams that it has dialled to them. Call it at both
  /// ends of a link. An empty set heals all links.
  package func cutLinks(to endpoints: Set<Endpoint>) async throws { try await play { $0.cutLinks(to: endpoints) } }

  /// Drops a random share of the datagrams that this member sends.
  package func loseDatagrams(percent: Int) async throws { try await play { $0.lossPercent = percent } }

  private func play<Result: Sendable>(_ fault: @escaping @Sendable (FaultyPort) -> Result) async throws -> Result {
    guard let port = (configuration.transport as? PlayedFaults)?.port else {
      throw MeshError(.invalidConfiguration, "\(myself.name) was started without allowPlayedFaults()")
    }
    return try await eventLoop.submit { fault(port) }.get()
  }
}
