#if Tools
import ShoalCore

/// A cluster of any size in virtual time, with two real members. All others are stand-ins.
///
/// ```
/// stand-ins ── probes, updates ─▶ subject ◀── join, anti-entropy ──▶ seed ◀─ every update ── stand-ins
///           ◀─ pings, updates ───         (acknowledged at once)
/// ```
/// The subject is the member that is measured. The seed knows the true member list. It admits the subject, and answers
/// anti-entropy in the name of any stand-in. The clock also advances by the CPU time of each step.
final class StandInCluster {
  let seed: TimedNode
  /// Nil until `join()`, and after `removeSubject()`.
  private(set) var subject: TimedNode?
  private(set) var standIns: StandIns
  private(set) var clock = Instant(nanoseconds: .seconds(1))
  /// Datagrams that the subject has sent.
  private(set) var datagramsSent = 0
  /// Bytes of the frames between the subject and the seed, in both directions.
  private(set) var streamBytes = 0

  /// What is on its way, the earliest first.
  private var pending: [(due: Instant, arrive: () -> Void)] = []
  private var nextProbe = Instant.zero
  private var lastUpdate = Instant.zero
  private var sequence: UInt32 = 0

  /// One way, as in a data centre.
  private static let latency = Nanoseconds.milliseconds(1) / 4
  /// The time for one byte at 1 Gbit/s.
  private static let byteTime: Nanoseconds = 8

  init(members: Int, randomSeed: UInt64) {
    standIns = StandIns(count: members - 2, randomSeed: randomSeed)
    let identity = standIns.identity("seed", number: 1)
    let start = Self.now(at: clock)
    seed = TimedNode(identity, members: members, randomSeed: randomSeed, now: start)
    let view = PrebuiltMemberList([seed.node.engine.myself.record.with(seniority: 1)] + standIns.records, now: start)
    step(seed) { node, now, outbox in node.engine.adopt(view, seeds: [], now: now, into: &outbox) }
    // The seed becomes the coordinator meanwhile.
    run(for: .seconds(5))
  }

  var isConverged: Bool { subject?.node.engine.fingerprint == seed.node.engine.fingerprint }

  /// Starts the subject, which asks the seed for admission.
  func join() {
    let subject = TimedNode(
      standIns.identity("subject", number: 2), members: standIns.records.count + 2, randomSeed: standIns.random.next(),
      now: Self.now(at: clock))
    self.subject = subject
    standIns.noteJoin()
    nextProbe = clock + .seconds(1)
    let command = NodeCommand.join(seeds: [.endpoint(seed.identity.endpoint)], formerPeers: [])
    step(subject) { node, now, outbox in node.engine.perform(command, now: now, into: &outbox) }
  }

  /// Releases the subject's memory.
  func removeSubject() { (subject, pending) = (nil, []) }

  // MARK: Time

  /// Lets time pass, at most until a condition holds. Returns whether it holds.
  @discardableResult
  func run(for span: Nanoseconds, until isDone: () -> Bool = { false }) -> Bool {
    let end = clock + span
    while !isDone() {
      let timers = Instant.earlier(seed.node.nextDeadline, subject?.node.nextDeadline)
      guard let due = Instant.earlier(.earlier(timers, pending.first?.due), subject.map { _ in nextProbe }), due <= end
      else {
        clock = max(clock, end)
        return false
      }
      clock = max(clock, due)
      if pending.first?.due == due {
        pending.removeFirst().arrive()
      } else if let subject, nextProbe == due {
        nextProbe = due + .seconds(1)
        deliver(datagram(.ping, sequence: drawSequence()), from: standIns.drawSender(), to: subject)
      } else if let host = seed.node.nextDeadline == due ? seed : subject {
        step(host) { node, now, outbox in node.advance(to: now, into: &outbox) }
      }
    }
    return true
  }

  private static func now(at clock: Instant) -> Now {
    Now(
      monotonic: clock, wallMilliseconds: 1_800_000_000_000 + clock.nanoseconds / 1_000_000,
      wallFraction: clock.nanoseconds % 1_000_000)
  }

  private func send(bytes: Int, _ arrive: @escaping () -> Void) {
    // Nothing overtakes, as on one link.
    let due = max(pending.last?.due ?? clock, clock + Self.latency) + UInt64(bytes) * Self.byteTime
    pending.append((due, arrive))
  }

  // MARK: What stand-ins do

  /// Lets a stand-in change a tag.
  ///
  /// - Parameter isMissed: whether the update fails to reach the subject.
  func changeTag(isMissed: Bool = false) { spread(standIns.changeTag(), isMissed: isMissed) }

  func restartStandIn() { for update in standIns.restart() { spread(update, isMissed: false) } }

  private func spread(_ update: [UInt8], isMissed: Bool) {
    lastUpdate = clock
    deliver(tree(update, for: seed, members: 1), from: standIns.drawSender(), to: seed)
    guard let subject, !isMissed else { return }
    deliver(tree(update, for: subject, members: drawBranch()), from: standIns.drawSender(), to: subject)
  }

  /// Draws the size of the branch that the subject heads in a broadcast tree. One member of each branch is its head.
  private func drawBranch() -> Int {
    var size = seed.node.engine.livingCount
    repeat {
      size = max(1, (size - 1 + standIns.random.below(RingBroadcastTree.fanOut)) / RingBroadcastTree.fanOut)
    } while standIns.random.below(size) > 0
    return size
  }

