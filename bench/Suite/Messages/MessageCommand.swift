#if Tools
import ArgumentParser
import Foundation
import NIOCore
import Shoal
import ShoalCharts
import ShoalCore
import Synchronization

struct MessageCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "message",
    abstract: "Measure message throughput and latency between real nodes, compared with SwiftNIO over TLS.",
    discussion: """
      Runs real nodes with encryption on 127.0.0.1, in this process; each end has its own event loop thread. As a \
      baseline, bare SwiftNIO handlers carry the same bytes over TLS 1.3 in batches. They have no acknowledgements, no \
      ordering across reconnections and no tasks, so they show the lowest possible cost. The two are measured \
      alternately. One-way messages have 100 B, 1 KiB and 64 KiB. Requests, replies and broadcasts have \
      100 B. A synchronous handler answers requests on the event loop, except in task_request, which has an ordinary one.
      In the stalled-reader test, the handler never returns; the figures show how much is queued at each end.

      The baseline runs in shoal-bench-tls, in the same directory as this program. --beside grpc compares with gRPC \
      Swift over TLS instead; build it with make rivals.
      Example: shoal-bench message --rounds 7 --json message.json
      """)

  @Option(help: "Number of rounds; each round measures Shoal and the baseline.")
  var rounds = 5

  @Option(help: "Duration of each measurement, in seconds.")
  var duration = 1.0

  @Option(help: "The baseline: SwiftNIO handlers over TLS (tls), or gRPC Swift (grpc).")
  var beside = MessageRival.tls

  @OptionGroup var output: Output

  fileprivate static let sizes = [100, 1_024, 65_536]
  fileprivate static let inFlights = [1, 64]
  private static let peers = [5, 50]
  private static let smallBytes = 100

  /// The metrics that are measured with Shoal and with its rival.
  private static let shared =
    sizes.flatMap { [Metric("messages_per_second_\($0)", "1/s"), Metric("cpu_seconds_per_message_\($0)", "s")] }
    + inFlights.flatMap { [Metric("request_p50_\($0)", "s"), Metric("request_p99_\($0)", "s")] }
    + [Metric("task_request_p50_1", "s")]
  private static let broadcasts = peers.map { Metric("broadcast_\($0)", "s") }
  private static let stalledSender = Metric("stalled_sender_bytes", "B")
  private static let stalledReceiver = Metric("stalled_receiver_bytes", "B")
  private static func metrics(beside rival: MessageRival) -> [Metric] {
    shared + shared.map { Metric("\(rival)_\($0.name)", $0.unit) }
      + shared.map { Metric("\($0.name)_over_\(rival)", "1") }
      + broadcasts + [stalledSender, stalledReceiver]
  }

  func validate() throws {
    try check("--rounds", rounds, in: 1...1_000)
    try check("--duration", duration, in: 0.1...60, " seconds")
    _ = try output.expectations(among: Self.metrics(beside: beside))
  }

  func run() throws {
    try output.begin()
    let report = try Self.measure(rounds: rounds, seconds: duration, beside: beside)
    try output.finish(report, metrics: Self.metrics(beside: beside))
  }

  static func measure(rounds: Int, seconds: Double, beside rival: MessageRival) throws -> Report {
    var samples = Samples()
    try rival.requireProgram()
    // A rival has one kind of handler, so its latency of one request stands beside both of Shoal's.
    func other() throws -> [Double] {
      let values = try rival.measure(shared.count - 1, seconds: seconds)
      return values + [values[2 * sizes.count]]
    }
    try stall(&samples)
    let cluster = try messageCluster(2)
    defer { cluster.end() }
    for round in 0..<rounds {
      Terminal.progress("round \(round + 1) of \(rounds)")
      // Shoal and its rival take turns to be measured first.
      let values =
        round.isMultiple(of: 2)
        ? [try cluster.exchanges(seconds), try other()] : [try other(), try cluster.exchanges(seconds)].reversed()
      for (place, metric) in shared.enumerated() {
        samples.add(metric, values[0][place])
        samples.add(Metric("\(rival)_\(metric.name)", metric.unit), values[1][place])
        samples.add(Metric("\(metric.name)_over_\(rival)", "1"), values[0][place] / values[1][place])
      }
    }
    for (peers, metric) in zip(peers, broadcasts) {
      let cluster = try messageCluster(peers + 1)
      defer { cluster.end() }
      for time in try cluster.broadcasts(Int(40 * seconds) + 5, bytes: smallBytes) { samples.add(metric, time) }
    }
    return Report(
      "message",
      command: "message --rounds \(rounds) --duration \(ChartTextFormatter.plain(seconds)) --beside \(rival)",
      transport: .loopback,
      nodes: 2,
      runs: rounds, figures: metrics(beside: rival).map { ($0, samples.figures(of: $0)) })
  }

  /// Starts members, and waits until they see each other.
  private static func messageCluster(_ count: Int) throws -> RealCluster {
    let cluster = try RealCluster(ClusterPlan(nodes: count), seed: 1, isForMessages: true)
    try cluster.startForMessages()
    return cluster
  }

  /// Messages that arrive in a second, and the CPU time that one message costs both ends. If no message arrives in that
  /// time, because the machine is busy, the measurement takes longer.
  fileprivate static func throughput(_ tally: Counter, _ seconds: Double) -> [Double] {
    Thread.sleep(forTimeInterval: 0.2)
    let (before, start) = (tally.value, Machine())
    for _ in 0..<100 where tally.value == before { Thread.sleep(forTimeInterval: seconds) }
    let (count, used) = (Double(tally.value - before), Machine().since(start))
    return [count / used.time, used.processorTime / max(1, count)]
  }

  /// Sends to a handler that never returns, and measures how many bytes then wait at the sender and at the receiver, as
  /// their limits count them.
  private static func stall(_ samples: inout Samples) throws {
    let cluster = try messageCluster(2)
    defer { cluster.end() }
    let (sender, receiver) = (try cluster.mesh("node-0"), try cluster.mesh("node-1"))
    let (gate, opener) = AsyncStream.makeStream(of: Void.self)
    defer { opener.finish() }
    receiver.handlers.onMessage { _ in for await _ in gate {} }
    let message = [UInt8](repeating: 7, count: 10_000)
    var refusals = 0
    // Sends until 100 messages were refused. The pauses would let the receiver make room if it still read.
    while refusals < 100 {
      do throws(MessageError) { try sender.sendOneWay(message, to: receiver.myself.id) } catch {
        guard error.code == .outboxFull else { throw error }
        refusals += 1
        Thread.sleep(forTimeInterval: 0.005)
      }
    }
    let cost = Double(ChunkLimits.cost(of: message.count))
    samples.add(
      stalledSender, Double(sender.counter("messages_accepted") - sender.counter("messages_delivered")) * cost)
    samples.add(stalledReceiver, Double(receiver.counter("messages_received")) * cost)
  }
}

