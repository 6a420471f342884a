import Foundation
import Testing

/// The random seeds from 1 to `count`, or those in SHOAL_CRDT_SEEDS: one seed, or `FIRST-LAST`.
func seeds(_ count: Int) -> ClosedRange<UInt64> {
  let text = ProcessInfo.processInfo.environment["SHOAL_CRDT_SEEDS"] ?? "1-\(count)"
  let bounds = text.split(separator: "-").compactMap { UInt64($0) }
  return (bounds.min() ?? 1)...(bounds.max() ?? 1)
}

/// The command that repeats one seed of a suite.
func command(_ suite: Any.Type, seed: UInt64) -> Comment { "SHOAL_CRDT_SEEDS=\(seed) make test ONLY=\(suite)" }
