import NIOCore
import ShoalCore

/// The outcome of a process's first round of asking seeds, for which `Mesh.start` waits. Confined to its event loop.
final class JoinOutcome {
  enum Result: Sendable {
    case admitted
    /// No seed has admitted the process yet. It keeps searching.
    case searching
    case stopped(MeshStopReason)
  }

  let promise: EventLoopPromise<Result>
  private var isSettled = false

  init(promise: EventLoopPromise<Result>) { self.promise = promise }

  func observe(_ event: EngineEvent) {
    guard !isSettled else { return }
    switch event {
    case .admitted: settle(.admitted)
    case .stopped(.refused(let refusal)): settle(.stopped(.refused(refusal)))
    case .stopped(.left(let reason)): settle(.stopped(.left(reason)))
    case .joined, .updated, .metadataChanged, .suspected, .recovered, .died, .left, .reaped, .isolated, .isolationEnded,
      .coordinatorChanged, .joinFailed:
      break
    }
  }

  func roundEnded() {
    if !isSettled { settle(.searching) }
  }

  func settle(_ result: Result) {
    guard !isSettled else { return }
    isSettled = true
    promise.succeed(result)
  }
}
