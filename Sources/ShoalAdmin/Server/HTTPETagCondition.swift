#if Tools
/// The tags that `If-Match` or `If-None-Match` names: `*`, or versions such as `"5", W/"7"`.
struct HTTPETagCondition {
  private let tags: [(text: Substring, isWeak: Bool)]

  /// Reads the value of an `If-Match` or `If-None-Match` header. Returns nil when the request has no such header.
  init?(_ header: String?) {
    guard let header else { return nil }
    tags = header.split(separator: ",").map { part in
      let tag = part.drop { $0.isWhitespace }
      let isWeak = tag.hasPrefix("W/")
      return (Substring((isWeak ? tag.dropFirst(2) : tag).filter { $0 != "\"" && !$0.isWhitespace }), isWeak)
    }
  }

  var isAny: Bool { tags.contains { $0.text == "*" } }

  /// The version that the header names, if it is the only one and not weak.
  var onlyVersion: UInt64? { tags.count == 1 && !tags[0].isWeak ? UInt64(tags[0].text) : nil }

  /// Whether the header names a version.
  ///
  /// - Parameter weakly: whether weak tags count. A tag is weak when a proxy has changed how the content is
  ///   written. A weak tag proves that a copy is still good, but does not allow a change (RFC 9110 §13.1).
  func contains(_ version: some CustomStringConvertible, weakly: Bool) -> Bool {
    isAny || tags.contains { $0.text == version.description && (weakly || !$0.isWeak) }
  }
}
#endif
