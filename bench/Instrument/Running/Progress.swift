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
  /// How much of each unfinished run is done, from 0 to 1, and the number of finished runs.
  private let state = Mutex<(going: [Int: Double], finished: Int)>(([:], 0))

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
    state.withLock { $0.going[run] = min(0.95, share) }
    show()
  }

  func finish(run: Int) {
    state.withLock { ($0.going[run], $0.finished) = (nil, $0.finished + 1) }
    show()
  }

  private func show() {
    let (done, finished) = state.withLock { ($0.going.values.reduce(Double($0.finished), +), $0.finished) }
    let (share, elapsed) = (done / Double(runs), (ContinuousClock.now - began) / .seconds(1))
    var line = "\(label)\(finished) of \(ChartTextFormatter.count(runs, "run")) done, \(Int(share * 100)) %"
    if elapsed >= 1, share >= 0.01 {
      let left = elapsed * (1 - share + later) / share
      line += ", about \(Self.text(left)) left"
      if elapsed >= 2, left > Self.longWait, !Self.hasAnnounced.exchange(true, ordering: .relaxed) {
        Terminal.note("This takes about \(Self.text(left)) more.\(later > 0 ? " \(Self.interruptHint)" : "")")
      }
    }
    Terminal.progress(line)
  }
}
#endif
