#if Configuration || Bench
/// Reads times and sizes as people type them.
package enum UnitParser {
  private struct Failure: Error, CustomStringConvertible { let description: String }

  private static let times: [Substring: Double] = ["ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3_600, "d": 86_400]
  private static let powers: [Substring: Int] = ["k": 1, "m": 2, "g": 3, "t": 4]

  /// Reads a time in seconds: a number alone, or numbers with units, as in `500ms`, `2s` or `1h30m`.
  @Sendable package static func seconds(_ text: String) throws -> Double {
    if let seconds = Double(text) { return seconds }
    var (rest, sum) = (text.lowercased()[...], 0.0)
    repeat {
      guard let match = rest.prefixMatch(of: /([0-9.]+) ?([a-z]+) ?/), let count = Double(match.1),
        let unit = times[match.2]
      else { throw Failure(description: "write seconds, or a time as in 500ms, 2s, 5m, 1h or 7d") }
      // Dividing gives 0.7 for 700ms, and multiplying does not.
      sum += unit < 1 ? count / 1_000 : count * unit
      rest = rest[match.range.upperBound...]
    } while !rest.isEmpty
    return sum
  }

  /// Reads a size in MiB: a number alone, or with a unit. `GB` counts by thousands; `GiB`, `Gi` and `G` count by 1,024.
  @Sendable package static func mebibytes(_ text: String) throws -> Double {
    if let number = Int(text) { return Double(number) }
    guard let match = text.lowercased().wholeMatch(of: /([0-9.]+) ?([kmgt])(i?b?)/), let count = Double(match.1),
      let power = powers[match.2]
    else { throw Failure(description: "write whole MiB, or a size as in 512MiB or 1GB") }
    return (0..<power).reduce(count) { size, _ in size * (match.3 == "b" ? 1_000 : 1_024) } / 1_048_576
  }
}
#endif
