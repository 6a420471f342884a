#if Tools
import ShoalCharts
import Synchronization

/// Shows how far the runs of an experiment have come, and estimates the time left.
final class Progress: Sendable {
  private let label: String
  private let runs: Int
  private let began = ContinuousClock.now
  /// How much of each unfinished run is done, from 0 to 1, and the number of finished runs.
  private let state = Mutex<(going: [Int: Double], finished: Int)>(([:], 0))

  init(label: String, runs: Int) {
    self.label = label
    self.runs = runs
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
      let left = Int((elapsed * (1 - share) / share).rounded(.up))
      line += ", about \(left < 100 ? "\(left) s" : "\((left + 30) / 60) min") left"
    }
    Terminal.progress(line)
  }
}
#endif
