import ShoalInput
import ShoalOptions
import Testing

struct UnitsTests {
  @Test(
    "times are seconds, or have units",
    arguments: [("2", 2), ("0.5", 0.5), ("2s", 2), ("700ms", 0.7), ("5 min", 300), ("1H30m", 5_400), ("7d", 604_800)])
  func times(text: String, seconds: Double) throws { #expect(try UnitParser.seconds(text) == seconds) }

  @Test(
    "sizes are MiB, or have units that count by 1,000 or by 1,024",
    arguments: [("64", 64 << 20), ("512MiB", 512 << 20), ("1GB", 1_000_000_000), ("1.5g", 3 << 29), ("2Gi", 2 << 30)])
  func sizes(text: String, bytes: Int) throws {
    #expect(try UnitParser.mebibytes(text) * 1_048_576 == Double(bytes))
  }

  @Test("other texts are refused", arguments: ["", "s", "1x", "1s2", "1..2s", "-1s", "1,5GB", "GB"])
  func refused(text: String) {
    #expect(throws: (any Error).self) { try UnitParser.seconds(text) }
    #expect(throws: (any Error).self) { try UnitParser.mebibytes(text) }
  }
}
