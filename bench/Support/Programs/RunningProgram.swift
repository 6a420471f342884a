import Foundation

/// A program that runs beside a test. Its standard input ends with the test, which tells the program to end.
package final class RunningProgram: Sendable {
  private let program: StartedProgram
  private let input = StartedProgram.makePipe()

  package var processID: Int32 { program.processID }

  /// - Parameters:
  ///   - command: the program's path, and its arguments.
  ///   - environment: the complete environment of the program.
  ///   - errors: path of the file for the program's standard error.
  ///   - onLine: gets each line of the program's output, and nil at the end, on a thread of its own.
  package init(
    _ command: [String], environment: [String: String] = [:], errors: String,
    onLine: @escaping @Sendable (String?) -> Void
  ) throws {
    // Otherwise the tests would end when they write to a program that has ended.
    signal(SIGPIPE, SIG_IGN)
    let output = StartedProgram.makePipe()
    try Data().write(to: URL(fileURLWithPath: errors))
    let errorHandle = try FileHandle(forWritingTo: URL(fileURLWithPath: errors))
    program = try StartedProgram(
      command, environment: environment, input: .handle(input.fileHandleForReading),
      output: .handle(output.fileHandleForWriting), errors: .handle(errorHandle))
    // Closed here, so that the reader gets the end of the output when the program ends.
    try output.fileHandleForWriting.close()
    let reading = output.fileHandleForReading
    Thread.detachNewThread { Self.read(reading, onLine) }
  }

  private static func read(_ handle: FileHandle, _ onLine: (String?) -> Void) {
    var rest = Data()
    while case let chunk = handle.availableData, !chunk.isEmpty {
      rest += chunk
      while let end = rest.firstIndex(of: 0x0A) {
        onLine(String(decoding: rest[..<end], as: UTF8.self))
        rest = Data(rest[(end + 1)...])
      }
    }
    onLine(nil)
  }

  package func write(_ line: String) throws {
    try input.fileHandleForWriting.write(contentsOf: Data((line + "\n").utf8))
  }

  /// Stops all threads of the program, with SIGSTOP.
  package func pause() { program.send(SIGSTOP) }

  /// Continues a paused program, with SIGCONT.
  package func resume() { program.send(SIGCONT) }

  /// Ends the program, even if it is paused, and waits until it has ended.
  package func end() async {
    try? input.fileHandleForWriting.close()
    resume()
    await withTaskCancellationHandler {
      _ = await program.end()
    } onCancel: {
      program.send(SIGKILL)
    }
  }
}
