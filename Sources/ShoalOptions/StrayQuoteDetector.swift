#if Configuration
/// Finds quotes and spaces that came into a name by mistake, as from an environment file.
package enum StrayQuoteDetector {
  package static let all: Set<Character> = ["\"", "'", "“", "”", "‘", "’"]

  /// Says what is wrong with the beginning or the end of a name; nil when nothing is.
  package static func fault(in name: String) -> String? {
    guard let first = name.first, let last = name.last else { return nil }
    if first.isWhitespace || last.isWhitespace { return "begins or ends with a space" }
    return all.contains(first) || all.contains(last) ? "begins or ends with a quote" : nil
  }
}
#endif
