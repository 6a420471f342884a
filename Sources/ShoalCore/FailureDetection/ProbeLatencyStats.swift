/// The moving mean and variance of the time until a probed member answers, in nanoseconds.
struct ProbeLatencyStats: BitwiseCopyable {
  private var average = 0.0
  private var variance = 0.0

  /// The weight of a new sample. About the last 64 samples matter.
  private static let weight = 1.0 / 64

  var mean: Duration { .nanoseconds(Int64(average)) }
  var deviation: Duration { .nanoseconds(Int64(variance.squareRoot())) }

  mutating func sample(_ time: Nanoseconds) {
    let difference = Double(min(time, .seconds(60))) - average
    average += Self.weight * difference
    variance = (1 - Self.weight) * (variance + Self.weight * difference * difference)
  }
}
