import ShoalStore
import Testing

struct KeyHashTests {
  /// These values are published in docs/guides/PLACEMENT.md for programs in other languages.
  @Test(
    "keys fall into the partitions that other languages compute",
    arguments: [("", 155), ("a", 248), ("user:7", 40), ("order:2026-12-20", 129), ("Grüße, 世界", 224)])
  func vectors(key: String, partition: Int) { #expect(KeyHash.partition(of: key, count: 256) == partition) }
}
