/// Shows within one round trip that this member's own network works, before it acts on another member's silence.
///
/// The member sends a burst of pings to a few witnesses, and one of them must answer nearly all. `PacketLossDetector`
/// needs ten seconds to show the opposite.
struct NetworkProof {
  /// Most witnesses of one burst. Further ones are not pinged.
  private static let witnessLimit = 3
  /// Number of pings that each witness gets in one burst.
  private static let pingCount = 12
  /// Answers from one witness that prove the network. With 10 % of the round trips lost, nine bursts of ten reach this
  /// number. With 80 %, about five of a million do.
  private static let answersNeeded = 10
  /// How long a burst may take. No other one begins meanwhile.
  private static let burstTime = Nanoseconds.seconds(1)
  /// How long a proof holds. Afterwards another burst must pass.
  private static let validity = Nanoseconds.milliseconds(1_500)

  private var witnesses: [(id: NodeID, answers: Int)] = []
  private var sequence: UInt32 = 0
  private var burstEnd = Instant.zero
  /// Until when the network counts as working.
  private(set) var validUntil = Instant.zero

  mutating func begin(with ids: [NodeID], in context: inout EngineContext) {
    guard context.now >= burstEnd, !ids.isEmpty else { return }
    witnesses = ids.prefix(Self.witnessLimit).map { ($0, 0) }
    (sequence, burstEnd) = (context.drawSequence(), context.now + Self.burstTime)
    for (id, _) in witnesses { context.sendPings(Self.pingCount, sequence: sequence, to: id) }
  }

  /// Counts an ack if it answers a ping of the latest burst, and returns whether it does.
  mutating func takeAck(_ sequence: UInt32, from sender: NodeID, at now: Instant) -> Bool {
    guard sequence == self.sequence, let place = witnesses.firstIndex(where: { $0.id == sender }) else { return false }
    witnesses[place].answers += 1
    if witnesses[place].answers == Self.answersNeeded, now < burstEnd { validUntil = now + Self.validity }
    return true
  }
}

extension EngineContext {
  /// Sends equal pings to a living member, as plain datagrams and without retries, to count its answers.
  mutating func sendPings(_ count: Int, sequence: UInt32, to id: NodeID) {
    guard let index = members.find(id), members.status(index).isLiving, let endpoint = members.endpoint(index) else {
      return
    }
    for _ in 0..<count {
      let start = beginDatagram(.ping, sequence: sequence)
      endDatagram(from: start, receiver: id, endpoint: endpoint, by: .datagram)
    }
  }
}
