#if Tools
import CResolver
import Foundation
import Synchronization

/// One run of the command of a `ServiceCheck`.
final class CheckCommand: Sendable {
  /// The shell, which leads a process group; nil once it has ended, because its ID may then be used again.
  private let shell: Mutex<pid_t?>

  private init(shell: pid_t) { self.shell = Mutex(shell) }

  /// Runs a command, and throws unless its exit status is 0. Its children are killed when it ends, or is cancelled.
  static func run(_ command: String) async throws {
    // While SIGCHLD is ignored, the system keeps no exit status.
    signal(SIGCHLD, SIG_DFL)
    var output: Int32 = -1
    // All members can read a command's output, so it gets none of the agent's secrets.
    let secrets = "SHOAL_KEY SHOAL_TOKEN SHOAL_SEED_HEADER SHOAL_OTLP_HEADER"
    let shell = unsafe shoal_start_shell_group("exec </dev/null 2>&1; unset \(secrets); \(command)", &output)
    guard shell > 0 else { throw ServiceCheck.Failure("the command could not be started") }
    let run = CheckCommand(shell: shell)
    let (status, text) = await withTaskCancellationHandler { [output] in
      await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: run.wait(reading: output)) }
      }
    } onCancel: {
      run.shell.withLock { if let shell = $0 { kill(-shell, SIGKILL) } }
    }
    guard status != 0 else { return }
    throw ServiceCheck.Failure("the command exited with status \(status)\(ServiceCheck.quote(text))")
  }

  /// Returns the exit status as a shell reports it, and the beginning of the output. A process that the command has left
  /// behind may keep the output open, and is not waited for.
  private func wait(reading output: Int32) -> (Int32, [UInt8]) {
    defer { close(output) }
    var (text, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
    var waiting = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
    while true {
      let status = reap()
      if unsafe poll(&waiting, 1, status == nil ? 10 : 0) > 0 {
        let count = unsafe read(output, &chunk, chunk.count)
        text += chunk.prefix(max(0, min(count, ServiceCheck.quotedLimit - text.count)))
        // `poll` skips a negative descriptor, and then only waits.
        if count == 0 { waiting.fd = -1 }
      }
      if let status { return (status, text) }
    }
  }

  /// Returns the shell's exit status; nil while it runs.
  private func reap() -> Int32? {
    shell.withLock { shell in
      var status: Int32 = 0
      guard let process = shell, case let result = unsafe waitpid(process, &status, WNOHANG), result != 0 else {
        return nil
      }
      // A group keeps its ID while it has processes, so this reaches only those that the command has left behind.
      kill(-process, SIGKILL)
      shell = nil
      return result < 0 ? 127 : status & 0x7F == 0 ? status >> 8 & 0xFF : 128 + status & 0x7F
    }
  }
}
#endif
