import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Methods that were called before, and therefore run without a look at their types.
@Suite(.timeLimit(.minutes(20))) struct KnownMethodTests {
  /// Returns what it gets, in many forms.
  distributed actor Mirror {
    typealias ActorSystem = MeshActorSystem

    struct Letter: Codable, Equatable {
      var lines = ["a", "b"]
      var numbers = (1...5).map { Double($0) }
      var isSealed = true
      var stamp: UInt8 = 7
      var sender: String?
    }

    struct Refused: Error, Codable, Equatable {
      var count: Int
    }

    /// Has only one value, so that it takes no memory.
    enum Mark: String, Codable { case read }

    private var count = 0

    distributed func take(_ number: Int) { count += number }
    distributed func nothing() {}
    distributed func join(_ text: String, _ number: Int, _ flag: Bool, _ part: Float) -> String {
      "\(text) \(number) \(flag) \(part)"
    }
    distributed func mark(_ mark: Mark, _ text: String, _ marks: Mark, _ number: Int) -> String {
      "\(mark) \(text) \(number)"
    }
    distributed func echo(_ mark: Mark) -> Mark { mark }
    distributed func letter(_ letter: Letter) -> Letter { letter }
    distributed func maybe(_ number: Int?) -> Int? { number }
    distributed func refuse(after limit: Int) throws -> Int {
      count += 1
      guard count <= limit else { throw Refused(count: count) }
      return count
    }
    distributed func list<Value: Codable & Sendable>(_ value: Value) -> [Value] { [value] }
    distributed func pause() async -> Int {
      await Task.yield()
      return count
    }
    distributed var sum: Int { count }
  }

  private func run(test: @escaping ActorTest) async throws {
    try await withActors(2, host: { $0.host(Mirror.self) { _, actors in Mirror(actorSystem: actors) } }, test: test)
  }

  @Test("further calls of a method give what the first one gave, in this process and from others")
  func furtherCalls() async throws {
    try await run { cluster, systems in
      for place in 0..<2 {
        let mirror = try systems[0].actor(Mirror.self, try cluster.key(at: place))
        for round in 1...3 {
          try await mirror.take(round)
          try await mirror.nothing()
          #expect(try await mirror.join("a", round, true, 0.5) == "a \(round) true 0.5")
          #expect(try await mirror.mark(.read, "b", .read, round) == "read b \(round)")
          #expect(try await mirror.echo(.read) == .read)
          let letter = Mirror.Letter(sender: "sender \(round)")
          #expect(try await mirror.letter(letter) == letter)
          #expect(try await mirror.maybe(round) == round)
          #expect(try await mirror.maybe(nil) == nil)
          #expect(try await mirror.list("a") == ["a"])
          #expect(try await mirror.list(Mirror.Mark.read) == [.read])
          #expect(try await mirror.list(round) == [round])
        }
        #expect(try await mirror.sum == 6)
        #expect(try await mirror.pause() == 6)
        #expect(try await mirror.refuse(after: 7) == 7)
        for count in 8...10 {
          await #expect(throws: Mirror.Refused(count: count)) { try await mirror.refuse(after: 7) }
        }
      }
    }
  }

  @Test("wrong arguments of a method that was called before fail, and the method does not run")
  func wrongArguments() async throws {
    try await run { cluster, systems in
      let type = try #require(_mangledTypeName(Mirror.self))
      let method = "$s\(type)4takeyySiYaKFTE"
      for place in 0..<2 {
        let system = systems[0]
        let mirror = try system.actor(Mirror.self, try cluster.key(at: place))
        for _ in 0..<2 {
          var right = system.makeInvocationEncoder()
          try right.recordArgument(RemoteCallArgument(label: nil, name: "number", value: 1))
          try await system.remoteCallVoid(
            on: mirror, target: RemoteCallTarget(method), invocation: &right, throwing: Never.self)
        }
        var wrong = system.makeInvocationEncoder()
        try wrong.recordArgument(RemoteCallArgument(label: nil, name: "number", value: "1"))
        for var invocation in [system.makeInvocationEncoder(), wrong] {
          let error = await #expect(throws: ActorCallError.self) {
            try await system.remoteCallVoid(
              on: mirror, target: RemoteCallTarget(method), invocation: &invocation, throwing: Never.self)
          }
          #expect(error?.code == .notCodable && error?.mayHaveRun == false)
        }
        #expect(try await mirror.sum == 2)
      }
    }
  }

  @Test("calls at the same time, also of a method that is new to the process, each get their own result")
  func concurrentCalls() async throws {
    let actors = MeshActorSystem.local()
    actors.host(Mirror.self) { _, actors in Mirror(actorSystem: actors) }
    try await withThrowingTaskGroup(of: Bool.self) { group in
      for number in 0..<1_000 {
        group.addTask {
          try await actors.actor(Mirror.self, "\(number % 7)").join("b", number, false, 1) == "b \(number) false 1.0"
        }
      }
      for try await isRight in group { #expect(isRight) }
    }
  }
}
