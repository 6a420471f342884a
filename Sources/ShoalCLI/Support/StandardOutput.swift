#if Tools
import Foundation
import ShoalAdmin

/// Writes results to stdout. A failed write is an error: a new key, for instance, would be lost.
enum StandardOutput {
  /// The status that a shell reports for a program that SIGPIPE has ended.
  private static let closedPipeStatus: Int32 = 141

  /// Writes a text for people, and a newline. Control characters are escaped, since names and keys come from others.
  static func say(_ text: String) throws { try write(Data("\(TerminalText.lines(text))\n".utf8)) }

  /// Writes JSON unchanged, and a newline.
  static func say(_ json: JSONText) throws { try write(json.bytes + Data("\n".utf8)) }

  /// Writes a report as JSON, or a text for people.
  static func say(_ report: some Encodable, asJSON: Bool, or text: @autoclosure () -> String) throws {
    if asJSON { try say(jsonText(report)) } else { try say(text()) }
  }

  /// Writes to standard output. Ends the program silently when the reader has closed the pipe, as in
  /// `shoal members | head -1`.
  static func write(_ data: Data) throws {
    do { try FileHandle.standardOutput.write(contentsOf: data) } catch {
      if isClosedPipe(error) { exit(closedPipeStatus) }
      throw CommandFailure("Standard output cannot be written: is its disk full, or was it closed?")
    }
  }

  /// Ends the program silently if standard output is a pipe that its reader has closed.
  static func exitIfClosed() {
    var output = pollfd(fd: STDOUT_FILENO, events: Int16(POLLOUT), revents: 0)
    if unsafe poll(&output, 1, 0) > 0, output.revents & Int16(POLLERR | POLLHUP) != 0 { exit(closedPipeStatus) }
  }

  private static func isClosedPipe(_ error: any Error) -> Bool {
    let cause = (error as NSError).userInfo[NSUnderlyingErrorKey] as? NSError ?? error as NSError
    return cause.domain == NSPOSIXErrorDomain && cause.code == Int(EPIPE)
  }
}

/// JSON for standard output. The escapes of text for people would make it invalid.
struct JSONText {
  fileprivate let bytes: Data
}

/// Encodes a report as one line of JSON, for commands that print many. Characters that a terminal might obey get
/// JSON's own escapes.
func jsonLine(_ report: some Encodable) throws -> JSONText {
  JSONText(
    bytes: Data(TerminalText.json(String(decoding: try ReportCoding.encode(report), as: UTF8.self)).utf8))
}

/// Encodes a report as JSON on several lines, as `--json` prints it.
func jsonText(_ report: some Encodable) throws -> JSONText {
  JSONText(bytes: try ReportCoding.encode(report, pretty: true))
}
#endif
