package import ShoalCore

extension Evidence.Paths {
  /// The words for the failed probes, as logs and the HTTP API give them.
  package var names: [String] {
    let known: [(Self, String)] = [
      (.direct, "direct"), (.indirect, "indirect"), (.stream, "stream"), (.refused, "refused"),
      (.stalled, "stalled"), (.alone, "alone"), (.regionLost, "region"),
    ]
    return known.filter { contains($0.0) }.map(\.1)
  }
}
