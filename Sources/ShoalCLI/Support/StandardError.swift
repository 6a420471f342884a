#if Tools
import Foundation
import ShoalAdmin

/// Writes everything but results to stderr, with control characters escaped. The program goes on even if a line cannot
/// be written.
enum StandardError {
  private static let isInteractive = isatty(FileHandle.standardError.fileDescriptor) == 1

  static func say(_ line: String) { write("\(clearing)\(TerminalText.lines(line))\n") }

  /// Writes a line for people: on terminals only.
  static func hint(_ line: String) {
    if isInteractive { say(line) }
  }

  /// Writes a line that the next one replaces, on terminals only.
  static func progress(_ line: String) {
    if isInteractive { write("\(clearing)\(TerminalText.line(line))\r") }
  }

  /// Removes the last line of progress.
  static func clear() {
    if isInteractive { write(clearing) }
  }

  private static var clearing: String { isInteractive ? "\u{1B}[K" : "" }

  private static func write(_ text: String) { try? FileHandle.standardError.write(contentsOf: Data(text.utf8)) }
}
#endif
