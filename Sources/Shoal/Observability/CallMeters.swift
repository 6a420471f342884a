import CoreMetrics
package import ShoalCore
import Synchronization

/// Counts the calls of one member's data path, with their durations and errors. Any thread can use it.
///
/// A kind of call is counted once its feature has enabled it, so unused features have no metrics and need no memory.
package final class CallMeters: Sendable {
  private struct Meter {
    let bounds: [Nanoseconds]
    /// The calls in each bucket, and those above all bounds.
    var counts: [UInt64]
    var seconds = 0.0
    var errors: [MeteredCall.Failure: UInt64] = [:]
    /// Gets each duration, if the member reports to swift-metrics.
    var timer: CoreMetrics.Timer?
  }

  private struct State {
    var meters = [Meter?](repeating: nil, count: MeteredCall.allCases.count)
    var backend: (factory: any MetricsFactory, node: String)?

    mutating func makeTimers() {
      guard let (factory, node) = backend else { return }
      for call in MeteredCall.allCases where meters[call.rawValue]?.timer == nil {
        meters[call.rawValue]?.timer = CoreMetrics.Timer(
          label: "shoal_" + call.family.histogram.name, dimensions: [("node", node)] + call.labels.map { ($0, $1) },
          preferredDisplayUnit: .seconds, factory: factory)
      }
    }
  }

  private let runtime: any NodeRuntime
  private let state = Mutex(State())

  init(_ runtime: any NodeRuntime) { self.runtime = runtime }

  package func enable(_ calls: MeteredCall...) {
    state.withLock { state in
      for call in calls where state.meters[call.rawValue] == nil {
        let bounds = call.family.bounds
        state.meters[call.rawValue] = Meter(bounds: bounds, counts: Array(repeating: 0, count: bounds.count + 1))
      }
      state.makeTimers()
    }
  }

  /// Passes each later duration to a backend of swift-metrics.
  func report(to factory: any MetricsFactory, node: String) {
    state.withLock { state in
      state.backend = (factory, node)
      state.makeTimers()
    }
  }

  /// The start of a call, for `note(_:since:failure:)`.
  package var now: Instant { runtime.monotonic }

  /// Counts a call that has just ended.
  package func note(_ call: MeteredCall, since start: Instant, failure: MeteredCall.Failure? = nil) {
    note(call, nanoseconds: now.since(start))
    if let failure { note(failure, of: call) }
  }

  /// Counts a call whose duration is known. A negative one counts as zero.
  package func note(_ call: MeteredCall, taking time: Duration) { note(call, nanoseconds: Nanoseconds(time)) }

  func note(_ call: MeteredCall, nanoseconds time: Nanoseconds) {
    let timer = state.withLock { state -> CoreMetrics.Timer? in
      guard var meter = state.meters[call.rawValue].take() else { return nil }
      meter.counts[meter.bounds.firstIndex { time <= $0 } ?? meter.bounds.count] += 1
      meter.seconds += Double(time) / 1e9
      defer { state.meters[call.rawValue] = meter }
      return meter.timer
    }
    timer?.recordNanoseconds(time)
  }

  /// Counts an error without a duration.
  package func note(_ failure: MeteredCall.Failure, of call: MeteredCall) {
    state.withLock { $0.meters[call.rawValue]?.errors[failure, default: 0] += 1 }
  }

  var histograms: [MeshHistogram] {
    enabled.map { call, meter in
      let (name, help) = call.family.histogram
      return MeshHistogram(
        name: "shoal_" + name, help: help, labels: call.labels, bounds: meter.bounds.map { Double($0) / 1e9 },
        counts: meter.counts, sum: meter.seconds)
    }
  }

  var errors: [MeshMetric] {
    enabled.flatMap { call, meter -> [MeshMetric] in
      let family = call.family
      guard let errors = family.errors else { return [] }
      return family.reasons.map { reason in
        MeshMetric(
          errors.name, .counter, errors.help,
          labels: call.labels.merging(["reason": reason.rawValue]) { $1 }, Double(meter.errors[reason] ?? 0))
      }
    }
  }

  private var enabled: [(MeteredCall, Meter)] {
    zip(MeteredCall.allCases, state.withLock { $0.meters }).compactMap { call, meter in meter.map { (call, $0) } }
  }
}
