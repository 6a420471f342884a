import Synchronization

/// The process in whose name the built-in CRDTs record writes.
///
/// `Replicated.update` provides the member's writer. Create your own only to test merges without a cluster:
///
/// ```swift
/// var (here, there) = (LWWRegister<String>(), LWWRegister<String>())
/// CRDTWriter("a", seed: 1).write(at: .seconds(2)) { here.value = "later" }
/// CRDTWriter("b", seed: 2).write(at: .seconds(1)) { there.value = "earlier" }
/// here.merge(there)
/// ```
/// A write outside of `update` and `write` gets a new random writer and the time 0, which costs about 40 bytes more.
public final class CRDTWriter: Sendable {
  /// The writer of the current call, and what it knows.
  final class Scope: Sendable {
    let writer: CRDTWriter
    /// Milliseconds since 1970.
    let time: UInt64
    let mayCompact: Bool
    /// The task that makes the call; nil afterwards. Tasks that it starts inherit `bound`, but are not part of the call.
    fileprivate let task = Mutex<Int?>(Scope.currentTask)
    /// Whether the call has tried to change an entry that this release cannot decode.
    let isRefused = Mutex(false)

    func refuse() { isRefused.withLock { $0 = true } }

    init(writer: CRDTWriter, time: UInt64 = 0, mayCompact: Bool = false) {
      (self.writer, self.time, self.mayCompact) = (writer, time, mayCompact)
    }

    @TaskLocal fileprivate static var bound: Scope?

    private static var currentTask: Int { unsafe withUnsafeCurrentTask { unsafe $0.hashValue } }
    /// The call of `write` that the caller is in.
    static var running: Scope? { bound?.task.withLock(\.self) == currentTask ? bound : nil }
    static var current: Scope { running ?? Scope(writer: CRDTWriter(id: .random(in: 1 ... .max), seed: 0)) }
  }

  let id: UInt64
  private let state: Mutex<(random: UInt64, last: Dot?)>
  /// Whether a new run begins each day, so that old writes can be compacted while this process lives.
  private let renewsRun: Bool

  /// Creates the writer of one process.
  ///
  /// - Parameters:
  ///   - name: the member's name, which stays the same over restarts.
  ///   - seed: a random seed that differs for each process.
  public convenience init(_ name: String, seed: UInt64) { self.init(id: Hash.of(name.utf8), seed: seed) }

  /// - Parameter run: the run of all writes. Default nil: runs are named after their start.
  init(id: UInt64, seed: UInt64, run: UInt64? = nil) {
    (self.id, renewsRun) = (id, run == nil)
    state = Mutex((seed, run.map { Dot(writer: id, run: $0) }))
  }

  /// Runs `body`, and records its writes as this writer's.
  ///
  /// - Parameters:
  ///   - time: the wall-clock time since 1970.
  ///   - isLoaded: whether the value has been merged with the cluster's. Metadata is compacted only then.
  public func write<Result>(at time: Duration, isLoaded: Bool = true, _ body: () throws -> Result) rethrows -> Result {
    let milliseconds = UInt64(min(max(0, time / .milliseconds(1)), 0x1p43))
    let scope = Scope(writer: self, time: milliseconds, mayCompact: isLoaded)
    defer { scope.task.withLock { $0 = nil } }
    return try Scope.$bound.withValue(scope, operation: body)
  }

  var lastDot: Dot? { state.withLock(\.last) }

  /// Returns `Dot.randomBits` random bits.
  func draw() -> UInt64 {
    state.withLock { state in
      state.random = Hash.mix(state.random)
      return state.random >> (64 - Dot.randomBits)
    }
  }

  /// Returns the dot of the next write.
  ///
  /// - Parameter run: begins a new run after this one, whatever the clock says.
  func nextDot(at time: UInt64, after run: UInt64? = nil) -> Dot {
    let (now, random) = (time << Dot.randomBits, draw())
    return state.withLock { state in
      var dot = Dot(writer: id, run: max(now, run ?? 0) &+ 1 &+ random)
      if let last = state.last, run == nil, !renewsRun || now < last.run &+ Dot.day { dot = last.range.upperBound }
      state.last = dot
      return dot
    }
  }
}
