#if os(Linux)
import Foundation
import Programs
import Testing

/// `shoal` on a terminal of its own, which `script` of util-linux makes.
struct TerminalProgram {
  /// What the shell on the terminal prints when the program has left the terminal's settings as they were.
  static let restored = "The settings are as before."

  /// The process ID of `shoal`.
  private(set) var processID: Int32 = 0
  /// The path of the terminal, as in `/dev/pts/3`.
  private(set) var terminal = ""
  /// What has come to the terminal since the last `forget()`, with all control sequences.
  var text: String { String(decoding: output, as: UTF8.self) }

  private var output = Data()
  private let chunks: AsyncStream<Data>
  private let keys: FileHandle
  private let program: StartedProgram

  /// Runs `shoal`, or another program, until `body` returns.
  static func run(
    program: String = BuiltPrograms.shoal, _ arguments: [String], environment: [String: String] = [:],
    columns: Int = 80, rows: Int = 24,
    _ body: (inout TerminalProgram) async throws -> Void
  ) async throws {
    try await withFolder { folder in
      var terminal = try TerminalProgram(
        [program] + arguments, environment: environment, size: "cols \(columns) rows \(rows)", folder: folder)
      do {
        try await terminal.readPlace()
        try await body(&terminal)
      } catch {
        await terminal.kill()
        throw error
      }
      await terminal.kill()
    }
  }

  private init(_ command: [String], environment: [String: String], size: String, folder: String) throws {
    // Otherwise the tests would end when they write to a program that has ended.
    signal(SIGPIPE, SIG_IGN)
    let (input, output) = (StartedProgram.makePipe(), StartedProgram.makePipe())
    let words = command.map { "'\($0)'" }.joined(separator: " ")
    // The inner shell becomes the program, so it knows the program's process ID.
    let commands = """
      stty \(size); before=$(stty -g)
      sh -c 'echo "[$$ $(tty)]"; exec "$@"' sh \(words); status=$?
      [ "$before" = "$(stty -g)" ] && echo "\(Self.restored)"
      exit $status
      """
    var variables = ["PATH": "/usr/bin:/bin", "SHELL": "/bin/sh", "TERM": "xterm-256color", "HOME": folder]
    variables.merge(environment) { $1 }
    program = try StartedProgram(
      ["/usr/bin/script", "-qefc", commands, folder + "/typescript"], environment: variables,
      input: .handle(input.fileHandleForReading), output: .handle(output.fileHandleForWriting), errors: .null)
    // Closed here, so that the reader gets the end of the output when the program ends.
    try output.fileHandleForWriting.close()
    keys = input.fileHandleForWriting
    let (chunks, chunk) = AsyncStream.makeStream(of: Data.self)
    self.chunks = chunks
    let reading = output.fileHandleForReading
    Thread.detachNewThread {
      while case let data = reading.availableData, !data.isEmpty { chunk.yield(data) }
      chunk.finish()
    }
  }

  private mutating func readPlace() async throws {
    try #require(await shows("]"))
    let words = text.split { "[] \r\n".contains($0) }
    processID = try #require(words.first.flatMap { Int32($0) })
    terminal = String(try #require(words.dropFirst().first))
  }

  /// Waits until a text has come since the last `forget()`. False when the program has ended without it.
  mutating func shows(_ expected: String) async -> Bool {
    if text.contains(expected) { return true }
    for await chunk in chunks {
      output += chunk
      if text.contains(expected) { return true }
    }
    return false
  }

  mutating func forget() { output = Data() }

  func press(_ keys: String) throws { try self.keys.write(contentsOf: Data(keys.utf8)) }

  /// Waits until the program has ended, and returns how.
  func end() async -> StartedProgram.Ending {
    await withTaskCancellationHandler {
      await program.end()
    } onCancel: {
      program.send(SIGKILL)
    }
  }

  /// Ends `script`. Its terminal goes with it, which ends `shoal` as well.
  private func kill() async {
    program.send(SIGKILL)
    await program.end()
  }
}
#endif
