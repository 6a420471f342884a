/// The limits of a record, so that an update always fits in a datagram.
package enum RecordLimits {
  package static let nameBytes = 64
  package static let tagBytes = 512
  package static let tagCount = 64
  /// Room for tags in a record that also has a credential, in bytes. Each tag takes four bytes besides its text.
  package static let tagBytesWithIdentity = 350

  /// Cuts a name to the longest beginning that a record can hold.
  static func cut(_ name: String) -> String {
    var name = name
    while name.utf8.count > nameBytes { name.removeLast() }
    return name
  }

  /// Returns the tags that fit in a record, in the order of their names. Tags beyond the limits are left out.
  static func cut(_ tags: [String: String]) -> [String: String] {
    var kept: [String: String] = [:]
    for (name, value) in tags.sorted(by: { $0.key < $1.key }) where !name.isEmpty && kept.count < tagCount {
      kept[name] = value
      if bytes(of: kept) > tagBytes { kept[name] = nil }
    }
    return kept
  }

  /// Throws for tags that other members would reject.
  package static func validate(_ tags: [String: String], hasIdentity: Bool = false) throws(ConfigurationError) {
    let bytes = bytes(of: tags)
    try ConfigurationError.require(
      !hasIdentity || bytes + 4 * tags.count <= tagBytesWithIdentity, "tags", "\(bytes + 4 * tags.count) bytes",
      "at most \(tagBytesWithIdentity) bytes with an identity, where each tag takes 4 bytes besides its text; move some into metadata"
    )
    try ConfigurationError.require(
      bytes <= tagBytes, "tags", "\(bytes) bytes", "at most \(tagBytes) bytes in all")
    try ConfigurationError.require(
      tags.count <= tagCount, "tags", "\(tags.count) tags", "at most \(tagCount)")
    for (key, value) in tags.sorted(by: { $0.key < $1.key }) {
      try ConfigurationError.require(!key.isEmpty, "tags", "\"\" = \(value.debugDescription)", "named")
      try ConfigurationError.require(
        WireTextValidator.isValid(key + value), "tags",
        "\(key.debugDescription) = \(value.debugDescription)", "without control characters")
    }
  }

  static func bytes(of tags: [String: String]) -> Int {
    tags.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
  }
}
