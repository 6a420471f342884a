import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// A number in one byte. Zero has no bytes.
struct Weight: ByteCodable, Sendable, Equatable {
  struct TooHeavy: Error, Codable {}

  var grams: UInt8

  init(_ grams: UInt8) { self.grams = grams }

  init(encodedBytes bytes: [UInt8]) throws {
    guard bytes.count < 2 else { throw TooHeavy() }
    grams = bytes.first ?? 0
  }

  func encodedBytes() -> [UInt8] { grams == 0 ? [] : [grams] }
}

distributed actor Scales {
  typealias ActorSystem = MeshActorSystem
  private let total = Persisted("total", default: Weight(0))

  distributed func add(_ weight: Weight) async throws -> Weight {
    try await total.update { total in
      total.grams += weight.grams
      return total
    }
  }

  distributed func heaviest(of weights: [Weight]) -> Weight? { weights.max { $0.grams < $1.grams } }
}

@Suite("Calls of actors with types that bring their own encoding", .timeLimit(.minutes(20)))
struct ByteCodableCallTests {
  @Test("such values are arguments and results of actors on other members, and are kept by them")
  func calls() async throws {
    try await withActors(2) {
      $0.host(Scales.self) { _, actors in Scales(actorSystem: actors) }
    } test: { cluster, systems in
      for place in 0..<2 {
        let scales = try systems[0].actor(Scales.self, try cluster.key(at: place))
        #expect(try await scales.add(Weight(0)) == Weight(0))
        #expect(try await scales.add(Weight(2)) == Weight(2))
        #expect(try await scales.heaviest(of: [Weight(1), Weight(3)]) == Weight(3))
        #expect(try await scales.heaviest(of: []) == nil)
        let kept = try await cluster[0].store("Scales.total").get(try cluster.key(at: place))
        #expect(kept?.value == [2])
      }
    }
  }
}
