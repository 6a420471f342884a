import ShoalCore

/// Patches for writes that the owner has acknowledged alone. They wait briefly, so that they leave together.
struct GatheredPatches {
  /// Longest time for which a patch waits.
  static let time = Duration.milliseconds(2)
  /// Size from which the patches leave at once, in bytes.
  private static let byteLimit = 64 << 10

  private var patches: [(bytes: [UInt8], receiver: NodeID)] = []
  private var byteCount = 0
  /// When the patches have to be sent; nil without any.
  private(set) var deadline: Duration?

  mutating func append(_ bytes: [UInt8], for receiver: NodeID, in node: inout ComponentContext) {
    patches.append((bytes, receiver))
    byteCount += bytes.count
    deadline = deadline ?? node.now + Self.time
    if byteCount >= Self.byteLimit { send(in: &node) }
  }

  mutating func send(in node: inout ComponentContext) {
    guard deadline.take() != nil else { return }
    for (bytes, receiver) in patches { node.sendAhead(bytes, to: receiver) }
    patches.removeAll(keepingCapacity: true)
    byteCount = 0
  }
}
