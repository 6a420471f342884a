#if Tools
/// One row of `shoal-bench views`: a fault of one member, and how often it comes.
struct ViewFault {
  /// What happens to the member. The program for memberlist reads these names.
  enum Effect: String {
    /// The process ends, and its machine refuses connections.
    case killed
    /// The machine falls silent for good.
    case silent
    /// The member runs, but has no network.
    case cut
    /// The machine stands still.
    case freeze
    /// The process stands still, and its kernel accepts connections.
    case pause
    /// All members lose `lossPercent` of their datagrams. None has failed.
    case loss

    var isFinal: Bool { self == .killed || self == .silent }
  }

  static let lossPercent = 20

  /// The group of rows whose times are added for a goal.
  let kind: String
  let title: String
  let effect: Effect
  var length = Duration.zero
  /// The time between two repeats.
  var gap = Duration.zero
  var count = 1

  /// Crashes come last, so that all other rows have the whole cluster.
  static let all: [ViewFault] =
    [1, 4, 10, 30].map { ViewFault(kind: "cuts", title: "cut for \($0) s", effect: .cut, length: .seconds($0)) }
    + [1, 4, 30].map { ViewFault(kind: "freezes", title: "freeze for \($0) s", effect: .freeze, length: .seconds($0)) }
    + [4, 15].map { ViewFault(kind: "pauses", title: "pause for \($0) s", effect: .pause, length: .seconds($0)) }
    + [
      ViewFault(
        kind: "flapping", title: "3 cuts of 10 s, 10 s apart", effect: .cut, length: .seconds(10), gap: .seconds(10),
        count: 3),
      ViewFault(
        kind: "stalls", title: "6 pauses of 2 s, 0.5 s apart", effect: .pause, length: .seconds(2),
        gap: .milliseconds(500), count: 6),
      ViewFault(kind: "loss", title: "all lose \(lossPercent) % for 15 s", effect: .loss, length: .seconds(15)),
      ViewFault(kind: "crashes", title: "process killed", effect: .killed),
      ViewFault(kind: "crashes", title: "machine silent", effect: .silent),
    ]

  /// The fault as the option `--faults` of the program for memberlist takes it.
  var word: String {
    "\(effect.rawValue):\(Int(length / .milliseconds(1))):\(Int(gap / .milliseconds(1))):\(count)"
  }
}

/// The seconds for which views were wrong in one row. The program for memberlist prints the same fields.
struct WrongViews: Decodable {
  /// A healthy member did not offer a working one. The mean over the healthy members.
  var missing = 0.0
  /// A healthy member offered a failed one. The mean over the healthy members.
  var stale = 0.0
  /// The member under the fault did not offer a working one.
  var impaired = 0.0

  var total: Double { missing + stale }
}
#endif
