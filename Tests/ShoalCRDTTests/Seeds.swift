import TestSupport
import Testing

let crdtSeeds = randomSeeds("SHOAL_CRDT_SEEDS", count: 4)

/// The command that repeats one seed of a suite.
func command(_ suite: Any.Type, seed: UInt64) -> Comment { "SHOAL_CRDT_SEEDS=\(seed) make test ONLY=\(suite)" }
