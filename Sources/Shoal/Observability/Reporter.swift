import Logging
import NIOCore
import ShoalCore

/// The log and the network counters of one member or client. Confined to its event loop, except for the constants.
final class Reporter: @unchecked Sendable {
  let eventLoop: any EventLoop
  let runtime: any NodeRuntime
  let logger: Logger
  let debug: DebugLog
  let meters: CallMeters
  private(set) var counters = TransportCounters()
  private var logLimiter = LogRateLimiter()

  /// - Parameter metadata: added to each log line.
  init(
    _ logger: Logger, metadata: Logger.Metadata = [:], runtime: any NodeRuntime, on eventLoop: any EventLoop
  ) {
    // A runtime with its own executor keeps all work there, also the writing of log lines.
    var logger = runtime.executor == nil ? BackgroundLogHandler.relaying(logger) : logger
    for (key, value) in metadata { logger[metadataKey: key] = value }
    (self.logger, self.runtime, self.eventLoop) = (logger, runtime, eventLoop)
    debug = DebugLog(logger, runtime: runtime)
    meters = CallMeters(runtime)
  }

  func count(_ change: (inout TransportCounters) -> Void) { change(&counters) }

  /// Logs a warning, for each cause at most once a minute.
  ///
  /// - Parameter cause: identifies the cause; by default the message.
  func complain(_ message: Logger.Message, _ metadata: Logger.Metadata = [:], cause: String? = nil) {
    guard let passedOver = logLimiter.admit(cause ?? "\(message)", at: runtime.monotonic) else { return }
    var metadata = metadata
    if passedOver > 0 { metadata["times"] = "\(passedOver + 1)" }
    logger.warning(message, metadata: metadata)
  }
}
