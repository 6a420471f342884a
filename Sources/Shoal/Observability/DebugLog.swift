import Logging
import ShoalCore
import Synchronization

/// A part of a member's work that it can log step by step; see `Mesh.logTopics`.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum LogTopic: String, Sendable, Hashable, CaseIterable, Codable {
  /// The pings, indirect ping requests and acks that this member sends and receives.
  case probes
  /// The updates about members that this member sends and receives, including piggybacked ones.
  case gossip
  /// Anti-entropy: the steps by which two members compare and repair their member lists.
  case repair
  /// The messages, requests, replies and publications that this member sends and receives, without their content.
  case messages
  /// The calls to stores that this member makes, with their keys and outcomes, but without values.
  case stores

  fileprivate var bit: UInt8 {
    switch self {
    case .probes: 1
    case .gossip: 2
    case .repair: 4
    case .messages: 8
    case .stores: 16
    }
  }
}

/// Writes the lines of the log topics that are switched on. Any thread can use it.
///
/// Callers ask `isOn` before they build a line, so a topic that is off costs one load from memory.
final class DebugLog: Sendable {
  /// Most lines a second, over all topics. Further lines are counted, so that they do not crowd out warnings.
  private static let lineLimit: UInt64 = 1_000

  private let logger: Logger
  private let runtime: any NodeRuntime
  private let bits = Atomic<UInt8>(0)
  private let budget = Mutex((lines: TokenBucket(perSecond: DebugLog.lineLimit, burst: DebugLog.lineLimit), skipped: 0))

  init(_ logger: Logger, runtime: any NodeRuntime) { (self.logger, self.runtime) = (logger, runtime) }

  var topics: Set<LogTopic> { Set(LogTopic.allCases.filter(isOn)) }
  var isAnyOn: Bool { bits.load(ordering: .relaxed) != 0 }

  func isOn(_ topic: LogTopic) -> Bool { bits.load(ordering: .relaxed) & topic.bit != 0 }

  func select(_ topics: Set<LogTopic>) { bits.store(topics.reduce(0) { $0 | $1.bit }, ordering: .relaxed) }

  /// Writes a line at the level `debug`, even if the logger's level is higher. Fields that are nil are left out.
  func write(_ topic: LogTopic, _ message: Logger.Message, _ fields: [String: String?]) {
    let now = runtime.monotonic
    let skipped = budget.withLock { budget -> Int? in
      guard budget.lines.take(at: now) else {
        budget.skipped += 1
        return nil
      }
      defer { budget.skipped = 0 }
      return budget.skipped
    }
    guard let skipped else { return }
    var metadata: Logger.Metadata = fields.compactMapValues { $0.map { .string($0) } }
    metadata["topic"] = .string(topic.rawValue)
    if skipped > 0 { metadata["skipped"] = "\(skipped)" }
    logger.handler.log(
      event: LogEvent(
        level: .debug, message: message, metadata: metadata, source: "Shoal", file: #fileID, function: #function,
        line: #line))
  }
}
