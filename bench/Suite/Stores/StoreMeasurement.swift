#if Tools
import Foundation
import NIOCore
import Programs
import Shoal

/// Measures one store, such as Shoal or etcd. The names of its metrics begin with that of the system.
struct StoreMeasurement: Sendable {
  let system: StoreSystem
  let subject: any StoreSubject
  let seconds: Double
  let bytes: Int
  let pause: Double

  private static let keys = StoreLoad.keys

  /// Measures throughput and latency with this benchmark's client and with the system's own. The faster one counts.
  func speed() async throws -> Samples {
    let (value, client) = ([UInt8](repeating: 7, count: bytes), try await subject.client())
    for key in Self.keys { try await client.set(key, to: value) }
    var samples = Samples()
    for (isWrite, inFlight) in [(true, 1), (true, 64), (false, 1), (false, 64)] {
      let load = StoreLoad(isWrite: isWrite, inFlight: inFlight, seconds: seconds, bytes: bytes)
      let times = try await repeated(inFlight) {
        if isWrite { try await $0.set($1, to: value) } else { _ = try await $0.get($1) }
      }
      let figures = Figures(of: times.map { $0 / .seconds(1) }, unit: "s")
      var best = StoreLoad.Result(
        perSecond: Double(times.count) / seconds, p50: figures.p50 ?? 0, p99: figures.p99 ?? 0)
      samples.add(system.metric("\(load.name)_by_bench", "1/s"), best.perSecond)
      if let own = try await subject.generate(load) {
        samples.add(system.metric("\(load.name)_by_own_client", "1/s"), own.perSecond)
        if own.perSecond > best.perSecond { best = own }
      }
      samples.add(system.metric(load.name, "1/s"), best.perSecond)
      samples.add(system.metric("\(load.name)_p50", "s"), best.p50)
      samples.add(system.metric("\(load.name)_p99", "s"), best.p99)
    }
    return samples
  }

  /// Calls `body` for one key after the other, in `inFlight` tasks at once. Returns how long each call took.
  private func repeated(
    _ inFlight: Int, _ body: @Sendable @escaping (any StoreClient, String) async throws -> Void
  ) async throws -> [Duration] {
    try await withThrowingTaskGroup(of: [Duration].self) { group in
      for task in 0..<inFlight {
        group.addTask(executorPreference: (subject as? ShoalSubject)?.mesh.executor) {
          let client = try await subject.client()
          let end = ContinuousClock.now + .seconds(seconds)
          var times: [Duration] = []
          while ContinuousClock.now < end {
            let start = ContinuousClock.now
            try await body(client, Self.keys[(task * 31 + times.count) % Self.keys.count])
            times.append(ContinuousClock.now - start)
          }
          return times
        }
      }
      return try await group.reduce(into: []) { $0 += $1 }
    }
  }

  // MARK: Behaviour under faults

  /// Stops the owner of a key while values are added, lets it go on, and looks for all values that were acknowledged.
  func stopOwner() async throws -> Samples {
    let owner = try await subject.owner(of: Self.keys[0])
    let end = ContinuousClock.now + .seconds(1 + pause + 4)
    let stopping = Task {
      try await Task.sleep(for: .seconds(1))
      owner.send(SIGSTOP)
      try await Task.sleep(for: .seconds(pause))
      owner.send(SIGCONT)
    }
    let results = try await inTasks { writer in
      let client = try await subject.client()
      var acknowledged: [String] = []
      for number in 0... {
        guard ContinuousClock.now < end else { break }
        let key = "\(writer)-\(number)"
        // After a second without an answer, the clients of other systems turn to another server.
        try await Exchange.$patience.withValue(.seconds(1)) {
          do {
            try await client.set(key, to: [UInt8](repeating: 7, count: bytes))
            acknowledged.append(key)
          } catch { try await Task.sleep(for: .milliseconds(10)) }
        }
      }
      return acknowledged
    }
    try await stopping.value
    let lost = try await inTasks { writer in
      let client = try await subject.client()
      var lost = 0
      for key in results[writer] where try await Servers.until({ try await client.get(key) }) == nil { lost += 1 }
      return lost
    }
    var samples = Samples()
    samples.add(system.metric("acknowledged", "1"), results.joined().count)
    samples.add(system.metric("lost", "1"), lost.reduce(0, +))
    return samples
  }

  /// Runs `body` in 64 tasks. Returns the results in the order of the tasks.
  private func inTasks<Result: Sendable>(
    _ body: @Sendable @escaping (Int) async throws -> Result
  ) async throws -> [Result] {
    try await withThrowingTaskGroup(of: (Int, Result).self) { group in
      for task in 0..<64 { group.addTask { (task, try await body(task)) } }
      return try await group.reduce(into: []) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }

  func killOwner() async throws -> Samples {
    let client = try await subject.client()
    let value = [UInt8](repeating: 7, count: bytes)
    let key = try await Servers.until { try subject.keyOfLeader() }
    try await Servers.until { try await client.set(key, to: value) }
    try await Servers.awaitRandomMoment()
    try await subject.owner(of: key).send(SIGKILL)
    let start = ContinuousClock.now
    let isBack = (try? await Servers.until { try await client.set(key, to: value) }) != nil
    var samples = Samples()
    samples.add(system.metric("failover", "s"), isBack ? ContinuousClock.now - start : nil)
    return samples
  }
}
#endif
