#if Bench
import Foundation
package import Programs
import ShoalInput
import Synchronization

/// The programs that the benchmark has started. A signal that ends the benchmark ends them, too. They have process
/// groups of their own, so neither a terminal nor a supervisor reaches them.
package enum Children {
  /// For each process ID, how to end the program with a signal.
  private static let endings = Mutex<[Int32: @Sendable (Int32) -> Void]>([:])
  private static let lastWords = Mutex<(@Sendable () -> Void)?>(nil)

  /// Starts a server, which is killed when a signal ends the benchmark.
  static func server(_ start: () throws -> StartedProgram) rethrows -> StartedProgram {
    try add(start) { program, _ in program.killGroup() }
  }

  /// The path of this very program.
  static var ownPath: String { Bundle.main.executablePath ?? CommandLine.arguments[0] }

  /// Runs a program to its end. Its group gets a signal that ends the benchmark, so that it can end its own children.
  ///
  /// - Parameter label: the text that shows progress while the program runs.
  package static func run(_ path: String, _ arguments: [String], label: String = "") throws -> FinishedProgram {
    let started = ContinuousClock.now
    return try FinishedProgram.runBlocking([path] + arguments) { start in
      try add(start) { program, number in kill(-program.processID, number) }
    } meanwhile: {
      Terminal.progress("\(label), \((ContinuousClock.now - started).components.seconds) s")
    } wait: { program in
      // After the wait, another process may get the program's ID.
      endings.withLock { $0[program.processID] = { program.send($0) } }
      return program.wait()
    }
  }

  /// Lets `action` print the results so far when a signal ends the benchmark.
  static func atInterrupt(_ action: @escaping @Sendable () -> Void) {
    lastWords.withLock { $0 = action }
    catchSignals()
  }

  /// Whether a signal prints the results so far.
  static var hasLastWords: Bool { lastWords.withLock { $0 != nil } }

  /// Waits while the handler of a signal ends the process.
  static func awaitEnd() { endings.withLock { _ in } }

  private static func catchSignals() {
    CaughtSignals.handle([SIGHUP, SIGINT, SIGTERM].filter { !CaughtSignals.isIgnored($0) }) { number in
      // The process ends under the lock, so no further program starts.
      endings.withLock { endings in
        for end in endings.values { end(number) }
        lastWords.withLock { $0 }?()
        CaughtSignals.raiseUncaught(number)
        exit(128 + number)
      }
    }
  }

  private static func add(
    _ start: () throws -> StartedProgram, ending: @escaping @Sendable (StartedProgram, Int32) -> Void
  ) rethrows -> StartedProgram {
    catchSignals()
    return try endings.withLock { endings in
      let program = try start()
      endings[program.processID] = { ending(program, $0) }
      return program
    }
  }
}
#endif
