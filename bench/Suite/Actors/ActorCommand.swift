#if Tools
import ArgumentParser
import Foundation
import NIOCore
import NIOPosix
import Shoal
import ShoalActors

struct ActorCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "actor",
    abstract: "Compare distributed actor calls with plain actor calls and requests, and run many actors at once.",
    discussion: """
      Runs three real members with encryption on 127.0.0.1, in this process. A local call comes from the member that \
      owns the actor's key; "added" is its overhead over a plain actor call. A remote call sends 100 bytes to another \
      member's actor and back. A request sends the same bytes to a handler that runs in a task. Remote calls and \
      requests alternate.

      Then --actors actors, each storing one number, are called once each. Memory is the growth of the process per \
      actor, including two replicas of its number. A wake is the first call to an actor that was stopped for being \
      idle. At the end a member leaves, and the longest call to one of its actors is measured.
      Example: shoal-bench actor --actors 10000 --expect 'added.p50<=0.0000015'
      """)

  @Option(help: "Number of rounds; each round measures every kind of call.")
  var rounds = 15

  @Option(help: "How many actors run at once; 100,000 take a minute.")
  var actors = 100_000

  @OptionGroup var output: Output

  private static let plainCall = Metric("plain_call", "s")
  private static let localCall = Metric("local_call", "s")
  private static let added = Metric("added", "s")
  private static let request = Metric("request", "s")
  private static let remoteCall = Metric("remote_call", "s")
  private static let ratio = Metric("remote_call_per_request", "1")
  private static let memory = Metric("actor_bytes", "B")
  private static let wake = Metric("wake", "s")
  private static let callInLeave = Metric("longest_call_in_leave", "s")
  private static let metrics = [
    plainCall, localCall, added, request, remoteCall, ratio, memory, wake, callInLeave, .othersCPUShare,
  ]

  func validate() throws {
    try check("--rounds", rounds, in: 1...1_000)
    try check("--actors", actors, in: 1...1_000_000)
    _ = try output.expectations(among: Self.metrics)
  }

  func run() throws {
    try output.begin()
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 3)
    defer { try? group.syncShutdownGracefully() }
    let samples = try group.next().makeFutureWithTask { [self] in
      let start = Machine()
      let cluster = try await ActorCluster.start(on: group, idleTime: .seconds(1) + .microseconds(300) * actors)
      var samples = Samples()
      // The first round only warms up.
      for round in 0...rounds {
        Terminal.progress("round \(round) of \(rounds)")
        let calls = try await measureCalls(in: cluster)
        if round > 0 { samples.append(calls) }
      }
      samples.append(try await measureMany(in: cluster))
      samples.add(Self.callInLeave, try await longestCallInLeave(in: cluster))
      if let share = Machine().since(start).othersShare { samples.add(.othersCPUShare, share) }
      await cluster.shutdown()
      return samples
    }.wait()
    let report = Report(
      "actor", command: "actor --rounds \(rounds) --actors \(actors)", transport: .loopback, nodes: ActorCluster.size,
      runs: rounds, figures: Self.metrics.map { ($0, samples.figures(of: $0)) })
    try output.finish(report, metrics: Self.metrics)
  }

  /// Returns the seconds that one call takes, on average of many calls one after the other.
  private func seconds(_ call: () async throws -> Void) async rethrows -> Double {
    let (count, start) = (20_000, Machine.now)
    for _ in 0..<count { try await call() }
    return Double(Machine.now - start) / 1e9 / Double(count)
  }

  private func measureCalls(in cluster: ActorCluster) async throws -> Samples {
    var samples = Samples()
    let (plain, local) = (PlainTally(), try cluster.actor(Tally.self, at: 0))
    let (plainTime, localTime) = (
      await seconds { _ = await plain.add(1) }, try await seconds { _ = try await local.add(1) }
    )
    samples.add(Self.plainCall, plainTime)
    samples.add(Self.localCall, localTime)
    samples.add(Self.added, localTime - plainTime)

    let (caller, receiver) = (cluster.meshes[0], cluster.meshes[1].id)
    let (distant, text) = (try cluster.actor(Tally.self, at: 1), String(repeating: "x", count: 100))
    let bytes = Array(text.utf8)
    var (requests, calls): ([Double], [Double]) = ([], [])
    for _ in 0..<1_000 {
      let start = Machine.now
      _ = try await caller.request(bytes, to: receiver)
      let middle = Machine.now
      _ = try await distant.echo(text)
      requests.append(Double(middle - start) / 1e9)
      calls.append(Double(Machine.now - middle) / 1e9)
    }
    for time in requests { samples.add(Self.request, time) }
    for time in calls { samples.add(Self.remoteCall, time) }
    let medians = [calls, requests].map { Figures(of: $0, unit: "s").p50 ?? 0 }
    samples.add(Self.ratio, medians[0] / medians[1])
    return samples
  }

  /// Calls an actor again and again while its member leaves, and returns the seconds of the longest call.
  private func longestCallInLeave(in cluster: ActorCluster) async throws -> Double {
    let (keeper, leaver) = (try cluster.actor(Keeper.self, at: 1), cluster.meshes[1])
    try await keeper.visit()
    async let leave: Void = leaver.leave()
    var longest = 0.0
    repeat {
      let start = Machine.now
      try await keeper.visit()
      longest = max(longest, Double(Machine.now - start) / 1e9)
    } while cluster.meshes[0].members.contains(where: { $0.id == leaver.id })
    await leave
    return longest
  }

  /// Calls each of many actors once, waits until all have stopped, and calls some of them again.
  private func measureMany(in cluster: ActorCluster) async throws -> Samples {
    var samples = Samples()
    let (system, count) = (cluster.systems[0], actors)
    let before = Machine().resident
    try await withThrowingTaskGroup(of: Void.self) { group in
      for part in 0..<16 {
        group.addTask {
          for number in stride(from: part, to: count, by: 16) {
            try await system.actor(Keeper.self, "\(number)").visit()
          }
        }
      }
      try await group.waitForAll()
    }
    // On a slow machine, the first actors have stopped already.
    samples.add(Self.memory, (Machine().resident - before) / Double(max(1, Keeper.living.value)))
    while Keeper.living.value > 0 {
      Terminal.progress("\(Keeper.living.value) actors run")
      try await Task.sleep(for: .milliseconds(100))
    }
    for number in 0..<min(count, 1_000) {
      let start = Machine.now
      _ = try await system.actor(Keeper.self, "\(number)").number
      samples.add(Self.wake, Double(Machine.now - start) / 1e9)
    }
    return samples
  }
}
#endif
