import Foundation

/// Writes figures as people read them.
package enum ChartTextFormatter {
  /// A time as text, as in `130 ns`, `8.5 µs`, `850.0 µs`, `12.3 ms` or `4.567 s`; `never` for an event that did not
  /// happen.
  package static func time(_ duration: Duration?) -> String { figure(duration.map { $0 / .seconds(1) }, unit: "s") }

  /// A value with its unit: `2.603 s`, `190 B/s`, `3.4 kB`, `1.05`; `never` or `-` when there is none.
  package static func figure(_ value: Double?, unit: String) -> String {
    guard let value else { return unit == "s" ? "never" : "-" }
    switch unit {
    case "s" where value == 0: return "0 s"
    case "s": return scaled(value, [(1, "s", 3), (1e-3, "ms", 1), (1e-6, "µs", 1), (1e-9, "ns", 0)])
    case "B": return scaled(value, [(1e9, "GB", 2), (1e6, "MB", 2), (1e3, "kB", 1), (1, "B", 0)])
    case "B/s": return figure(value, unit: "B") + "/s"
    case "1/s": return number(value) + "/s"
    case "1/h": return number(value) + "/h"
    default: return number(value)
    }
  }

  private static func scaled(_ value: Double, _ scales: [(size: Double, name: String, digits: Int)]) -> String {
    let scale = scales.first { abs(value) >= $0.size } ?? scales[scales.count - 1]
    return "\(String(format: "%.\(scale.digits)f", value / scale.size)) \(scale.name)"
  }

  /// A number with three digits at least, and with grouped thousands, as in `0.00551`, `12.5` or `116,926`.
  package static func number(_ value: Double) -> String {
    guard value != value.rounded() || abs(value) >= 1e15 else { return grouped(Int(value)) }
    guard abs(value) < 1_000 else { return grouped(Int(value.rounded())) }
    let scale = pow(10, 2 - log10(abs(value)).rounded(.down))
    return plain((value * scale).rounded() / scale)
  }

  /// A number as text, as in `3` or `0.25`. Whole numbers have no point.
  package static func plain(_ value: Double) -> String {
    value == value.rounded() && abs(value) < 1e15 ? "\(Int(value))" : "\(value)"
  }

  package static func grouped(_ value: Int) -> String {
    var digits = Array(String(value.magnitude))
    for place in stride(from: digits.count - 3, to: 0, by: -3) where value.magnitude >= 10_000 {
      digits.insert(",", at: place)
    }
    return (value < 0 ? "-" : "") + String(digits)
  }

  /// A figure without zeros at the end of its fraction, as in `2.5 s`, for axes and settings.
  package static func short(_ value: Double, unit: String) -> String {
    figure(value, unit: unit).replacing(#/(\.\d*?)0+ /#) { "\($0.1) " }.replacing(". ", with: " ")
  }

  /// The time of day in UTC, as in `02:10:45`, for seconds since 1970.
  package static func timeOfDay(_ seconds: Double) -> String {
    let whole = Int(max(0, seconds).truncatingRemainder(dividingBy: 86_400))
    return [whole / 3_600, whole / 60 % 60, whole % 60].map { "\($0 < 10 ? "0" : "")\($0)" }.joined(separator: ":")
  }

  /// Seconds to a tenth, as in `2.7 s`.
  package static func tenths(_ seconds: Double) -> String { "\(plain((seconds * 10).rounded() / 10)) s" }

  /// The uncertainty of a value, rounded up to one digit, as in `200 ms`.
  package static func uncertainty(_ error: Double, of value: Double, unit: String) -> String {
    guard error > abs(value) * 1e-9, error.isFinite else { return "0" }
    let step = pow(10, log10(error).rounded(.down))
    return short((error / step - 1e-9).rounded(.up) * step, unit: unit)
  }

  /// A number with its noun, as in `1 run` or `3 runs`.
  package static func count(_ number: Int, _ noun: String) -> String {
    "\(grouped(number)) \(noun)\(number == 1 ? "" : "s")"
  }

  /// Names as a list, as in `a, b, c, d, e and 4 more`.
  package static func names(_ names: [String]) -> String {
    names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
  }

  /// Columns of text. The first column and those in `leftAligned` are aligned on the left, all others on the right.
  ///
  /// - Parameter width: the number of cells that a text takes on a terminal. Default: one for each character.
  package static func table(_ rows: [[String]], leftAligned: Set<Int> = [], width: (String) -> Int = { $0.count })
    -> String
  {
    let columns = rows.map(\.count).max() ?? 0
    let widths = (0..<columns).map { column in rows.map { column < $0.count ? width($0[column]) : 0 }.max() ?? 0 }
    return rows.map { row in
      let cells = row.enumerated().map {
        pad($1, widths[$0] + $1.count - width($1), left: $0 > 0 && !leftAligned.contains($0))
      }
      return "  " + cells.joined(separator: "  ").reversed().drop { $0 == " " }.reversed()
    }.joined(separator: "\n")
  }

  /// Escapes a text for HTML and SVG. Control characters, which XML forbids, become U+FFFD.
  static func markup(_ text: String) -> String {
    let entities: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;"]
    return text.unicodeScalars.map { entities[$0] ?? ($0.value < 0x20 && $0 != "\n" ? "\u{FFFD}" : String($0)) }
      .joined()
  }

  /// Rows as a Markdown table, the first as its head.
  package static func markdown(_ rows: [[String]]) -> String {
    let lines = rows.map { "| \($0.joined(separator: " | ")) |" }
    let rule = "|\(String(repeating: "---|", count: rows.first?.count ?? 0))"
    return ([lines[0], rule] + lines.dropFirst()).joined(separator: "\n") + "\n"
  }
}

/// Fills a text up with spaces to the width of a column, on its left or on its right.
package func pad(_ text: String, _ width: Int, left: Bool = true) -> String {
  let space = String(repeating: " ", count: max(0, width - text.count))
  return left ? space + text : text + space
}
