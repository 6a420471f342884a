#if Tools
/// A domain name in lower case, as DNS writes it: each label behind its length, and a zero at the end.
package struct DNSName: Hashable, Sendable {
  /// Most bytes of a name and of a label (RFC 1035 §2.3.4). Longer ones are invalid.
  static let (byteLimit, labelLimit) = (255, 63)

  package let bytes: [UInt8]

  /// - Parameter wire: a valid name without compression, in any letter case.
  init(wire: some Sequence<UInt8>) {
    // A label's length is at most 63, so it is never taken for a capital letter.
    bytes = wire.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
  }

  /// Reads labels between dots; nil if one is empty or too long, or the name is too long.
  package init?(_ text: String) {
    let labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    guard text.utf8.count + 2 <= Self.byteLimit, labels.allSatisfy({ (1...Self.labelLimit).contains($0.count) }) else {
      return nil
    }
    self.init(wire: labels.flatMap { [UInt8($0.count)] + $0 } + [0])
  }

  /// Empty for the root.
  var firstLabel: ArraySlice<UInt8> { bytes[1..<1 + Int(bytes[0])] }

  /// The name without its first label; nil for the root.
  var parent: DNSName? { bytes[0] == 0 ? nil : DNSName(wire: bytes[firstLabel.endIndex...]) }

  /// The labels, from the first to the top level.
  var labels: [ArraySlice<UInt8>] {
    var labels: [ArraySlice<UInt8>] = []
    var start = 0
    while bytes[start] != 0 {
      let end = start + 1 + Int(bytes[start])
      labels.append(bytes[start + 1..<end])
      start = end
    }
    return labels
  }

  /// Whether the name has only what resolvers accept in a host's name.
  var isHostName: Bool {
    labels.allSatisfy { label in
      label.first != UInt8(ascii: "-") && label.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains)
    }
  }
}
#endif
