#if Bench
import Foundation
import Synchronization

/// Writes results to standard output, and everything else to standard error.
enum Terminal {
  private static let isInteractive = isatty(FileHandle.standardError.fileDescriptor) == 1
  private static let shown = Mutex<ContinuousClock.Instant?>(nil)

  /// Says how far a command has come: a line that is replaced on a terminal, and a line every half minute elsewhere.
  static func progress(_ line: String) {
    let now = ContinuousClock().now
    let isDue = shown.withLock { shown in
      guard let last = shown else {
        shown = now
        return isInteractive
      }
      guard now - last >= (isInteractive ? .milliseconds(200) : .seconds(30)) else { return false }
      shown = now
      return true
    }
    if isDue { writeError(isInteractive ? "\r\u{1B}[K\(line)" : "\(line)\n") }
  }

  /// Writes a line to standard error, in place of the progress line.
  static func note(_ text: String) { writeError((isInteractive ? "\r\u{1B}[K" : "") + text + "\n") }

  private static func writeError(_ text: String) { try? FileHandle.standardError.write(contentsOf: Data(text.utf8)) }

  /// Prints a result at once, also into a pipe.
  static func say(_ text: String) {
    if isInteractive { writeError("\r\u{1B}[K") }
    do { try FileHandle.standardOutput.write(contentsOf: Data("\(text)\n".utf8)) } catch {
      note("Standard output cannot be written: is its disk full, or was it closed?")
      exit(1)
    }
  }

  static func checkWritable(_ path: String) throws {
    guard path != "-" else { return }
    let isNew = (try? FileManager.default.attributesOfItem(atPath: path)) == nil
    guard let file = unsafe fopen(path, "a") else {
      throw StepFailure("'\(path)' cannot be written: \(unsafe String(cString: strerror(errno))).")
    }
    unsafe fclose(file)
    if isNew { unsafe unlink(path) }
  }

  static func write(_ data: Data, to path: String) throws {
    if path == "-" { return say(String(decoding: data, as: UTF8.self)) }
    do { try data.write(to: URL(fileURLWithPath: path)) } catch {
      throw StepFailure("'\(path)' could not be written: \(error.localizedDescription)")
    }
    note("Wrote \(path)")
  }
}
#endif
