/// Eviction: an operator removes a member from the cluster. All members record it as left for the reason `evicted`. The
/// evicted member is told, and stops.
///
/// An evicted member that cannot be reached learns of its eviction from the next member that it contacts. Its NodeID is
/// remembered for longer than its tombstone, so that it cannot return as an unknown process after a long split.
extension Engine {
  mutating func evict(_ id: NodeID) throws(OperationRefusal) {
    guard id != context.members.me.id else { throw .oneself }
    guard let index = context.members.find(id) else { throw .unknownMember }
    guard context.members.status(index) != .left else { throw .departed }
    context.counters.evictions += 1
    detector.endProbes(of: id, in: &context)
    context.leave(index, for: .evicted, from: .here)
    followChanges()
    // The ping tells its receiver that it was evicted. The receiver then stops and never answers, so all repeats are
    // sent.
    context.ping(index, for: .heal, timeout: context.settings.probeTimeout, retries: Self.evictionRetries)
  }

  /// How many times a member that evicts another one repeats the ping that tells the evicted member.
  private static var evictionRetries: Int { 4 }

  /// Tells `teller` that a member was evicted, because `teller` has reported that member as living. This member
  /// remembers evicted members for longer than their tombstones.
  mutating func answerEvicted(_ offered: MemberRecord, told teller: NodeID) {
    let endpoint =
      teller == offered.id ? offered.endpoint : context.members.find(teller).flatMap { context.members.endpoint($0) }
    guard teller != .unknown, let endpoint, evictionAnswerLimit.take(at: context.now) else { return }
    let start = context.beginDatagram(.gossip, sequence: 0)
    context.outbox.bytes.writeField(FieldTag.update) {
      Self.writeEviction(of: offered.id, offered.incarnation, to: &$0)
    }
    context.endDatagram(from: start, receiver: teller, endpoint: endpoint)
  }

  static func writeEviction(of id: NodeID, _ incarnation: UInt64, to bytes: inout [UInt8]) {
    MembershipUpdate.left(MembershipUpdate.Claim(id: id, incarnation: incarnation), .evicted).write(to: &bytes)
  }

  /// How many times per second this member corrects others that report an evicted member as living. Further reports get
  /// no answer. Up to `evictionAnswerBurst` answers may be sent at once.
  static var evictionAnswersPerSecond: UInt64 { 10 }
  static var evictionAnswerBurst: UInt64 { 20 }
}
