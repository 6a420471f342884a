import ShoalCore

/// Checks that no update waits for anti-entropy while no packet is lost: each join, change, suspicion, refutation, death
/// and goodbye reaches every member within a short time.
struct UpdateDeliveryChecker {
  /// A version of a member that some node has published for the first time.
  struct Update {
    let subject: Int32
    let status: MemberStatus
    let incarnation: UInt64
    /// Whether a successor has taken the member's name. Members that hold it dead need not learn that.
    let isSuperseded: Bool
    let bornAt: Instant

    var precedence: UpdatePrecedence { UpdatePrecedence(status: status, incarnation: incarnation) }
  }

  /// The highest version of each process that any node has published, by the process's index.
  private var latest: [UpdatePrecedence?] = []
  private var pending: [Update] = []
  private var mishaps = 0
  /// Whether all members had the same view after the latest mishap. Otherwise an update may build on a lost one.
  private var isArmed = false

  mutating func note(_ update: Update) {
    let place = Int(update.subject)
    while latest.count <= place { latest.append(nil) }
    guard latest[place].map({ $0 < update.precedence }) ?? true else { return }
    latest[place] = update.precedence
    if isArmed { pending.append(update) }
  }

  /// Stops checking until all members have the same view again.
  mutating func disarm() {
    isArmed = false
    pending.removeAll(keepingCapacity: true)
  }

  /// - Parameter count: how many packets were lost or delayed, and processes have crashed, since the world began.
  mutating func follow(mishaps count: Int, areViewsEqual: Bool) {
    if count != mishaps { disarm() }
    mishaps = count
    if areViewsEqual { isArmed = true }
  }

  var oldest: Update? { pending.first }

  mutating func removeOldest() { pending.removeFirst() }
}

extension World {
  /// How long an update may take without loss: two waits for a batch, detours around silent members, and the hops.
  private var updateDeadline: Nanoseconds {
    let hop =
      Nanoseconds(conditions.latency + conditions.jitter) + (conditions.topology == nil ? 0 : .milliseconds(150))
    return .milliseconds(750) + 20 * hop
  }

  func noteUpdate(_ event: EngineEvent, about subject: SimulatedNode, member: Member) {
    switch event {
    case .admitted(_, let founded):
      subject.listedAt = clock
      if founded { deliveries.disarm() }
    case .joined, .updated, .recovered, .suspected, .died, .left:
      deliveries.note(
        .init(
          subject: subject.index, status: member.status, incarnation: member.incarnation,
          isSuperseded: member.leaveReason == .superseded, bornAt: clock))
    default: break
    }
  }

  /// Reports the members that lack an update whose time is up. O(1), and O(nodes) for each update.
  func checkUpdateDeliveries() {
    let damaged = faults.packetsCorrupted + faults.packetsTruncated + faults.packetsTooLong
    let lost = faults.packetsLost + faults.packetsOverflowed + faults.packetsCut + faults.packetsLate + damaged
    deliveries.follow(
      mishaps: lost + faults.crashes + faults.powerCuts, areViewsEqual: tally.joining == 0 && tally.distinct <= 1)
    while let update = deliveries.oldest, clock.since(update.bornAt) > updateDeadline {
      guard expectsTreeDelivery else { return deliveries.disarm() }
      deliveries.removeOldest()
      for node in nodes where lacks(update, node) {
        let sentence =
          "without packet loss, it has not learned within \(SimulationClock.text(.nanoseconds(updateDeadline))) "
          + "that the member is \(update.status) at incarnation \(update.incarnation)"
        safety.report(
          InvariantViolation(invariant: .convergence, sentence: sentence), at: node,
          about: nodes[Int(update.subject)].name, now: clock)
      }
    }
  }

  /// Whether all nodes use broadcast trees, and none was paused or cut off lately.
  private var expectsTreeDelivery: Bool {
    expectations?.isLossless == true && configuration.features == .all
      && !nodes.contains { $0.build == .plain && $0.state == .running }
  }

  private func lacks(_ update: UpdateDeliveryChecker.Update, _ node: SimulatedNode) -> Bool {
    let subject = nodes[Int(update.subject)]
    // A joiner has half of the time, since it gets the updates of its first moments together.
    guard node.isAdmitted, node !== subject, departureOf[node.index] == nil,
      let listedAt = node.listedAt, clock.since(listedAt) > updateDeadline / 2
    else { return false }
    guard let known = node.engine.member(subject.id) else {
      return subject.isAdmitted && departureOf[subject.index] == nil
    }
    guard !update.isSuperseded else { return known.status.isLiving }
    return UpdatePrecedence(status: known.status, incarnation: known.incarnation) < update.precedence
  }
}
