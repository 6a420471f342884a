#if Bench
import ShoalCharts
import Synchronization

/// Shows how far the runs of an experiment have come, and estimates the time left.
final class Progress: Sendable {
  static let interruptHint = "Ctrl-C prints the results so far."
  /// Seconds of work from which a command says once how long it will take.
  private static let longWait = 20.0
  private static let hasAnnounced = Atomic(false)

  private let label: String
  private let runs: Int
  /// The work that follows this experiment, as a multiple of the experiment's own.
  private let later: Double
  private let began = ContinuousClock.now
  private let state = Mutex(State())

  private struct State {
    var going: [Int: RunProgress] = [:]
    var finished = 0
  }

  private var elapsed: Double { (ContinuousClock.now - began) / .seconds(1) }

  init(label: String, runs: Int, later: Double = 0) {
    (self.label, self.runs, self.later) = (label, runs, later)
  }

  /// A rough time, as in `40 s` or `3 min`.
  static func text(_ seconds: Double) -> String {
    let whole = Int(min(1e9, seconds).rounded(.up))
    return whole < 100 ? "\(whole) s" : "\((whole + 30) / 60) min"
  }

  /// - Parameter share: an estimate of the part of the run that is done.
  func advance(run: Int, to share: Double) {
    let report = (time: elapsed, share: min(0.95, share))
    state.withLock { $0.going[run, default: RunProgress(first: report)].latest = report }
    show()
  }

  func finish(run: Int) {
    state.withLock { ($0.going[run], $0.finished) = (nil, $0.finished + 1) }
    show()
  }

  /// Estimates the seconds that all runs take together; nil while that is not known.
  private func total(by state: State, share: Double) -> Double? {
    guard state.finished == 0 else { return elapsed / share }
    let batches = (Double(runs) / Double(max(1, state.going.count))).rounded(.up)
    return state.going.values.compactMap(\.end).max().map { $0 * batches }
  }

  private func show() {
    let state = state.withLock { $0 }
    let share = state.going.values.reduce(Double(state.finished)) { $0 + $1.latest.share } / Double(runs)
    var line = "\(label)\(state.finished) of \(ChartTextFormatter.count(runs, "run")) done, \(Int(share * 100)) %"
    if elapsed >= 1, let total = total(by: state, share: share) {
      let left = max(0, total * (1 + later) - elapsed)
      line += ", about \(Self.text(left)) left"
      if elapsed >= 2, left > Self.longWait, !Self.hasAnnounced.exchange(true, ordering: .relaxed) {
        Terminal.note(
          "This takes about \(Self.text(left)) more.\(later > 0 && Children.hasLastWords ? " \(Self.interruptHint)" : "")"
        )
      }
    }
    Terminal.progress(line)
  }
}
#endif
