package import Logging
import NIOPosix
import Synchronization

/// Writes log lines on a separate thread, so that a blocked pipe or a full disk delays only the log.
///
/// One thread serves the whole process and keeps the order of the lines. While it is blocked, up to `limit` lines wait.
/// Further lines are dropped, and their number is logged when writing continues.
package final class BackgroundLogWriter: Sendable {
  package static let shared = BackgroundLogWriter()

  /// The largest number of log lines that wait for writing. Further lines are dropped and counted.
  package static let limit = 4_096

  private struct State {
    var waiting = 0
    var dropped: UInt64 = 0
    var droppedInAll: UInt64 = 0
  }

  private let state = Mutex(State())
  private let thread = NIOThreadPool(numberOfThreads: 1)

  package init() { thread.start() }

  /// Lines that were dropped since the process started.
  package var dropped: UInt64 { state.withLock { $0.droppedInAll } }

  /// Queues a line for writing. Never waits.
  ///
  /// - Parameter write: writes the line. It gets the number of lines that were dropped before this one.
  package func submit(_ write: @escaping @Sendable (_ dropped: UInt64) -> Void) {
    let dropped = state.withLock { state -> UInt64? in
      guard state.waiting < Self.limit else {
        state.dropped += 1
        state.droppedInAll += 1
        return nil
      }
      state.waiting += 1
      defer { state.dropped = 0 }
      return state.dropped
    }
    guard let dropped else { return }
    thread.submit { _ in
      write(dropped)
      self.state.withLock { $0.waiting -= 1 }
    }
  }

  /// Waits until everything submitted so far is written, or the limit has passed.
  package func flush(within limit: Duration = .seconds(1)) async {
    let (written, signal) = AsyncStream.makeStream(of: Never.self)
    thread.submit { _ in signal.finish() }
    await SystemRuntime().clock.limit(to: limit) { for await _ in written {} }
  }
}

/// A log handler that never blocks its caller, so that its lines need no `BackgroundLogWriter`.
package protocol NonBlockingLogHandler: LogHandler {}

/// Passes the log lines of a logger to a `BackgroundLogWriter`, which writes them on a separate thread.
struct BackgroundLogHandler: LogHandler {
  private var handler: any LogHandler
  private let relay: BackgroundLogWriter

  /// Returns a logger that writes through `relay`, so that a slow handler never delays its caller.
  static func relaying(_ logger: Logger, by relay: BackgroundLogWriter = .shared) -> Logger {
    if logger.handler is any NonBlockingLogHandler || logger.handler is BackgroundLogHandler { return logger }
    return Logger(label: logger.label) { _ in BackgroundLogHandler(handler: logger.handler, relay: relay) }
  }

  var metadata: Logger.Metadata {
    get { handler.metadata }
    set { handler.metadata = newValue }
  }

  var logLevel: Logger.Level {
    get { handler.logLevel }
    set { handler.logLevel = newValue }
  }

  var metadataProvider: Logger.MetadataProvider? {
    get { handler.metadataProvider }
    set { handler.metadataProvider = newValue }
  }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { handler[metadataKey: key] }
    set { handler[metadataKey: key] = newValue }
  }

  func log(event: LogEvent) {
    relay.submit { [handler] dropped in
      if dropped > 0 {
        handler.log(
          event: LogEvent(
            level: .warning, message: "dropped log lines that could not be written",
            metadata: ["count": "\(dropped)"], source: event.source, file: event.file, function: event.function,
            line: event.line))
      }
      handler.log(event: event)
    }
  }
}
