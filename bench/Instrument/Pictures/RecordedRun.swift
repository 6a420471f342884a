#if Bench
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// The details of one simulated run, from which the pictures of a page are made.
struct RecordedRun: Sendable {
  let seed: UInt64
  private let recording: SimulationRecording
  /// The length of the recording, in seconds.
  private let length: Double
  /// When the wait for one view began, in seconds of the recording.
  private let viewsAwaited: Double
  private let running: Set<String>

  /// Number of members in the table of the slowest ones.
  private static let slowestShown = 5

  /// - Returns: nil for a world without a recording.
  init?(_ cluster: SimulatedCluster) {
    self.init(cluster.world, viewsAwaitedSince: cluster.viewsAwaitedSince, aliases: cluster.aliases)
  }

  /// - Returns: nil for a world without a recording.
  init?(_ world: World, viewsAwaitedSince: Duration, aliases: [String: String] = [:]) {
    guard var recording = world.recording else { return nil }
    recording.rename(aliases)
    self.recording = recording
    seed = world.seed
    length = (world.now - recording.since) / .seconds(1)
    viewsAwaited = max(0, (viewsAwaitedSince - recording.since) / .seconds(1))
    running = Set(world.admitted.map { aliases[$0] ?? $0 })
  }

  var pictures: InteractiveChartData {
    InteractiveChartData(
      tree: NewsTree(recording)?.picture, matrix: beliefs.matrix(length: length), traffic: traffic)
  }

  private var beliefs: BeliefRecording {
    let changes = recording.changes.map { time, change -> (Double, BeliefRecording.Change) in
      switch change {
      case .started(let process): (time, .started(process))
      case .ended(let process): (time, .ended(process))
      case .believes(let observer, let subject, let belief):
        (time, .believes(observer, of: subject, BeliefRecording.Belief(rawValue: belief.rawValue) ?? .unknown))
      }
    }
    return BeliefRecording(names: recording.names, founders: recording.founders, changes: changes)
  }

  /// Adds the pictures of this run to a page, and the members that were slowest in it.
  func illustrate(_ page: inout HTMLReportPage, _ question: Question, runs: Int) {
    page.pictures = pictures
    page.runNote = runs > 1 ? "The rest of this page shows the worst run, which has --seed \(seed)." : ""
    if question.goal == .view, viewsAwaited > 0 {
      page.runNote +=
        " In the matrix and the traffic, \(question.origin) is at \(ChartTextFormatter.short(viewsAwaited, unit: "s"))."
    }
    page.details = question.goal == .view ? [slowestViews] : slowestLearners
  }

  /// The members that were the last to learn the followed update; no table when no update was followed.
  var slowestLearners: [HTMLReportPage.Table] {
    NewsTree(recording).map { tree in
      [
        HTMLReportPage.Table(
          "The last members to learn that \(tree.news)",
          rows: [["member", "after", "why"]] + tree.slowest(Self.slowestShown))
      ]
    } ?? []
  }

  /// The members that were the last to have the converged view, each with the last piece of it.
  private var slowestViews: HTMLReportPage.Table {
    let late = zip(recording.names, recording.lastLearned).compactMap { name, learning in
      learning.flatMap { running.contains(name) && $0.time > viewsAwaited ? (name: name, learning: $0) : nil }
    }
    let rows = late.sorted { $0.learning.time > $1.learning.time }.prefix(Self.slowestShown).map { name, learning in
      let news = "\(recording.names[Int(learning.subject)]) \(learning.status.words)"
      return [
        name, ChartTextFormatter.figure(learning.time - viewsAwaited, unit: "s"),
        "Last to arrive: \(news), \(recording.way(of: learning.packet)).",
      ]
    }
    return HTMLReportPage.Table("The last members to converge", rows: [["member", "after", "why"]] + rows)
  }

  private var traffic: InteractiveChartData.Traffic? {
    let log = recording.traffic
    let members = recording.founders.isEmpty ? Set(recording.names).count : recording.founders.count
    guard !log.intervals.isEmpty else { return nil }
    let kinds = PacketPurpose.allCases.map { purpose in
      switch purpose {
      case .probe: "probes"
      case .tree: "broadcast trees"
      case .gossip: "gossip"
      case .antiEntropy: "anti-entropy"
      case .coordination: "coordination"
      case .stream: "TCP: joins, member lists, metadata, messages"
      }
    }
    let rates = log.intervals.map { $0.map { Int((Double($0) / log.interval / Double(members)).rounded()) } }
    return InteractiveChartData.Traffic(interval: log.interval, kinds: kinds, rates: rates)
  }
}

extension SimulationRecording {
  /// How an update came to a member, as in "from node-3, by gossip".
  func way(of packet: Label?) -> String {
    guard let packet else { return "by its own decision" }
    let way =
      switch packet.purpose {
      case .probe: "with a probe"
      case .tree: "by a broadcast tree"
      case .gossip: "by gossip"
      case .antiEntropy: "by anti-entropy"
      case .coordination: "with a vote"
      case .stream: "over TCP"
      }
    return "from \(names[Int(packet.sender)]), \(way)"
  }
}

extension MemberStatus {
  /// The status as the end of a sentence about a member.
  fileprivate var words: String {
    switch self {
    case .alive: "is alive"
    case .suspect: "is suspected"
    case .dead: "is dead"
    case .left: "has left"
    }
  }
}
#endif
