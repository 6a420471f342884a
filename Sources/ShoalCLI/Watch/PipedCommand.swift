#if Tools
import Foundation
import ShoalOptions
import Synchronization

/// Runs the command at the end of this program's arguments, with given bytes as its standard input.
enum PipedCommand {
  /// Whether a command runs. Its `RunningChildProcess` then collects the status of all children.
  private static let isRunning = Mutex(false)

  /// Returns the command's exit status as a shell reports it. Cancellation sends SIGTERM to the command's programs, and
  /// still waits for them.
  static func run(_ command: [String], input: Data) async throws(CommandFailure) -> Int32 {
    // The command may exit before it has read its input.
    signal(SIGPIPE, SIG_IGN)
    // The command inherits this. Its read from the terminal then fails, instead of stopping it for good.
    signal(SIGTTIN, SIG_IGN)
    signal(SIGTTOU, SIG_IGN)
    var ends: [Int32] = [-1, -1]
    guard unsafe pipe(&ends) == 0 else {
      throw CommandFailure(
        "\(command[0]) could not be run: \(ProcessSpawner.Failure(number: errno)).", status: .unusableCommand)
    }
    // A daemon that the command starts must not keep the connection to the agent, or the pipe, open.
    let open = ((try? FileManager.default.contentsOfDirectory(atPath: "/dev/fd")) ?? []).compactMap { Int32($0) }
    for descriptor in open + ends where descriptor > STDERR_FILENO { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    isRunning.withLock { $0 = true }
    let feeding = Task { [end = ends[1]] in await feed([UInt8](input), to: end) }
    defer {
      feeding.cancel()
      isRunning.withLock { $0 = false }
      CaughtSignals.handle([SIGCHLD]) { _ in reapOrphans() }
      reapOrphans()
    }
    let process: RunningChildProcess
    do {
      defer { close(ends[0]) }
      process = try RunningChildProcess(command, input: ends[0])
    }
    return await withTaskCancellationHandler {
      await process.end().status
    } onCancel: {
      process.send(SIGTERM)
    }
  }

  /// Collects the status of programs that earlier commands have left behind, so that they do not stay as zombies.
  private static func reapOrphans() {
    isRunning.withLock { isRunning in while !isRunning, waitpid(-1, nil, WNOHANG) > 0 {} }
  }

  /// Writes the input until all is written or the task is cancelled, and closes the pipe.
  private static func feed(_ input: [UInt8], to end: Int32) async {
    defer { close(end) }
    _ = fcntl(end, F_SETFL, O_NONBLOCK)
    var rest = input[...]
    while !rest.isEmpty {
      let count = unsafe rest.withUnsafeBytes { unsafe write(end, $0.baseAddress, $0.count) }
      guard count >= 0 || errno == EAGAIN || errno == EINTR else { return }
      rest = rest.dropFirst(max(0, count))
      if count < 0, (try? await Task.sleep(for: .milliseconds(5))) == nil { return }
    }
  }
}
#endif
