#if Configuration || Bench
/// Finds what a mistyped name probably means.
package enum SpellingSuggestion {
  /// Returns the name that begins like the mistyped one, or differs from it in few letters; nil when none is close.
  package static func nearest(to typed: String, among names: [String]) -> String? {
    func distance(_ name: String) -> Int {
      if min(typed.count, name.count) >= 3, typed.hasPrefix(name) || name.hasPrefix(typed) { return 0 }
      return Array(typed).difference(from: Array(name)).count
    }
    return names.min { distance($0) < distance($1) }.flatMap { distance($0) <= 3 && typed.count >= 3 ? $0 : nil }
  }
}
#endif
