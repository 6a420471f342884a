#if Tools
import Foundation
import Programs
import ShoalOptions
import Synchronization

/// The programs that the benchmark has started. A signal that ends the benchmark ends them, too. They have process
/// groups of their own, so neither a terminal nor a supervisor reaches them.
enum Children {
  /// For each process ID, how to end the program with a signal.
  private static let endings = Mutex<[Int32: @Sendable (Int32) -> Void]>([:])

  /// Starts a server, which is killed when a signal ends the benchmark.
  static func server(_ start: () throws -> StartedProgram) rethrows -> StartedProgram {
    try add(start) { program, _ in program.killGroup() }
  }

  /// Starts a program whose group gets the signal, so that it can end its own children. End it with `wait(for:)`.
  static func program(_ start: () throws -> StartedProgram) rethrows -> StartedProgram {
    try add(start) { program, number in kill(-program.processID, number) }
  }

  /// Waits for a program that has closed its output. Afterwards another process may get its ID.
  static func wait(for program: StartedProgram) -> StartedProgram.Ending {
    endings.withLock { $0[program.processID] = { program.send($0) } }
    return program.wait()
  }

  private static func add(
    _ start: () throws -> StartedProgram, ending: @escaping @Sendable (StartedProgram, Int32) -> Void
  ) rethrows -> StartedProgram {
    CaughtSignals.handle([SIGHUP, SIGINT, SIGTERM].filter { !CaughtSignals.isIgnored($0) }) { number in
      // The process ends under the lock, so no further program starts.
      endings.withLock { endings in
        for end in endings.values { end(number) }
        CaughtSignals.raiseUncaught(number)
        exit(128 + number)
      }
    }
    return try endings.withLock { endings in
      let program = try start()
      endings[program.processID] = { ending(program, $0) }
      return program
    }
  }
}
#endif
