#if Bench
import ArgumentParser
import ShoalCharts
import ShoalInput

/// Reads numbers with units from a command line.
enum Quantity {
  /// Reads a span of time, as in `40ms`, `1.5s` or `2min`. Only zero needs no unit.
  static func duration(_ text: String) throws -> Duration {
    let units = ["us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "min": 60, "h": 3_600, "d": 86_400]
    guard let seconds = text == "0" ? 0 : value(of: text, units: units), seconds <= 1e8 else {
      throw ValidationError("write a time of up to three years with its unit, as in 300us, 40ms, 1.5s, 2min or 1h")
    }
    return .nanoseconds(Int64((seconds * 1e9).rounded()))
  }

  /// Reads seconds, as in `10`, `10s` or `2min`.
  static func seconds(_ text: String) throws -> Double { try UnitParser.seconds(text) }

  static func wholeSeconds(_ text: String) throws -> Int {
    guard let seconds = Int(exactly: try seconds(text)) else { throw ValidationError("write whole seconds, as in 10s") }
    return seconds
  }

  /// Reads a share, as in `2%` or `0.02`.
  static func share(_ text: String) throws -> Double {
    guard let share = Double(text) ?? value(of: text, units: ["%": 1]).map({ $0 / 100 }) else {
      throw ValidationError("write a share, as in 2% or 0.02")
    }
    return share
  }

  /// Reads a bandwidth, as in `10Mbit`, and returns bytes per second.
  static func bandwidth(_ text: String) throws -> Int {
    let units = ["kbit": 1e3, "mbit": 1e6, "gbit": 1e9, "kbps": 1e3, "mbps": 1e6, "gbps": 1e9]
    // In "MBps", the capital letter means bytes.
    guard !text.hasSuffix("Bps"), let bits = value(of: text.lowercased().replacing("/s", with: ""), units: units),
      (8e3...1e12).contains(bits)
    else { throw ValidationError("write 8kbit to 1000Gbit with its unit, as in 500kbit, 10Mbit or 1Gbit") }
    return Int(bits / 8)
  }

  private static func value(of text: String, units: [String: Double]) -> Double? {
    guard let match = text.wholeMatch(of: /([0-9]*\.?[0-9]+) ?(\S+)/) else { return nil }
    return Double(match.1).flatMap { number in units[String(match.2)].map { number * $0 } }
  }

  static func text(_ duration: Duration) -> String { ChartTextFormatter.short(duration / .seconds(1), unit: "s") }

  static func text(bytesPerSecond: Int) -> String {
    let bits = Double(bytesPerSecond) * 8
    let (size, prefix) = [(1e9, "G"), (1e6, "M")].first { bits >= $0.0 } ?? (1e3, "k")
    return "\(ChartTextFormatter.number(bits / size)) \(prefix)bit/s"
  }
}
#endif
