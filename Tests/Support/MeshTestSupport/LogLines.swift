package import Logging
import Synchronization

/// What a node has logged, for tests that count lines.
package final class LogLines: Sendable {
  private let lines = Mutex<[String]>([])

  package init() {}

  /// A logger that writes into these lines.
  package var logger: Logger { Logger(label: "test") { _ in Handler(lines: self) } }

  /// How many lines have all of these words in their text or metadata.
  package func count(with words: String...) -> Int {
    lines.withLock { lines in lines.count { line in words.allSatisfy { line.contains($0) } } }
  }

  private struct Handler: LogHandler {
    let lines: LogLines
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      lines.lines.withLock { $0.append("\(event.level) \(event.message) \(event.metadata ?? [:])") }
    }
  }
}
