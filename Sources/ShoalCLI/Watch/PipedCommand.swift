#if Tools
import Foundation

/// Runs the command at the end of this program's arguments, with given bytes as its standard input.
enum PipedCommand {
  /// Returns the command's exit status as a shell reports it. Cancellation sends SIGTERM to the command's process
  /// group, and still waits for the command.
  static func run(lastArguments count: Int, input: Data) async throws(ProcessSpawner.Failure) -> Int32 {
    // The command may exit before it has read its input. And while SIGCHLD is ignored, the system keeps no status.
    signal(SIGPIPE, SIG_IGN)
    signal(SIGCHLD, SIG_DFL)
    // The command inherits this. Its read from the terminal then fails, instead of stopping it for good.
    signal(SIGTTIN, SIG_IGN)
    signal(SIGTTOU, SIG_IGN)
    var ends: [Int32] = [-1, -1]
    guard unsafe pipe(&ends) == 0 else { throw ProcessSpawner.Failure(number: errno) }
    // A daemon that the command starts must not keep the connection to the agent, or the pipe, open.
    let open = ((try? FileManager.default.contentsOfDirectory(atPath: "/dev/fd")) ?? []).compactMap { Int32($0) }
    for descriptor in open + ends where descriptor > STDERR_FILENO { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    let process: pid_t
    let watchdog: ProcessGroupWatchdog?
    do {
      defer { close(ends[0]) }
      // If this program is killed, the command must not run on beside that of the next watch.
      (process, watchdog) = try ProcessGroupWatchdog.startCommand(ofLast: count, input: ends[0])
    } catch {
      close(ends[1])
      throw error
    }
    defer { watchdog?.dismiss() }
    return await withTaskCancellationHandler { [end = ends[1]] in
      await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: feed(process, [UInt8](input), through: end)) }
      }
    } onCancel: {
      kill(-process, SIGTERM)
      kill(-process, SIGCONT)
    }
  }

  /// Writes the input until all is written or the process has ended, and returns the status of the process.
  private static func feed(_ process: pid_t, _ input: [UInt8], through end: Int32) -> Int32 {
    _ = fcntl(end, F_SETFL, O_NONBLOCK)
    var (rest, status, hasEnded) = (input[...], Int32(0), false)
    while !rest.isEmpty, !hasEnded {
      let count = unsafe rest.withUnsafeBytes { unsafe write(end, $0.baseAddress, $0.count) }
      guard count >= 0 || errno == EAGAIN || errno == EINTR else { break }
      rest = rest.dropFirst(max(0, count))
      guard count < 0 else { continue }
      var waiting = pollfd(fd: end, events: Int16(POLLOUT), revents: 0)
      _ = unsafe poll(&waiting, 1, 100)
      hasEnded = unsafe waitpid(process, &status, WNOHANG) == process
    }
    close(end)
    while !hasEnded, unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
    return status & 0x7F == 0 ? status >> 8 & 0xFF : 128 + status & 0x7F
  }
}
#endif
