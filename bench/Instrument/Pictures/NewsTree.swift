#if Bench
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// The way that the followed update of a recording took: which member told which, and the packets that told nothing.
struct NewsTree {
  /// Maximum number of lost and duplicate packets in a picture. Beyond it, the latest ones are left out.
  private static let packetLimit = 4_000

  private let recording: SimulationRecording
  /// The processes that learned the update, earliest first.
  private let learners: [(process: Int32, learning: SimulationRecording.Learning)]
  private let since: Double
  /// The update in words, as in "node-3 is dead".
  let news: String

  /// - Returns: nil when no member learned of any followed update.
  init?(_ recording: SimulationRecording) {
    guard let followed = recording.news else { return nil }
    self.recording = recording
    since = followed.since
    learners = recording.learned.enumerated().compactMap { process, learning in learning.map { (Int32(process), $0) } }
      .sorted { $0.1.time < $1.1.time }
    let words =
      switch followed.topic {
      case .joined: "has joined"
      case .updated: "has changed its record"
      case .returned: "is alive again"
      case .dead: "is dead"
      case .left: "has left"
      }
    news = "\(recording.names[Int(followed.subject)]) \(words)"
    guard learners.count > 1 else { return nil }
  }

  /// The packet that told a process; nil if the process found the update out by itself.
  private func copy(thatTold process: Int32) -> SimulationRecording.Copy? {
    recording.learned[Int(process)]?.packet.flatMap { $0.copy >= 0 ? recording.copies[Int($0.copy)] : nil }
  }

  private func way(to process: Int32) -> String {
    copy(thatTold: process) == nil ? "origin of the update" : recording.way(of: recording.learned[Int(process)]?.packet)
  }

  var picture: InteractiveChartData.Tree {
    let places = Dictionary(uniqueKeysWithValues: learners.enumerated().map { ($1.process, $0) })
    let members = learners.map { process, learning in
      let copy = copy(thatTold: process)
      return InteractiveChartData.Tree.Member(
        name: recording.names[Int(process)], time: learning.time - since, teller: copy.flatMap { places[$0.sender] },
        way: way(to: process), isOrigin: copy == nil, isRetransmission: copy?.isRetransmission ?? false)
    }
    let telling = Set(learners.compactMap { $0.learning.packet?.copy })
    let others = recording.copies.enumerated().filter { !telling.contains(Int32($0.offset)) }.map(\.element)
    let packets = others.prefix(Self.packetLimit).compactMap { copy -> InteractiveChartData.Tree.Packet? in
      guard let from = places[copy.sender], let to = places[copy.receiver] else { return nil }
      return InteractiveChartData.Tree.Packet(
        from: from, to: to, sent: copy.sent - since, arrived: copy.arrived.map { $0 - since },
        isRetransmission: copy.isRetransmission)
    }
    // Packets to a member that never learned the update went to a crashed one, as a rule.
    let delivered = others.filter { places[$0.receiver] != nil }
    let (lost, astray) = (delivered.count { $0.arrived == nil }, others.count - delivered.count)
    let again = recording.copies.count { $0.isRetransmission && places[$0.receiver] != nil }
    var caption = "\(ChartTextFormatter.count(learners.count, "member")) learned that \(news). "
    caption +=
      "That took \(ChartTextFormatter.count(recording.copies.count - astray, "packet")), with \(ChartTextFormatter.count(delivered.count - lost, "duplicate")), "
    caption += "\(ChartTextFormatter.count(again, "retransmission")) and \(lost) lost."
    if astray > 0 { caption += " \(astray) more went to members that are down or never learned it." }
    if others.count > Self.packetLimit { caption += " Only the first \(Self.packetLimit) redundant packets are drawn." }
    if since > 0 {
      caption +=
        " Times here and in the table below count from \(ChartTextFormatter.short(since, unit: "s")) of the matrix."
    }
    return InteractiveChartData.Tree(caption: caption, members: members, packets: packets)
  }

  /// The members that learned last, as rows of a table: name, time and reason.
  func slowest(_ count: Int) -> [[String]] {
    learners.suffix(count).reversed().map { process, learning in
      [
        recording.names[Int(process)], ChartTextFormatter.figure(learning.time - since, unit: "s"),
        reason(for: process),
      ]
    }
  }

  /// Says how the update came to a process, and what held it up on the way from its origin.
  private func reason(for process: Int32) -> String {
    var path = [process]
    while let sender = copy(thatTold: path[path.count - 1])?.sender, !path.contains(sender) { path.append(sender) }
    guard path.count > 1 else { return "It detected this itself." }
    func time(_ process: Int32) -> Double { recording.learned[Int(process)]?.time ?? since }
    let origin = path[path.count - 1]
    var reason =
      "The update came \(way(to: process)), \(ChartTextFormatter.count(path.count - 1, "hop")) from \(recording.names[Int(origin)])"
    reason +=
      time(origin) > since ? ", which knew after \(ChartTextFormatter.figure(time(origin) - since, unit: "s"))." : "."
    let losses = path.dropLast().compactMap { member -> String? in
      let lost = recording.copies.count { $0.receiver == member && $0.arrived == nil && $0.sent < time(member) }
      let name = recording.names[Int(member)]
      if lost > 0 { return "\(ChartTextFormatter.count(lost, "packet")) to \(name) got lost" }
      return copy(thatTold: member)?.isRetransmission == true
        ? "\(name) relayed in place of an unresponsive member" : nil
    }
    return losses.isEmpty ? reason : "\(reason) On the way, \(losses.joined(separator: ", and "))."
  }
}
#endif
