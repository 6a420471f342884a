/// A pub/sub topic. Members that subscribe to a topic get all publications under it, in the topic's order.
///
/// Name and order together identify a topic. All publishers and subscribers of a topic state the same two.
public struct Topic: Hashable, Sendable {
  /// Name of the topic: 1 to 255 bytes of UTF-8 without control characters.
  public var name: String
  /// The order in which publications reach subscribers.
  public var order: TopicOrder
  /// Whether `name` has wildcards; see `init(matching:order:)`. A filter can be subscribed to, but not published to.
  public private(set) var isFilter: Bool = false
  /// Whether a slow subscriber loses publications, instead of slowing the publishers down; see
  /// `skippingSlowSubscribers()`. Comparisons of topics ignore this value.
  public private(set) var skipsSlowSubscribers: Bool = false

  /// Names a topic. `*` and `>` are ordinary characters here. Default order `.fifo`.
  public init(_ name: String, order: TopicOrder = .fifo) {
    self.name = name
    self.order = order
  }

  /// Creates a filter, which subscribes to all topics of one order whose names match a pattern.
  ///
  /// Dots divide a name into parts. A part `*` matches any one part, and a last part `>` matches one or more. So
  /// `orders.*` matches `orders.new`, and `orders.>` also matches `orders.eu.new`. Elsewhere the two are ordinary
  /// characters.
  public init(matching pattern: String, order: TopicOrder = .fifo) {
    self.init(pattern, order: order)
    isFilter = parts.contains("*") || parts.last == ">"
  }

  /// Returns this topic for publishers or subscribers that prefer a gap to a wait. It is enough if either side uses it.
  ///
  /// A member keeps up to 16 MiB of publications for its slow subscribers. Beyond that it drops the oldest ones, and
  /// reports them in `TopicMessage.missed`. Order `.total` cannot skip, so publishing and
  /// subscribing are refused then.
  public func skippingSlowSubscribers() -> Topic {
    var topic = self
    topic.skipsSlowSubscribers = true
    return topic
  }

  public static func == (left: Topic, right: Topic) -> Bool {
    left.order == right.order && left.isFilter == right.isFilter && left.name == right.name
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(name)
    hasher.combine(order)
    hasher.combine(isFilter)
  }

  /// Whether a subscription to this topic or filter gets the publications to a topic. No filter matches Shoal's own
  /// topics, whose names begin with `shoal.` or `shoal/`.
  public func matches(_ topic: Topic) -> Bool {
    guard isFilter else { return self == topic }
    guard order == topic.order, !topic.isInternal else { return false }
    let (pattern, parts) = (parts, topic.parts)
    let isOpen = pattern.last == ">"
    return (isOpen ? parts.count >= pattern.count : parts.count == pattern.count)
      && zip(pattern.dropLast(isOpen ? 1 : 0), parts).allSatisfy { $0 == "*" || $0 == $1 }
  }

  /// Whether this is the topic of broadcasts, or another one of Shoal's own.
  package var isInternal: Bool { name.isEmpty || name.hasPrefix("shoal.") || name.hasPrefix("shoal/") }

  private var parts: [Substring] {
    name.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Substring.init)
  }

  /// The beginning of the names of plug-ins' topics and requests.
  package static let pluginPrefix = "shoal/plugin/"

  /// Topic of broadcasts, which all members get.
  package static let everybody = Topic("")

  /// Whether other members accept the topic.
  package var isValid: Bool { Message.isValid(name: name) && orderConflict == nil }

  /// Why the topic's order does not allow its other settings, and what to do; nil if it does.
  package var orderConflict: String? {
    guard skipsSlowSubscribers, order == .total else { return nil }
    return "the topic \(name.debugDescription) has order .total, which cannot skip slow subscribers; "
      + "remove skippingSlowSubscribers(), or use another order"
  }
}

/// In which order the publications of a topic reach its subscribers.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum TopicOrder: UInt8, Sendable, Hashable, CaseIterable {
  /// Publications of one publisher in the order in which it published them. The default.
  case fifo = 1
  /// Publications in each publisher's order, and after all that the publisher had received before (Birman, Schiper,
  /// Stephenson 1991).
  case causal = 2
  /// All publications in one order, which the coordinator assigns. It is the same at every member and over all topics
  /// of this order. A publisher gets its own publications as well.
  case total = 3
  /// As `fifo`, for values of which only the last one counts, such as prices or settings. A member that joins, comes
  /// back or subscribes late gets the last publication of each publisher that is still a member.
  case latest = 4
}

/// Position of a publication in total order. Positions compare by epoch, then by number.
public struct TopicPosition: Hashable, Sendable, Comparable, BitwiseCopyable {
  /// Epoch of the coordinator from which this member got the publication.
  public let epoch: UInt64
  /// Sequence number, counted from 1 across all totally ordered topics. It is the same at every member, under any
  /// epoch.
  public let number: UInt64

  package init(epoch: UInt64, number: UInt64) {
    self.epoch = epoch
    self.number = number
  }

  public static func < (left: TopicPosition, right: TopicPosition) -> Bool {
    left.epoch == right.epoch ? left.number < right.number : left.epoch < right.epoch
  }
}

extension TopicPosition: CustomStringConvertible {
  /// The position as text: `epoch/number`.
  public var description: String { "\(epoch)/\(number)" }
}

extension Topic: CustomStringConvertible {
  public var description: String { order == .fifo ? name : "\(name) (\(order))" }
}
