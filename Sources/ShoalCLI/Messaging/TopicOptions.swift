#if Tools
public import ArgumentParser
public import Shoal

/// The delivery order of the topics that a command names.
struct TopicOptions: ParsableArguments {
  // With a default value, the help would show that value's number.
  @Option(
    name: .customLong("order"),
    help: "Delivery order of the topics; must match their publishers and subscribers. Default fifo.")
  var stated: TopicOrder?

  // Shoal 0.1 had these flags in place of `--order`.
  @Flag(help: .hidden) var causal = false
  @Flag(help: .hidden) var total = false

  var order: TopicOrder {
    if total { return .total }
    if causal { return .causal }
    return stated ?? .fifo
  }

  /// Throws an error for an order without a topic.
  ///
  /// - Parameter hasTopic: whether the command names a topic.
  func require(hasTopic: Bool) throws {
    if order != .fifo, !hasTopic { throw ValidationError("--order needs --topic.") }
  }
}

extension TopicOrder: ExpressibleByArgument {
  public init?(argument: String) {
    guard let order = Self.allCases.first(where: { "\($0)" == argument }) else { return nil }
    self = order
  }

  public static var allValueStrings: [String] { allCases.map { "\($0)" } }
  /// Without this, the help would show the raw values, which the command line does not take.
  public static var allValueDescriptions: [String: String] { [:] }
  public var defaultValueDescription: String { "\(self)" }
}
#endif
