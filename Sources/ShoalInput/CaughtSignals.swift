#if Bench
import Foundation
import Synchronization

/// Runs actions for the signals that this process gets.
///
/// The handler writes each signal's number to a pipe, and one thread reads the pipe. So a signal is never lost: it
/// has either its former effect or the action. A `DispatchSource` needs the signal to be ignored first, and misses
/// signals until it is ready. Started programs would also inherit that the signal is ignored.
package enum CaughtSignals {
  private static let actions = Mutex<[Int32: @Sendable (Int32) -> Void]>([:])

  /// The end of the pipe that the handler writes to. The first use starts the thread.
  private static let pipeEnd: Int32 = {
    var ends: [Int32] = [-1, -1]
    guard unsafe pipe(&ends) == 0 else { return -1 }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
    Thread.detachNewThread { [end = ends[0]] in runActions(reading: end) }
    return ends[1]
  }()

  /// Runs `action` for each of these signals from now on, and replaces earlier actions. Actions run one at a time.
  package static func handle(_ numbers: [Int32], by action: @escaping @Sendable (Int32) -> Void) {
    // Without a pipe the signals keep their former effect.
    guard pipeEnd >= 0 else { return }
    for number in numbers {
      actions.withLock { $0[number] = action }
      signal(number) { number in
        let former = errno
        var byte = UInt8(number)
        _ = unsafe write(CaughtSignals.pipeEnd, &byte, 1)
        errno = former
      }
    }
  }

  /// Whether this process ignores a signal, as SIGHUP under `nohup`.
  package static func isIgnored(_ number: Int32) -> Bool {
    var action = sigaction()
    unsafe sigaction(number, nil, &action)
    // On Linux and macOS the structure begins with the handler, under different names.
    return unsafe withUnsafeBytes(of: action) { unsafe $0.load(as: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) }
  }

  /// Lets a signal have its default effect on this process now. Returns when a stopped process is continued.
  package static func raiseUncaught(_ number: Int32) {
    var (signals, formerMask) = (sigset_t(), sigset_t())
    unsafe sigemptyset(&signals)
    unsafe sigaddset(&signals, number)
    let former = signal(number, SIG_DFL)
    unsafe pthread_sigmask(SIG_UNBLOCK, &signals, &formerMask)
    raise(number)
    unsafe pthread_sigmask(SIG_SETMASK, &formerMask, nil)
    signal(number, former)
  }

  private static func runActions(reading end: Int32) {
    // Threads of the concurrency pool block signals, and this thread has inherited that.
    var blocked = sigset_t()
    unsafe sigemptyset(&blocked)
    unsafe pthread_sigmask(SIG_SETMASK, &blocked, nil)
    var byte: UInt8 = 0
    while case let count = unsafe read(end, &byte, 1), count == 1 || count < 0 && errno == EINTR {
      guard count == 1, let action = actions.withLock({ $0[Int32(byte)] }) else { continue }
      action(Int32(byte))
    }
  }
}
#endif
