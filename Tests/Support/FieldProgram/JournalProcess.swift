import Dispatch
import Foundation
import Shoal
import ShoalActors

/// A member with journals, which also writes into all journals of the cluster at a steady rate.
///
/// ```
/// test ──  SIGUSR1 ──▶ process    ends its calls, and writes what all journals contain to a file
/// test ──  SIGTERM ──▶ process    ends its calls, and leaves the cluster
/// ```
package enum JournalProcess {
  struct Settings: Codable {
    let name: String
    let address: String
    let seeds: [String]
    let folder: String
    let pause: Int
  }

  package static let journals = (0..<200).map { "journal-\($0)" }

  /// The command that starts a member.
  ///
  /// - Parameters:
  ///   - name: the name of the member, and of its files.
  ///   - pause: the time between the beginnings of two calls, in microseconds.
  package static func command(name: String, address: String, seeds: [String], folder: String, pause: Int) throws
    -> [String]
  {
    let settings = Settings(name: name, address: address, seeds: seeds, folder: folder, pause: pause)
    return FieldProgram.command("journals", String(decoding: try JSONEncoder().encode(settings), as: UTF8.self))
  }

  static func run(_ settings: Settings) async throws {
    let (signals, signalled) = AsyncStream.makeStream(of: Int32.self)
    let sources = [SIGUSR1, SIGTERM].map { number in
      signal(number, SIG_IGN)
      let source = DispatchSource.makeSignalSource(signal: number)
      source.setEventHandler { signalled.yield(number) }
      source.activate()
      return source
    }
    let (ticks, ticking) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let timer = DispatchSource.makeTimerSource()
    timer.schedule(deadline: .now(), repeating: .microseconds(settings.pause))
    timer.setEventHandler { ticking.yield() }

    let mesh = try await Mesh.start(Self.configuration(settings))
    let actors = try MeshActorSystem(mesh)
    actors.host(Journal.self) { _, actors in Journal(actorSystem: actors) }
    timer.activate()
    let calls = Task { try await Self.write(settings, on: actors, of: mesh, at: ticks) }
    for await number in signals {
      ticking.finish()
      try await calls.value
      if number == SIGTERM { break }
      try await Self.read(settings, on: actors)
    }
    await mesh.leave()
    withExtendedLifetime((sources, timer)) {}
  }

  private static func configuration(_ settings: Settings) -> MeshConfiguration {
    var configuration = MeshConfiguration(
      name: settings.name, key: nil, bind: "\(settings.address):7946", seeds: settings.seeds, preset: .local)
    configuration.insecure = true
    configuration.stateFile = "\(settings.folder)/\(settings.name).state"
    configuration.coordination.quorum = .expectedSize(5)
    configuration.detection.returnProof = .seconds(5)
    configuration.placement = PlacementConfiguration()
    // With two copies, both could be on the smaller side of a split.
    configuration.placement?.copies = 3
    configuration.placement?.partitions = 64
    configuration.placement?.storeMemoryLimit = 256 << 20
    return configuration
  }

  /// Begins a call at each tick, once all keys have their copies.
  private static func write(
    _ settings: Settings, on actors: MeshActorSystem, of mesh: Mesh, at ticks: AsyncStream<Void>
  ) async throws {
    // A process that is killed leaves half a line at most, and no other process writes into its file.
    let name = "\(settings.name)-\(ProcessInfo.processInfo.processIdentifier).calls"
    let file = URL(fileURLWithPath: "\(settings.folder)/\(name)")
    try Data().write(to: file)
    let log = try FileHandle(forWritingTo: file)
    try await withThrowingDiscardingTaskGroup { group in
      var next = Int.random(in: journals.indices)
      var hasBegun = false
      for await _ in ticks {
        hasBegun = hasBegun || mesh.placement.isComplete
        guard hasBegun else { continue }
        next = (next + 1) % journals.count
        group.addTask { [next] in try await call(journals[next], by: settings.name, on: actors, log) }
      }
    }
  }

  private static func call(
    _ journal: String, by caller: String, on actors: MeshActorSystem, _ log: FileHandle
  ) async throws {
    func note(_ call: LoggedCall) throws { try log.write(contentsOf: JSONEncoder().encode(call) + [0x0A]) }
    var call = LoggedCall(id: .random(in: 1..<1 << 53), caller: caller, journal: journal, begin: .now)
    try note(call)
    do {
      call.outcome = .added(try await actors.actor(Journal.self, journal).add(call.id))
    } catch let error as ActorCallError where !error.mayHaveRun {
      call.outcome = .refused(error.message)
    } catch { call.outcome = .unknown("\(error)") }
    call.end = .now
    try note(call)
  }

  private static func read(_ settings: Settings, on actors: MeshActorSystem) async throws {
    var contents: [String: [JournalEntry]] = [:]
    for name in journals {
      contents[name] = try await actors.withCalls(mayRunTwice: true) {
        try await actors.actor(Journal.self, name).content
      }
    }
    let file = URL(fileURLWithPath: "\(settings.folder)/\(settings.name).journals")
    try JSONEncoder().encode(contents).write(to: file, options: .atomic)
  }
}
