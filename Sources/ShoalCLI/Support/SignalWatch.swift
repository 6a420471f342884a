#if Tools
import Foundation
import ShoalInput
import ShoalOptions
import Synchronization

/// Handles SIGINT, SIGTERM and SIGHUP. The first signal runs an action; a later SIGINT or SIGTERM ends the process at
/// once.
///
/// Signals within half a second of the first are ignored: `timeout` and other programs signal a process and then its
/// group.
///
/// A closed terminal sends SIGHUP, which would otherwise end the process like a crash. A process that was started to
/// ignore SIGHUP, as by `nohup`, still ignores it. `onHangUp` gives SIGHUP another action, which may run any number of
/// times.
final class SignalWatch: Sendable {
  private struct State {
    var received: Int32?
    var receivedAt = ContinuousClock.now
    var action: (@Sendable () async -> Void)?
    var hangUp: (@Sendable () async -> Void)?
  }

  private let state = Mutex(State())

  /// - Parameter endsAtHangUp: false to ignore SIGHUP until `onHangUp` gives it an action, also under `nohup`.
  init(endsAtHangUp: Bool = true) {
    if !endsAtHangUp { onHangUp {} }
    CaughtSignals.handle([SIGINT, SIGTERM] + (endsAtHangUp && CaughtSignals.isIgnored(SIGHUP) ? [] : [SIGHUP])) {
      self.received($0)
    }
  }

  /// Makes SIGHUP harmless until a watch takes it over. Other signals keep their effect.
  static func disarmHangUp() { signal(SIGHUP) { _ in } }

  var hasFired: Bool { state.withLock { $0.received != nil } }

  /// Sets the action of the first signal, and replaces an earlier one. If the signal has come already, the action runs
  /// now.
  func onFirst(_ action: @escaping @Sendable () async -> Void) {
    let hasFired = state.withLock { state in
      state.action = action
      return state.received != nil
    }
    if hasFired { Task { await action() } }
  }

  /// Sets the action of SIGHUP from now on. Before the first call, SIGHUP runs the action of `onFirst`.
  func onHangUp(_ action: @escaping @Sendable () async -> Void) { state.withLock { $0.hangUp = action } }

  private func received(_ number: Int32) {
    let action = state.withLock { state -> (@Sendable () async -> Void)? in
      if number == SIGHUP, let hangUp = state.hangUp { return hangUp }
      guard state.received == nil else {
        if number != SIGHUP, state.receivedAt.duration(to: .now) > .milliseconds(500) { exit(128 + number) }
        return nil
      }
      state.received = number
      state.receivedAt = .now
      return state.action
    }
    if let action { Task { await action() } }
  }
}
#endif