/// Measures messages as the command `message` does, and returns the report.
package func measureMessages(rounds: Int, seconds: Double) throws -> Report {
  try MessageCommand.measure(rounds: rounds, seconds: seconds, beside: .tls)
}

extension RealCluster {
  fileprivate func startForMessages() throws {
    _ = try converge(over: .zero, limit: .zero)
    let count = plan.nodes
    guard wait(until: { meshes.values.allSatisfy { $0.members.count == count } }) else {
      throw StepFailure("\(count) nodes did not come to see each other.")
    }
  }

  /// Measures the metrics that rivals have too, and returns their values in the order of `MessageCommand.shared`.
  fileprivate func exchanges(_ seconds: Double) throws -> [Double] {
    func latency(inFlight: Int, isInline: Bool) throws -> [Double] {
      let end = Machine.now + UInt64(seconds * 1e9)
      let figures = Figures(of: try requests(inFlight: inFlight, isInline: isInline, until: end), unit: "s")
      return [figures.p50 ?? 0, figures.p99 ?? 0]
    }
    return try MessageCommand.sizes.flatMap { try oneWay(bytes: $0, seconds) }
      + MessageCommand.inFlights.flatMap { try latency(inFlight: $0, isInline: true) }
      + latency(inFlight: 1, isInline: false).prefix(1)
  }

  /// Sends messages from one task of the first member to the second, as fast as they are taken.
  private func oneWay(bytes: Int, _ seconds: Double) throws -> [Double] {
    let (sender, receiver) = (try mesh("node-0"), try mesh("node-1"))
    let (tally, flag, payload) = (Counter(), Counter(), [UInt8](repeating: 7, count: bytes))
    receiver.handlers.onMessage { _ in tally.add() }
    let sending = sender.eventLoop.makeFutureWithTask {
      var sent = 0
      while flag.value == 0 {
        try await sender.send(payload, to: receiver.id)
        sent += 1
      }
      return sent
    }
    let values = MessageCommand.throughput(tally, seconds)
    flag.add()
    let sent = try sending.wait()
    guard wait(until: { tally.value == sent }) else {
      throw StepFailure("Only \(tally.value) of \(sent) messages arrived.")
    }
    return values
  }

  /// Sends requests from `inFlight` tasks of the first member to the second, in each task one after the other. Returns
  /// the seconds that each took.
  private func requests(inFlight: Int, isInline: Bool, until end: UInt64) throws -> [Double] {
    let (asker, answerer) = (try mesh("node-0"), try mesh("node-1"))
    let payload = [UInt8](repeating: 7, count: 100)
    if isInline { answerer.handlers.onInlineRequest { $0.bytes } } else { answerer.handlers.onRequest { $0.bytes } }
    return try wait {
      try await withThrowingTaskGroup(of: [Double].self) { group in
        for _ in 0..<inFlight {
          group.addTask(executorPreference: asker.executor) {
            var times: [Double] = []
            repeat {
              let start = Machine.now
              _ = try await asker.request(payload, to: answerer.id)
              times.append(Double(Machine.now - start) / 1e9)
            } while Machine.now < end
            return times
          }
        }
        return try await group.reduce(into: [Double]()) { $0 += $1 }
      }
    }
  }

  /// Broadcasts from the first member to all others, one after the other. Returns the seconds until all others had
  /// acknowledged each broadcast.
  fileprivate func broadcasts(_ count: Int, bytes: Int) throws -> [Double] {
    let (sender, payload) = (try mesh("node-0"), [UInt8](repeating: 7, count: bytes))
    return try wait {
      var times: [Double] = []
      // The first broadcast makes the connections, and does not count.
      for _ in 0...count {
        let start = Machine.now
        let receipt = try await sender.broadcast(payload)
        guard receipt.isComplete else { throw StepFailure("A broadcast did not reach \(receipt.missing.count) nodes.") }
        times.append(Double(Machine.now - start) / 1e9)
      }
      return Array(times.dropFirst())
    }
  }
}

extension Mesh {
  fileprivate func counter(_ name: String) -> UInt64 { counters.first { $0.name == name }?.value ?? 0 }
}

/// A counter that any thread may raise.
final class Counter: Sendable {
  private let count = Atomic<Int>(0)
  var value: Int { count.load(ordering: .relaxed) }
  func add() { count.wrappingAdd(1, ordering: .relaxed) }
}
#endif
