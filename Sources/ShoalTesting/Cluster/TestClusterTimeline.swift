import DequeModule
import Logging
import Synchronization

/// What has happened in a test cluster: its faults, and what its members have logged.
final class TestClusterTimeline: Sendable {
  private struct Line {
    let number: Int
    let text: String
  }

  private struct State {
    var faults: [Line] = []
    var logs: Deque<Line> = []
    var count = 0
  }

  /// Most log lines that are kept. Beyond it, the oldest are dropped. All faults are kept.
  private static let logLimit = 10_000

  private let scheduler: VirtualTimeScheduler
  private let state = Mutex(State())

  init(_ scheduler: VirtualTimeScheduler) { self.scheduler = scheduler }

  /// Returns all faults and the latest log lines, in order.
  func lines(logLimit: Int = .max) -> [String] {
    state.withLock { $0.faults + $0.logs.suffix(logLimit) }.sorted { $0.number < $1.number }.map(\.text)
  }

  func note(fault: String) { add("* \(fault)") { $0.faults.append($1) } }

  func note(log: String, of name: String) {
    add("\(name): \(log)") { state, line in
      if state.logs.count == Self.logLimit { state.logs.removeFirst() }
      state.logs.append(line)
    }
  }

  private func add(_ text: String, _ keep: (inout State, Line) -> Void) {
    let (seconds, fraction) = ((scheduler.now - VirtualTimeScheduler.start) / 1_000).quotientAndRemainder(
      dividingBy: 1_000_000)
    let time = "\(seconds).\("\(1_000_000 + fraction)".dropFirst())"
    state.withLock { state in
      state.count += 1
      keep(
        &state,
        Line(number: state.count, text: "\(String(repeating: " ", count: max(0, 11 - time.count)))\(time) \(text)"))
    }
  }
}

/// Writes the log of one process to the timeline.
struct TimelineLogHandler: LogHandler {
  let name: String
  let timeline: TestClusterTimeline
  /// Returns false once the process has crashed. Its tasks still end then, but what they log is left out.
  let isAlive: @Sendable () -> Bool
  var metadata: Logger.Metadata = [:]
  var logLevel = Logger.Level.info

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    guard isAlive() else { return }
    let details = (event.metadata ?? [:]).sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }
    timeline.note(
      log: "\(event.level > .notice ? "\(event.level): " : "")\(event.message)\(details.joined())", of: name)
  }
}
