import Shoal
import ShoalCRDT
import ShoalRecipes

/// Workers find each other by presence, take tasks from a durable topic, and share a score.
///
///     swift run Swarm          three workers count primes; one dies with a task in hand, and another one joins
///
/// A task may be delivered twice. So the results go into a map by task, where a repeated write changes nothing.
@main
struct Swarm {
  /// Each task counts the primes in a range.
  static let ranges = (0..<100).map { $0 * 1_000..<($0 + 1) * 1_000 }

  static func main() async throws {
    let key = try ClusterKey.generate()
    let office = try await Worker("office", key, seed: nil)
    Task {
      for await event in office.online.events(in: "workers") {
        if case .joined(let entry) = event { print(entry.key, "is online") }
        if case .left(let entry) = event { print(entry.key, "is gone") }
      }
    }
    office.mesh.handlers.onTopic(Topic(matching: "swarm.*.hello"), of: String.self) { text, message in
      print("\(message.topic): \(text)")
    }
    var workers: [Worker] = []
    for name in ["ant", "bee", "fly"] { workers.append(try await Worker(name, key, seed: office.mesh)) }
    for worker in workers { try await worker.appear() }
    for range in ranges { try await office.tasks.publish(range) }

    // The fly takes the first task and dies. Another worker gets the task when the lease ends.
    let fly = workers.removeLast()
    _ = try await fly.consumer.fetch()
    await fly.mesh.shutdown()
    workers.append(try await Worker("wasp", key, seed: office.mesh))
    try await workers[2].appear()

    try await withThrowingTaskGroup(of: Void.self) { group in
      for worker in workers { group.addTask { try await worker.work() } }
      group.addTask {
        for await results in office.results.changes where results.count == ranges.count { break }
        for await score in office.score.changes where score.value >= ranges.count { break }
      }
      try await group.next()
      group.cancelAll()
    }
    let primes = office.results.value.entries.values.reduce(0, +)
    print("score: \(office.score.value) tasks; there are \(primes) primes below 100,000")
    for worker in workers + [office] { await worker.mesh.shutdown() }
    precondition(primes == 9_592, "a task was lost")
  }
}

struct Worker {
  let mesh: Mesh

  var online: Presence<String> { mesh.presence("swarm", of: String.self) }
  var tasks: DurableTopic<Range<Int>> { DurableTopic("tasks", on: mesh, of: Range<Int>.self) }
  var results: Replicated<ORMap<Int, Int>> { mesh.replicated("results", of: ORMap<Int, Int>.self) }
  var score: Replicated<PNCounter> { mesh.replicated("score", of: PNCounter.self) }

  /// All workers use one consumer, so they share the tasks.
  var consumer: TopicConsumer<Range<Int>> {
    var consumer = tasks.consumer("workers")
    (consumer.batchSize, consumer.maxInFlight, consumer.lease) = (1, 8, .seconds(2))
    return consumer
  }

  init(_ name: String, _ key: ClusterKey, seed: Mesh?) async throws {
    var configuration = MeshConfiguration(
      name: name, key: key, bind: "127.0.0.1:0", seeds: seed.map { ["\($0.endpoint)"] } ?? [])
    // On several machines, also set a quorum and a state file.
    configuration.placement = PlacementConfiguration()
    configuration.placement?.copies = 3
    configuration.placement?.storeMemoryLimit = 64 << 20
    configuration.logger.logLevel = .error
    DurableTopics.register(in: &configuration.handlers)
    mesh = try await Mesh.start(configuration)
  }

  func appear() async throws {
    try await online.load()
    let (name, others) = (mesh.myself.name, online.list("workers").map(\.key))
    try online.track(name, in: "workers", "counts primes")
    _ = try await mesh.publish("I see \(others)", to: Topic("swarm.\(name).hello"))
  }

  func work() async throws {
    try await consumer.run { batch in
      for task in batch.publications {
        let range = try task.value
        let primes = range.count { number in
          number > 1 && (2...).prefix { $0 * $0 <= number }.allSatisfy { number % $0 != 0 }
        }
        results.update { $0[range.lowerBound] = primes }
        score.update { $0.increment() }
      }
    }
  }
}