  private func tree(_ update: [UInt8], for host: TimedNode, members: Int) -> [UInt8] {
    let own = RingRange.position(of: host.identity.id)
    let half = UInt32(Int(UInt32.max) / seed.node.engine.livingCount * (members - 1) / 2)
    var bytes: [UInt8] = []
    let range = RingRange(from: own &- half, to: own &+ half &+ 1)
    DatagramHeader(tree: .tree, sequence: drawSequence(), range: range, members: UInt64(members)).write(to: &bytes)
    return bytes + update
  }

  private func datagram(_ type: DatagramType, sequence: UInt32) -> [UInt8] {
    var bytes: [UInt8] = []
    DatagramHeader(
      type: type, sequence: sequence, age: UInt8(clamping: clock.since(lastUpdate) / .milliseconds(100)),
      fingerprint: seed.node.engine.fingerprint,
      coordinationFingerprint: UInt32(truncatingIfNeeded: seed.node.engine.coordinationFingerprint)
    ).write(to: &bytes)
    return bytes
  }

  /// Leaves room for the numbers of repeats.
  private func drawSequence() -> UInt32 {
    sequence &+= 256
    return sequence
  }

  /// Returns a stand-in's answer to a datagram; nil when none is due.
  private func answer(_ header: DatagramHeader) -> [UInt8]? {
    var bytes: [UInt8] = []
    switch header.type {
    case .ping: return datagram(.ack, sequence: header.sequence)
    case .tree: DatagramHeader(tree: .treeAck, sequence: header.sequence).write(to: &bytes)
    case .coordinationQuery:
      DatagramHeader(
        coordination: .coordinationAnswer, sequence: header.sequence, fingerprint: header.fingerprint, epoch: 0
      ).write(to: &bytes)
    default: return nil
    }
    return bytes
  }

  // MARK: The network

  /// - Parameter speaker: the stand-in in whose name the seed answers the subject.
  private func step(
    _ host: TimedNode, as speaker: NodeID? = nil,
    _ body: (inout Node<Engine>, Now, inout Outbox) -> Void
  ) {
    let now = Self.now(at: clock)
    let (output, time) = host.step(at: now) { body(&$0, now, &$1) }
    clock = clock + time
    for transmit in output.transmits {
      route(Array(output.bytes[transmit.range]), from: host, as: speaker, to: transmit.receiver)
    }
    for action in output.streamActions { perform(action, of: host, bytes: output.bytes) }
  }

  private func route(_ bytes: [UInt8], from host: TimedNode, as speaker: NodeID?, to receiver: NodeID) {
    if host === subject { datagramsSent += 1 }
    var reader = ByteReader(bytes.rawSpan)
    guard let header = try? DatagramHeader(from: &reader) else { return }
    let sender = host.identity.id
    if let subject, receiver == subject.identity.id {
      deliver(bytes, from: speaker ?? sender, to: subject)
    } else if host === subject,
      header.type == .digest || header.type == .entries || receiver == seed.identity.id && header.type != .tree
    {
      deliver(bytes, from: sender, to: seed, as: receiver)
    } else if let answer = answer(header) {
      deliver(answer, from: receiver, to: host)
    }
  }

  private func deliver(_ bytes: [UInt8], from sender: NodeID, to host: TimedNode, as speaker: NodeID? = nil) {
    send(bytes: bytes.count) { [unowned self] in
      step(host, as: speaker) { node, now, outbox in
        node.engine.receive(bytes.rawSpan, from: sender, now: now, into: &outbox)
      }
    }
  }

  /// Every stream of the subject leads to the seed. There it has the next number, because inbound streams are even.
  private func perform(_ action: Outbox.StreamAction, of host: TimedNode, bytes: [UInt8]) {
    guard let subject else { return }
    let other = host === seed ? subject : seed
    func far(_ id: StreamID) -> StreamID { StreamID(host === seed ? id.raw &- 1 : id.raw &+ 1) }
    func arrive(
      at end: TimedNode, bytes: Int = 0,
      _ body: @escaping (inout Node<Engine>, Now, inout Outbox) -> Void
    ) {
      send(bytes: bytes) { [unowned self] in step(end, body) }
    }
    switch action {
    case .dial(let id, _, _) where host === seed:
      arrive(at: seed) { $0.streamClosed(id, failure: .unreachable, now: $1, into: &$2) }
    case .dial(let id, _, let expected):
      let (inbound, dialler, peer) = (far(id), subject.identity.id, expected == .unknown ? seed.identity.id : expected)
      arrive(at: seed) { $0.engine.streamOpened(inbound, peer: dialler, inbound: true, now: $1, into: &$2) }
      arrive(at: subject) { $0.engine.streamOpened(id, peer: peer, inbound: false, now: $1, into: &$2) }
    case .write(let id, let range):
      let (frame, stream) = (Array(bytes[range]), far(id))
      streamBytes += frame.count
      arrive(at: other, bytes: frame.count) { $0.streamReceived(stream, frame: frame.rawSpan, now: $1, into: &$2) }
    case .close(let id):
      let stream = far(id)
      arrive(at: other) { $0.streamClosed(stream, failure: .closedByPeer, now: $1, into: &$2) }
    case .resolve: break
    }
  }
}
#endif
