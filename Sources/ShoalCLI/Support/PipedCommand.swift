#if Tools
import Foundation
import Shoal
import ShoalInput
import ShoalOptions
import Synchronization

/// Runs a command with a pipe for its input or its output. Exit statuses are as a shell reports them.
enum PipedCommand {
  /// Runs the command at the end of this program's arguments, and returns its exit status. Cancellation sends SIGTERM to
  /// the command's programs, and still waits for them.
  static func run(_ command: [String], input: Data) async throws(CommandFailure) -> Int32 {
    // The command may exit before it has read its input.
    signal(SIGPIPE, SIG_IGN)
    // The command inherits this. Its read from the terminal then fails, instead of stopping it for good.
    signal(SIGTTIN, SIG_IGN)
    signal(SIGTTOU, SIG_IGN)
    let pipe = try makePipe(for: command[0])
    let feeding = Task { await feed([UInt8](input), to: pipe.writing) }
    defer {
      feeding.cancel()
      CaughtSignals.handle([SIGCHLD]) { _ in ChildProcesses.reapOrphans() }
      ChildProcesses.reapOrphans()
    }
    return try await run(.fed(command, input: pipe.reading), closing: pipe.reading, cancelledBy: SIGTERM)
  }

  /// Runs a script of `sh`, and returns its exit status and the first `limit` bytes of its output and errors.
  /// Cancellation kills the script's programs.
  static func run(script: String, keeping limit: Int) async throws(CommandFailure) -> (status: Int32, output: [UInt8]) {
    let pipe = try makePipe(for: "/bin/sh")
    let reader = OutputReader(pipe.reading, keeping: limit)
    defer {
      reader.stop()
      ChildProcesses.reapOrphans()
    }
    let command = ChildCommand.background(script: script, output: pipe.writing)
    let status = try await run(command, closing: pipe.writing, cancelledBy: SIGKILL)
    return (status, await reader.finish())
  }

  /// - Parameter end: the command's end of the pipe.
  private static func run(
    _ command: ChildCommand, closing end: Int32, cancelledBy signal: Int32
  ) async throws(CommandFailure) -> Int32 {
    ChildProcesses.beginWait()
    defer { ChildProcesses.endWait() }
    let process: RunningChildProcess
    do {
      defer { close(end) }
      process = try RunningChildProcess(command)
    }
    return await withTaskCancellationHandler {
      await process.end().status
    } onCancel: {
      process.send(signal)
    }
  }

  private static func makePipe(for program: String) throws(CommandFailure) -> (reading: Int32, writing: Int32) {
    var ends: [Int32] = [-1, -1]
    guard unsafe pipe(&ends) == 0 else {
      throw CommandFailure(
        "\(program) could not be run: \(ProcessSpawner.Failure(number: errno)).", status: .unusableCommand)
    }
    return (ends[0], ends[1])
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

/// Reads a pipe on a thread of its own, keeps the first bytes, and closes the pipe at the end.
private final class OutputReader: Sendable {
  private let isStopped = Atomic(false)
  private let result = AsyncStream.makeStream(of: [UInt8].self)

  init(_ end: Int32, keeping limit: Int) {
    Thread.detachNewThread { [self] in result.continuation.yield(readAll(from: end, keeping: limit)) }
  }

  /// Ends the reading, although a daemon that the command has started may keep the pipe open.
  func stop() { isStopped.store(true, ordering: .relaxed) }

  /// Stops, and returns the bytes that were kept.
  func finish() async -> [UInt8] {
    stop()
    for await bytes in result.stream { return bytes }
    return []
  }

  private func readAll(from end: Int32, keeping limit: Int) -> [UInt8] {
    defer { close(end) }
    var kept: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 16_384)
    var waiting = pollfd(fd: end, events: Int16(POLLIN), revents: 0)
    var isLastRead = false
    while !isLastRead {
      isLastRead = isStopped.load(ordering: .relaxed)
      guard unsafe poll(&waiting, 1, isLastRead ? 0 : 20) > 0 else { continue }
      let count = unsafe read(end, &chunk, chunk.count)
      guard count > 0 else { break }
      kept += chunk.prefix(min(count, limit - kept.count))
    }
    return kept
  }
}
#endif
