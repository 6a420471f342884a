import Foundation
import Programs
import Shoal
import Testing

/// The programs in `Examples`, run as processes beside members in this process.
@Suite("Examples", .timeLimit(.minutes(5)))
struct ExampleTests {
  private static func node(
    _ name: String, clusterID: String = "shoal", seeds: [Mesh] = [],
    adjust: (inout MeshConfiguration) -> Void = { _ in }
  ) async throws -> Mesh {
    var configuration = MeshConfiguration(
      name: name, clusterID: clusterID, key: nil, bind: "127.0.0.1:0", seeds: seeds.map { "\($0.endpoint)" })
    configuration.insecure = true
    configuration.logger = AgentHarness.silent
    adjust(&configuration)
    return try await Mesh.start(configuration)
  }

  /// Runs an example until `body` returns. Then sends it a signal, or waits until it ends by itself if `signal` is nil.
  private static func run(
    _ name: String, _ arguments: [String], environment: [String: String]? = nil, input: Pipe? = nil, signal: Int32?,
    _ body: () async throws -> Void
  ) async throws {
    let program = try StartedProgram(
      [BuiltPrograms.path(of: name)] + arguments, environment: environment,
      input: input.map { .handle($0.fileHandleForReading) } ?? .null, output: .null, errors: .inherited)
    do { try await body() } catch {
      program.send(SIGKILL)
      await program.end()
      throw error
    }
    if let signal { program.send(signal) }
    let ending = await program.end()
    #expect(ending == .success || ending == .signal(SIGKILL))
  }

  @Test("the smallest member joins with a key, and becomes the coordinator")
  func hello() async throws {
    try await withFolder { folder in
      let key = try ClusterKey.generate()
      try "\(key.base64)\n".write(toFile: "\(folder)/cluster.key", atomically: true, encoding: .utf8)
      let founder = try await Self.node("founder") { ($0.key, $0.insecure) = (key, false) }
      let alice = try StartedProgram(
        ["/bin/sh", "-c", #"cd "$0" && exec "$@""#, folder, BuiltPrograms.path(of: "Hello")]
          + ["alice", "0", "\(founder.endpoint)"], output: .null, errors: .inherited)
      defer { alice.send(SIGKILL) }
      for await _ in founder.events where founder.members.count == 2 && founder.isCoordinator { break }
      try await founder.abdicate()
      for await _ in founder.events where founder.coordinator?.name == "alice" { break }
      await founder.shutdown()
    }
  }

  @Test(
    "the smallest member ends with a message when its key is missing or its port is taken", arguments: [false, true])
  func helloFails(hasKey: Bool) async throws {
    try await withFolder { folder in
      if hasKey {
        try ClusterKey.generate().base64.write(toFile: "\(folder)/cluster.key", atomically: true, encoding: .utf8)
      }
      let other = try await Self.node("other")
      let result = try await FinishedProgram.run(
        [
          "/bin/sh", "-c", #"cd "$0" && exec "$@""#, folder, BuiltPrograms.path(of: "Hello"), "alice",
          "\(other.endpoint.port)",
        ])
      await other.shutdown()
      #expect(result.status == 1 && result.text.contains(hasKey ? "in use" : "cluster.key is missing"), "\(result)")
    }
  }

  @Test("no item is lost out of baskets whose servers are killed and restarted")
  func baskets() async throws { try await Self.run("Carts", ["3000", "--baskets"], signal: nil) {} }

  @Test("no item is lost, or there twice, in carts that are actors, while their processes are killed and restarted")
  func carts() async throws { try await Self.run("Carts", ["3000"], signal: nil) {} }

  @Test("a swarm finishes the task of a worker that dies")
  func swarm() async throws {
    let result = try await FinishedProgram.run([BuiltPrograms.path(of: "Swarm")])
    let lines = ["swarm.bee.hello: I see", "wasp is online", "9592 primes"]
    #expect(result.status == 0 && lines.allSatisfy(result.text.contains), "\(result)")
  }

  @Test("no call to a sharded cache fails in a rolling deploy")
  func shardedCache() async throws {
    let result = try await FinishedProgram.run([BuiltPrograms.path(of: "ShardedCache")])
    #expect(result.status == 0 && result.text.contains(" misses, 0 failed"), "\(result)")
  }

  @Test("no accepted mail is lost when a relay is killed")
  func mail() async throws { try await Self.run("Mail", ["300"], signal: nil) {} }

  @Test("a client of ten servers loses no write that a majority has, while servers are added and killed")
  func storeService() async throws {
    let result = try await FinishedProgram.run([BuiltPrograms.path(of: "StoreService")])
    #expect(result.status == 0, "\(result)")
    for mode in ["majority", "any node"] {
      #expect(result.text.contains(try Regex("\(mode): [1-9][0-9]* writes, .* 0 lost")), "\(result)")
    }
    #expect(result.text.contains("owner only: ") && result.text.contains("server-13 has started: http://"))
  }

  @Test("a model is learned, and questions are answered", arguments: ["Training", "Inference"])
  func stores(_ name: String) async throws { try await Self.run(name, [], signal: nil) {} }

  @Test("what is typed into the chat reaches the room, and its end is a goodbye")
  func chat() async throws {
    let (lines, heard) = AsyncStream.makeStream(of: String.self)
    let reader = try await Self.node("reader", clusterID: "chat") { configuration in
      configuration.handlers.onTopic(Topic("room", order: .causal), of: String.self) { text, _ in heard.yield(text) }
    }
    let keyboard = StartedProgram.makePipe()
    try await Self.run("Chat", ["alice", "0", "\(reader.endpoint)"], input: keyboard, signal: nil) {
      for await _ in reader.events where reader.members.count == 2 { break }
      try keyboard.fileHandleForWriting.write(contentsOf: Data("Good evening\n".utf8))
      for await line in lines where line == "Good evening" { break }
      try keyboard.fileHandleForWriting.close()
    }
    for await _ in reader.events where reader.departed.map(\.status) == [.left] { break }
    await reader.shutdown()
  }

  @Test("the nightly job runs on its coordinator, which tells the others that the night is done")
  func nightly() async throws {
    let (nights, worked) = AsyncStream.makeStream(of: Int.self)
    var seats: [Mesh] = []
    for name in ["a", "b"] {
      seats.append(
        try await Self.node(name, clusterID: "nightly", seeds: seats) { configuration in
          configuration.coordination.quorum = .expectedSize(3)
          configuration.coordination.isEligible = false
          configuration.handlers.onTopic(Topic("nights", order: .latest), of: Int.self) { night, _ in
            worked.yield(night)
          }
        })
    }
    let environment = ProcessInfo.processInfo.environment.merging(["NIGHT_SECONDS": "1"]) { $1 }
    try await Self.run("Nightly", ["c", "0", "\(seats[0].endpoint)"], environment: environment, signal: SIGTERM) {
      for await night in nights where night > 0 { break }
    }
    for mesh in seats { await mesh.shutdown() }
  }

  @Test("three servers are restarted under load, and no order fails, is lost, or is carried out twice")
  func orders() async throws {
    let result = try await FinishedProgram.run([BuiltPrograms.path(of: "Orders")])
    #expect(result.status == 0, "\(result.text)\(result.errors)")
  }
}
