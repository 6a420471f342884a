package import ShoalCore

/// Records the details of one run for pictures: what members believe of each other, how one update travels, and
/// the traffic. A recording never changes the run.
///
/// Processes appear by their index in `World.nodes`. Times are seconds since the recording began.
package struct SimulationRecording: Sendable {
  /// What one process believes of another.
  package enum Belief: UInt8, Sendable {
    case unknown, alive, suspect, dead, left
    /// The other process is alive, and the observer has the followed update of it.
    case updated
  }

  /// One change of the cluster.
  package enum Change: Sendable {
    case started(Int32)
    case ended(Int32)
    case believes(Int32, of: Int32, Belief)
  }

  /// What an update says about its member.
  package enum Topic: Sendable {
    case joined
    /// The member has changed its record.
    case updated
    /// The member has refuted its death.
    case returned
    case dead
    case left
  }

  /// An update about one process.
  package struct News: Sendable {
    package let subject: Int32
    package let topic: Topic
    package let since: Double
    fileprivate let id: NodeID
    /// The lowest incarnation that counts as this update.
    fileprivate let incarnation: UInt64

    fileprivate func matches(_ id: NodeID, _ incarnation: UInt64, _ status: MemberStatus) -> Bool {
      id == self.id && incarnation >= self.incarnation
        && status == (topic == .dead ? .dead : topic == .left ? .left : .alive)
    }
  }

  /// A packet with the followed update.
  package struct Copy: Sendable {
    package let sender: Int32
    package let receiver: Int32
    package let purpose: PacketPurpose
    /// Whether the sender repeats the packet because no acknowledgement came.
    package let isRetransmission: Bool
    package let sent: Double
    /// Nil for a packet that was lost.
    package fileprivate(set) var arrived: Double?
  }

  /// The note that a packet carries through the simulated network.
  package struct Label: BitwiseCopyable, Sendable {
    /// The sending process; negative for packets without content, such as handshakes.
    package fileprivate(set) var sender: Int32 = -1
    package fileprivate(set) var purpose = PacketPurpose.stream
    /// The packet's index in `copies`; negative when it does not carry the followed update.
    package fileprivate(set) var copy: Int32 = -1
  }

  /// The moment at which a process learned something about a member.
  package struct Learning: Sendable {
    package let time: Double
    package let subject: Int32
    package let status: MemberStatus
    /// The packet that the process was handling; nil when it acted on a timer or a command.
    package let packet: Label?
  }

  /// The names of all processes.
  package private(set) var names: [String]
  /// The processes that were members when the recording began. Each held all others alive.
  package let founders: [Int32]
  package private(set) var changes: [(time: Double, change: Change)] = []
  package private(set) var news: News?
  package private(set) var copies: [Copy] = []
  /// When each process learned the followed update.
  package private(set) var learned: [Learning?]
  /// The last change of each process's view.
  package private(set) var lastLearned: [Learning?]
  package private(set) var traffic = SimulatedTrafficStats()
  /// Virtual time at which the recording began.
  package let since: Duration

  private let start: Instant
  private var lastArrival: (process: Int32, time: Instant, label: Label)?
  /// The number of updates that are still to be ignored, before one is followed.
  private var skipped: Int

  init(_ nodes: [SimulatedNode], at now: Instant, skipping skipped: Int) {
    self.skipped = skipped
    start = now
    since = SimulationClock.elapsed(at: now)
    names = nodes.map(\.name)
    founders = nodes.filter(\.isAdmitted).map(\.index)
    learned = nodes.map { _ in nil }
    lastLearned = learned
  }

  /// Shows processes under other names.
  package mutating func rename(_ aliases: [String: String]) { names = names.map { aliases[$0] ?? $0 } }

  private func seconds(_ time: Instant) -> Double { Double(time.since(start)) / 1e9 }

  /// Follows an update, unless another update is followed already.
  mutating func follow(_ topic: Topic, about subject: SimulatedNode, at now: Instant) {
    guard news == nil else { return }
    guard skipped == 0 else {
      skipped -= 1
      return
    }
    let incarnation = topic == .updated || topic == .returned ? subject.engine.myself.incarnation + 1 : 0
    news = News(subject: subject.index, topic: topic, since: seconds(now), id: subject.id, incarnation: incarnation)
  }

  // MARK: Processes

  mutating func started(_ node: SimulatedNode, at now: Instant) {
    names.append(node.name)
    learned.append(nil)
    lastLearned.append(nil)
    changes.append((seconds(now), .started(node.index)))
  }

  mutating func ended(_ node: SimulatedNode, at now: Instant) { changes.append((seconds(now), .ended(node.index))) }

  mutating func observe(
    _ event: EngineEvent, by node: SimulatedNode, about subject: SimulatedNode, at now: Instant
  ) {
    guard let member = event.member, event.kind != .metadataChanged, event.kind != .admitted else { return }
    let time = seconds(now)
    guard event.kind != .reaped else {
      return changes.append((time, .believes(node.index, of: subject.index, .unknown)))
    }
    let packet = lastArrival.flatMap {
      $0.process == node.index && $0.time == now && $0.label.sender >= 0 ? $0.label : nil
    }
    let learning = Learning(time: time, subject: subject.index, status: member.status, packet: packet)
    let isUpdate = news?.matches(member.id, member.incarnation, member.status) ?? false
    lastLearned[Int(node.index)] = learning
    if isUpdate, learned[Int(node.index)] == nil { learned[Int(node.index)] = learning }
    let belief: Belief =
      switch member.status {
      case .alive: isUpdate && news?.topic == .updated ? .updated : .alive
      case .suspect: .suspect
      case .dead: .dead
      case .left: .left
      }
    if event.kind != .updated || belief != .alive {
      changes.append((time, .believes(node.index, of: subject.index, belief)))
    }
    // A process that says goodbye counts as gone, although it answers for another moment.
    if node === subject, belief == .left { ended(node, at: now) }
  }

  // MARK: Packets

  mutating func sent(_ bytes: UInt64, for purpose: PacketPurpose, at now: Instant) {
    traffic.add(bytes, for: purpose, after: now.since(start))
  }

  mutating func sent(datagram bytes: RawSpan, by node: SimulatedNode, to receiver: Int32, at now: Instant) -> Label {
    guard let header = PiggybackedUpdateScanner.header(ofDatagram: bytes) else { return Label() }
    var label = Label(sender: node.index, purpose: PacketPurpose(datagramType: header.type.rawValue))
    guard let news else { return label }
    PiggybackedUpdateScanner.forEachClaim(inDatagram: bytes) { claim, status in
      guard news.matches(claim.id, claim.incarnation, status) else { return }
      addCopy(&label, to: receiver, isRetransmission: header.isRetransmission, at: now)
    }
    return label
  }

  mutating func sent(frame bytes: RawSpan, by node: SimulatedNode, to receiver: Int32, at now: Instant) -> Label {
    var label = Label(sender: node.index)
    // A joiner's request to be admitted holds its record, but is not an update yet.
    guard let news, node.engine.phase != .joining else { return label }
    PiggybackedUpdateScanner.forEachClaim(inFrame: bytes) { claim, status in
      guard news.matches(claim.id, claim.incarnation, status) else { return }
      addCopy(&label, to: receiver, isRetransmission: false, at: now)
    }
    return label
  }

  private mutating func addCopy(_ label: inout Label, to receiver: Int32, isRetransmission: Bool, at now: Instant) {
    guard label.copy < 0, receiver >= 0 else { return }
    label.copy = Int32(copies.count)
    copies.append(
      Copy(
        sender: label.sender, receiver: receiver, purpose: label.purpose, isRetransmission: isRetransmission,
        sent: seconds(now)))
  }

  mutating func arrived(_ label: Label, at node: SimulatedNode, time now: Instant) {
    lastArrival = (node.index, now, label)
    guard label.copy >= 0, copies[Int(label.copy)].receiver == node.index, copies[Int(label.copy)].arrived == nil
    else { return }
    copies[Int(label.copy)].arrived = seconds(now)
  }
}
