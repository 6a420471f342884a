import Foundation
import Programs
import Testing

/// What becomes of the processes that an example has started.
@Suite("Interrupted examples", .serialized, .timeLimit(.minutes(5)))
struct InterruptedExampleTests {
  @Test(
    "the servers of an example end with it, when Ctrl-C interrupts it and when it is killed",
    arguments: ["Carts", "Mail", "Orders"], [SIGINT, SIGKILL])
  func ending(_ name: String, by signal: Int32) async throws {
    try await withFolder { folder in
      // On a terminal, a program writes each line at once.
      var (terminal, output): (Int32, Int32) = (0, 0)
      let isOpen = unsafe openpty(&terminal, &output, nil, nil, nil) == 0
      try #require(isOpen)
      let program = try StartedProgram(
        [BuiltPrograms.path(of: name)],
        environment: ProcessInfo.processInfo.environment.merging(["TMPDIR": folder]) { $1 },
        output: .descriptor(output), errors: .descriptor(output))
      // Only the example and its servers have this side of the terminal now, so the text ends with the last of them.
      close(output)
      let texts = Self.texts(from: terminal)

      var said = ""
      for await text in texts {
        said += text
        if said.contains("three") { break }  // as in "three servers are up"
      }
      // A terminal sends the signal of Ctrl-C to the whole process group.
      kill(signal == SIGINT ? -program.processID : program.processID, signal)
      #expect(await program.end() == .signal(signal))
      for await text in texts { said += text }
      #expect(!Task.isCancelled, "a server has gone on: \(said)")
    }
  }

  /// What programs write to a terminal, until the last one of them has ended.
  private static func texts(from terminal: Int32) -> AsyncStream<String> {
    let (texts, text) = AsyncStream.makeStream(of: String.self)
    Thread.detachNewThread {
      var bytes = [UInt8](repeating: 0, count: 4_096)
      while case let count = unsafe read(terminal, &bytes, bytes.count), count > 0 {
        text.yield(String(decoding: bytes[..<count], as: UTF8.self))
      }
      close(terminal)
      text.finish()
    }
    return texts
  }
}
