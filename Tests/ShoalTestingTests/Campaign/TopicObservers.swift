import Shoal
import ShoalCore
import Synchronization

/// Publishes and subscribes on each process, and judges the received publications against `missed`.
final class TopicObservers: Sendable {
  private struct Sent {
    let publisher: NodeID
    let topic: Topic
    let time: MeshClock.Instant
    /// In the causal topic: the last publication that the publisher had received.
    let cause: Int?
    var isRefused = false
  }

  /// What one process has received in one topic.
  private struct Subscription {
    let name: String
    let process: NodeID
    let topic: Topic
    var received: [(id: Int, missed: UInt64, time: MeshClock.Instant)] = []
  }

  private struct State {
    var sent: [Sent] = []
    var subscriptions: [Subscription] = []
    /// When each member's process was admitted.
    var starts: [NodeID: MeshClock.Instant] = [:]
    var isOver = false
  }

  /// The topics, each with the mean pause between two publications of a member.
  private static let topics: [(topic: Topic, pause: Duration)] = [
    (Topic("often"), .seconds(2)), (Topic("seldom"), .seconds(15)), (Topic("talk", order: .causal), .seconds(3)),
  ]

  private let state = Mutex(State())

  var receivedCount: Int { state.withLock { $0.subscriptions.reduce(0) { $0 + $1.received.count } } }

  /// The publications that have told a member of a gap. A rolling restart causes none.
  var alarms: [String] {
    state.withLock { $0.subscriptions }.filter { $0.name != "client" }.flatMap { one in
      one.received.filter { $0.missed > 0 }.map { "\(one.name) is told of a gap before publication \($0.id)" }
    }
  }

  func observe(_ mesh: Mesh) async {
    await withDiscardingTaskGroup { group in
      for (topic, pause) in Self.topics {
        let number = subscribe(mesh.myself.name, mesh.id, to: topic)
        group.addTask { await self.read(mesh.subscribe(to: topic, of: Int.self), as: number, on: mesh.clock) }
        group.addTask {
          guard (try? await mesh.waitUntilAdmitted()) != nil else { return }
          self.state.withLock { $0.starts[mesh.id] = mesh.clock.now }
          while (try? await mesh.clock.sleep(for: pause * mesh.clock.runtime.random(in: 0.1...2))) != nil,
            !self.state.withLock(\.isOver)
          {
            await self.publish(to: topic, at: mesh, after: number)
          }
        }
      }
    }
  }

  func observe(_ client: MeshClient) async {
    await withDiscardingTaskGroup { group in
      for (topic, _) in Self.topics {
        let number = subscribe("client", client.id, to: topic)
        group.addTask { await self.read(client.subscribe(to: topic, of: Int.self), as: number, on: client.clock) }
      }
    }
  }

  /// Ends the publications. Each member makes a last one to each topic, which reports the gaps before it.
  func finish(at members: [Mesh]) async {
    state.withLock { $0.isOver = true }
    for mesh in members { for (topic, _) in Self.topics { await publish(to: topic, at: mesh, after: nil) } }
  }

  private func subscribe(_ name: String, _ process: NodeID, to topic: Topic) -> Int {
    state.withLock { state in
      state.subscriptions.append(Subscription(name: name, process: process, topic: topic))
      return state.subscriptions.count - 1
    }
  }

  private func read(_ publications: TopicSubscription<(Int, TopicMessage)>, as number: Int, on clock: MeshClock) async {
    for await (id, message) in publications {
      state.withLock { $0.subscriptions[number].received.append((id, message.missed, clock.now)) }
    }
  }

  private func publish(to topic: Topic, at mesh: Mesh, after subscription: Int?) async {
    let id = state.withLock { state in
      let cause = topic.order == .causal ? subscription.flatMap { state.subscriptions[$0].received.last?.id } : nil
      state.sent.append(Sent(publisher: mesh.id, topic: topic, time: mesh.clock.now, cause: cause))
      return state.sent.count - 1
    }
    do { _ = try await mesh.publish(id, to: topic, timeout: .seconds(1)) } catch {
      state.withLock { $0.sent[id].isRefused = !error.mayHaveArrived }
    }
  }

  // MARK: Judging

  /// - Parameter running: the processes that still run.
  func violations(running: Set<NodeID>, since start: MeshClock.Instant) -> [String] {
    let state = state.withLock { $0 }
    return state.subscriptions.flatMap { one in
      Self.violations(of: one, in: state, isRunning: running.contains(one.process)).map { id, fault in
        "\(one.name), topic \(one.topic): publication \(id) of \(state.sent[id].publisher.short) at \(state.sent[id].time - start) \(fault)"
      }
    }
  }

  private static func violations(of one: Subscription, in state: State, isRunning: Bool) -> [(Int, String)] {
    guard let begin = one.received.first?.time else { return [] }
    let places = Dictionary(zip(one.received.map(\.id), 0...)) { first, _ in first }
    var faults = one.received.indices.filter { places[one.received[$0].id] != $0 }.map {
      (one.received[$0].id, "has arrived twice")
    }
    for (id, sent) in state.sent.enumerated()
    where sent.topic == one.topic && sent.publisher != one.process && !sent.isRefused && sent.time > begin {
      let others = one.received.filter { state.sent[$0.id].publisher == sent.publisher }
      if let place = places[id] {
        if others.contains(where: { $0.id > id && places[$0.id] ?? 0 < place }) { faults.append((id, "was overtaken")) }
        continue
      }
      // A publisher sends to the members that it knows, and a subscriber knows the topics of those that it has heard.
      let isJunior = state.starts[sent.publisher].map { $0 > begin } ?? false
      guard others.contains(where: { $0.id < id || isJunior }) else { continue }
      let revealing = one.received.first { later in
        state.sent[later.id].cause == id || state.sent[later.id].publisher == sent.publisher && later.id > id
      }
      guard revealing != nil || isRunning else { continue }
      let isTold = one.received.contains { told in
        told.missed > 0 && told.time > sent.time && revealing.map { told.time <= $0.time + .milliseconds(1) } ?? true
      }
      if !isTold { faults.append((id, "is lost, and missed is 0 up to \(revealing.map { "\($0.id)" } ?? "the end")")) }
    }
    return faults
  }
}
