import InMemoryTracing
import MetricsTestKit
import Shoal
import ShoalActors
import ShoalTesting
import Testing
import Tracing

/// What calls report about themselves.
@Suite(.timeLimit(.minutes(20))) struct ObserverTests {
  distributed actor Till: NamedActor {
    typealias ActorSystem = MeshActorSystem
    static let actorName = "Till"

    struct Closed: Error, Codable {}

    distributed func pay(_ cents: Int) throws {
      guard cents > 0 else { throw Closed() }
    }
  }

  @Test("each call is a span and a metric with the actor's type and method, and without its key")
  func spans() async throws {
    let (tracer, metrics) = (InMemoryTracer(), TestMetrics())
    try await withActors(2) {
      $0.host(Till.self) { _, actors in Till(actorSystem: actors) }
    } test: { cluster, _ in
      let system = try MeshActorSystem(cluster[0], tracer: tracer, metrics: metrics)
      system.host(Till.self) { _, actors in Till(actorSystem: actors) }
      for place in 0..<2 {
        let till = try system.actor(Till.self, try cluster.key(at: place))
        try await till.pay(100)
        await #expect(throws: Till.Closed.self) { try await till.pay(0) }
      }
      let spans = tracer.finishedSpans
      #expect(spans.map(\.operationName) == ["Till.pay", "Till.pay", "Till.pay", "Till.pay"])
      #expect(spans.map(\.errors.count) == [0, 1, 0, 1])
      #expect(!spans.contains { "\($0)".contains("key-") })
      for outcome in ["returned", "threw"] {
        let labels = [("type", "Till"), ("method", "pay"), ("outcome", outcome)]
        #expect(try metrics.expectTimer("shoal_actor_call_seconds", labels).values.count == 2)
      }
    }
  }
}
