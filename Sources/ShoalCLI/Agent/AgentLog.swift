#if Tools
import ArgumentParser
import Foundation
import Logging
import Shoal
import ShoalAdmin
import Synchronization

/// Writes log lines to stderr, and never waits for their reader. Holds lines back until `release`, since the first line
/// of the log tells scripts the agent's ports, which are not known at once.
final class AgentLog: Sendable {
  /// The value of `--log-format`.
  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text
    case json

    init?(argument: String) { self.init(rawValue: argument.lowercased()) }
  }

  private struct State {
    var held: [String] = []
    var isReleased = false
    var level = Logger.Level.info
  }

  /// The lowest level that is written. May change at any time.
  var level: Logger.Level {
    get { state.withLock { $0.level } }
    set { state.withLock { $0.level = newValue } }
  }

  /// Maximum number of lines held back. Beyond it, the oldest is dropped.
  static let heldLimit = 1_000

  let format: Format
  private let state = Mutex(State())

  init(format: Format) { self.format = format }

  func write(_ line: String) {
    state.withLock { state in
      if state.isReleased { return print([line]) }
      if state.held.count == Self.heldLimit { state.held.removeFirst() }
      state.held.append(line)
    }
  }

  /// Writes `first` and the lines held back. From now on, every line is written at once.
  func release(first: String? = nil) {
    state.withLock { state in
      guard !state.isReleased else { return }
      print((first.map { [$0] } ?? []) + state.held)
      state.held = []
      state.isReleased = true
    }
  }

  private func print(_ lines: [String]) {
    guard !lines.isEmpty else { return }
    BackgroundLogWriter.shared.submit { [format] dropped in
      let lost =
        dropped == 0
        ? []
        : [
          format.line(
            level: .warning, message: "dropped log lines that could not be written",
            metadata: ["count": "\(dropped)"])
        ]
      // The agent goes on even if its log has no reader any more.
      try? FileHandle.standardError.write(contentsOf: Data(((lost + lines).joined(separator: "\n") + "\n").utf8))
    }
  }
}

/// Writes one line for each event.
struct AgentLogHandler: NonBlockingLogHandler {
  let log: AgentLog
  var metadata: Logger.Metadata = [:]
  /// The lowest level of this logger. If the level of the whole log is higher, that level counts.
  private var ownLevel = Logger.Level.trace

  init(log: AgentLog) { self.log = log }

  var logLevel: Logger.Level {
    get { max(ownLevel, log.level) }
    set { ownLevel = newValue }
  }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    let all = metadata.merging(event.metadata ?? [:]) { $1 }
    log.write(log.format.line(level: event.level, message: "\(event.message)", metadata: all))
  }
}

extension AgentLog.Format {
  private static let leadingKeys = ["name", "node", "status", "incarnation"]

  /// Returns the line of an event: time, level, message, and then the metadata, with the most important keys first.
  func line(level: Logger.Level, message: String, metadata: Logger.Metadata = [:], at date: Date = Date()) -> String {
    let time = date.formatted(.iso8601.year().month().day().time(includingFractionalSeconds: true)) + "Z"
    let leading = Self.leadingKeys.filter { metadata[$0] != nil }
    let rest = metadata.keys.filter { !Self.leadingKeys.contains($0) }.sorted()
    let pairs = (leading + rest).map { key in (key, metadata[key].map { "\($0)" } ?? "") }
    switch self {
    case .text:
      let words = [time, level.rawValue, message] + pairs.map { "\($0)=\(Self.quoted($1))" }
      return TerminalText.line(words.joined(separator: " "))
    case .json:
      let own = [("time", time), ("level", level.rawValue), ("message", message)]
      let fields = own + pairs.map { key, value in (own.contains { $0.0 == key } ? "_\(key)" : key, value) }
      return TerminalText.json(
        "{\(fields.map { "\(Self.json($0)):\(Self.json($1))" }.joined(separator: ","))}")
    }
  }

  private static func json(_ text: String) -> String {
    String(decoding: (try? ReportCoding.encode(text)) ?? Data(#""""#.utf8), as: UTF8.self)
  }

  /// Quotes a value that is not a single word, so that a value never begins a new line.
  private static func quoted(_ value: String) -> String {
    let isPlain = !value.isEmpty && value.allSatisfy { !$0.isWhitespace && $0 != "\"" && $0 != "=" }
    return isPlain ? value : value.debugDescription
  }
}
#endif
