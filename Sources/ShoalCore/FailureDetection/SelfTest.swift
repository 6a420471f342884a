/// One test of this member's own network against a few peers, by pings or by connections. A fault that shows with
/// several peers at once is this member's own.
///
/// | question | probes | judge |
/// |---|---|---|
/// | Does the network work right now? | one burst of pings | `NetworkProof` |
/// | Are most packets lost? | pings over several periods | `PacketLossDetector` |
/// | Is TCP blocked? | one connection to each peer | `TCPOutageDetector` |
struct SelfTest {
  /// Most peers of one test. Further ones are left out.
  static let peerLimit = 3

  /// The tested peers, and how many pings each has answered. Empty while no test runs.
  private(set) var peers: [(id: NodeID, answers: Int)] = []
  /// How many pings each peer was sent.
  private(set) var pingCount = 0
  private var sequence: UInt32?

  mutating func begin(with ids: [NodeID]) {
    end()
    for id in ids.prefix(Self.peerLimit) { peers.append((id, 0)) }
  }

  mutating func end() {
    peers.removeAll(keepingCapacity: true)
    (pingCount, sequence) = (0, nil)
  }

  /// Sends equal pings to each living peer, as plain datagrams and without retries.
  mutating func ping(times count: Int, in context: inout EngineContext) {
    let sequence = self.sequence ?? context.drawSequence()
    (self.sequence, pingCount) = (sequence, pingCount + count)
    for (id, _) in peers {
      guard let index = context.members.find(id), context.members.status(index).isLiving,
        let endpoint = context.members.endpoint(index)
      else { continue }
      for _ in 0..<count {
        let start = context.beginDatagram(.ping, sequence: sequence)
        context.endDatagram(from: start, receiver: id, endpoint: endpoint, by: .datagram)
      }
    }
  }

  /// Counts an ack, and returns the number of its sender's answers so far. Nil if it answers no ping of this test.
  mutating func takeAck(_ sequence: UInt32, from sender: NodeID) -> Int? {
    guard sequence == self.sequence, let place = peers.firstIndex(where: { $0.id == sender }) else { return nil }
    peers[place].answers += 1
    return peers[place].answers
  }
}
