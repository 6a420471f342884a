import Foundation
import ShoalRecipes
import Testing

/// The rules of time zones from zoneinfo files.
struct ZoneFileTests {
  /// A file in which the clocks go from UTC to UTC+1 at 1,000 s, and follow a rule from 2,000 s on.
  private func file(rule: String) -> [UInt8] {
    func number(_ value: Int, _ length: Int) -> [UInt8] {
      (0..<length).reversed().map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }
    func header(_ counts: [Int]) -> [UInt8] {
      Array("TZif2".utf8) + [UInt8](repeating: 0, count: 15) + counts.flatMap { number($0, 4) }
    }
    let parts: [[UInt8]] = [
      header([0, 0, 0, 0, 0, 0]), header([0, 0, 0, 2, 2, 1]), number(1_000, 8), number(2_000, 8), [1, 0],
      number(0, 6), number(3_600, 4), [0, 0, 0], Array("\n\(rule)\n".utf8),
    ]
    return parts.flatMap { $0 }
  }

  private func moment(_ text: String) throws -> Int {
    Int(try Date("\(text):00Z", strategy: .iso8601).timeIntervalSince1970)
  }

  @Test("listed changes come first, and the rule follows them")
  func changes() throws {
    let zone = try #require(TimeZoneRulesFile(bytes: file(rule: "<+0545>-5:45")))
    #expect([-1, 999, 1_000, 1_999, 2_000, 1 << 40].map(zone.offset) == [0, 0, 3_600, 3_600, 20_700, 20_700])
  }

  @Test(
    "a yearly rule changes the clocks at its times",
    arguments: [
      ("CET-1CEST,M3.5.0,M10.5.0/3", "2040-03-25T01:00", 60, 120),
      ("CET-1CEST,M3.5.0,M10.5.0/3", "2040-10-28T01:00", 120, 60),
      ("EST5EDT,M3.2.0,M11.1.0", "2100-03-14T07:00", -300, -240),
      ("<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "2026-04-04T15:00", 660, 630),
      ("IST-1GMT0,M10.5.0,M3.5.0/1", "2026-10-25T01:00", 60, 0),
      ("<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2026-03-29T01:00", -120, -60),
      ("EET-2EEST,M3.4.4/50,M10.4.4/50", "2026-03-28T00:00", 120, 180),
      ("AAA0BBB,M6.1.0,M12.5.0", "2026-12-27T01:00", 60, 0),
      ("AAA0BBB,J60/0,300", "2028-03-01T00:00", 0, 60), ("AAA0BBB,59/0,300", "2028-02-29T00:00", 0, 60),
      ("EST5EDT,0/0,J365/25", "2027-01-01T05:00", -240, -240),
    ])
  func rules(rule: String, change: String, minutesBefore: Int, minutesAfter: Int) throws {
    let (zone, change) = (try #require(TimeZoneRulesFile(bytes: file(rule: rule))), try moment(change))
    #expect([change - 1, change].map(zone.offset) == [minutesBefore * 60, minutesAfter * 60])
  }

  @Test("files that are cut short are refused, and damaged ones never trap")
  func damage() {
    let bytes = file(rule: "CET-1CEST,M3.5.0,M10.5.0/3")
    for place in bytes.indices {
      #expect(TimeZoneRulesFile(bytes: Array(bytes[..<place])) == nil)
      var damaged = bytes
      damaged[place] ^= 0xFF
      _ = TimeZoneRulesFile(bytes: damaged)?.offset(at: 1_800_000_000)
    }
  }

  @Test("a timetable follows the machine's file, and Foundation where there is none")
  func timetable() throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("zones-\(UUID().uuidString)")
    try FileManager.default.createDirectory(
      at: folder.appendingPathComponent("Asia"), withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    func run(in zone: String) throws -> Int {
      try Timetable.daily(at: "12:00", in: zone).firstRun(after: try moment("2026-01-01T00:00"), zonesIn: folder.path)
    }
    #expect(try run(in: "Asia/Tokyo") == moment("2026-01-01T03:00"))
    for name in ["Asia/Tokyo", "localtime"] {
      try Data(file(rule: "XST-8")).write(to: folder.appendingPathComponent(name))
    }
    #expect(try run(in: "Asia/Tokyo") == moment("2026-01-01T04:00"))
    for name in ["localtime", "Asia/../localtime", "Asia"] { #expect(throws: (any Error).self) { try run(in: name) } }
  }
}
