#if Tools
import Dispatch
package import Foundation
package import Programs

/// The result of a program that was run to its end.
package struct ChildProcess: Sendable {
  package let ending: StartedProgram.Ending
  package let output: Data
  package let errors: String

  /// The path of this very program.
  static var ownPath: String { Bundle.main.executablePath ?? CommandLine.arguments[0] }

  /// Runs a program to its end. A signal that ends the present program is passed on to the started one.
  ///
  /// - Parameter label: the text that shows progress while the program runs.
  package static func run(_ path: String, _ arguments: [String], label: String = "") throws -> ChildProcess {
    let (output, errors) = (StartedProgram.makePipe(), StartedProgram.makePipe())
    let program = try Children.program {
      try StartedProgram(
        [path] + arguments, output: .handle(output.fileHandleForWriting), errors: .handle(errors.fileHandleForWriting))
    }
    for pipe in [output, errors] { try? pipe.fileHandleForWriting.close() }
    // Reads both pipes at once, because the program would wait if one of them were full.
    let collected = [output, errors].map { PipeContent($0.fileHandleForReading) }
    let started = ContinuousClock().now
    for content in collected {
      while !content.isComplete {
        Terminal.progress("\(label), \((ContinuousClock().now - started).components.seconds) s")
      }
    }
    return ChildProcess(
      ending: Children.wait(for: program), output: collected[0].data,
      errors: String(decoding: collected[1].data, as: UTF8.self))
  }
}

/// Reads a pipe to its end on a thread of its own.
private final class PipeContent: @unchecked Sendable {
  /// Everything read from the pipe. Written by the reading thread before it leaves `group`, and read only after that.
  private(set) var data = Data()
  private let group = DispatchGroup()

  init(_ handle: FileHandle) {
    group.enter()
    let descriptor = handle.fileDescriptor
    Thread.detachNewThread { [self] in
      data = (try? FileHandle(fileDescriptor: descriptor).readToEnd()) ?? Data()
      group.leave()
    }
  }

  /// Whether the pipe was read to its end. Waits for up to 200 ms.
  var isComplete: Bool { group.wait(timeout: .now() + .milliseconds(200)) == .success }
}
#endif
