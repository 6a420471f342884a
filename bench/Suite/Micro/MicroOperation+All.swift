#if Tools
import EngineWorkload
import ShoalCore
import ShoalSecurity

extension MicroOperation {
  /// For how many other members the steps of a node's protocol engine are measured.
  static let sizes = [100, 1_000, 10_000]

  /// The operations by name. Each is prepared only when it is asked for, because an engine that knows 10,000 members
  /// takes a moment to build.
  package static var all: [(name: String, make: () throws -> MicroOperation)] {
    [
      ("decode_ping", { decode("decode_ping", carrying: 0) }),
      ("decode_news", { decode("decode_news", carrying: 4) }),
      ("encode_ping", { encode("encode_ping", carrying: 0) }),
      ("encode_news", { encode("encode_news", carrying: 4) }),
      ("seal", seal), ("open", { try open("open", isForged: false) }),
      ("reject_forgery", { try open("reject_forgery", isForged: true) }),
      ("pick_100", { pick("pick_100", among: 100) }), ("pick_100000", { pick("pick_100000", among: 100_000) }),
      ("pick_in_churn", { pick("pick_in_churn", among: 100_000, changesEvery: 1_000) }),
    ]
      + sizes.map { size in ("engine_step_\(size)", { try engineStep(among: size) }) }
  }

  private static let crowd = Crowd(count: 64)

  private static func ping(carrying count: Int) -> (header: DatagramHeader, news: [MembershipUpdate]) {
    let header = DatagramHeader(type: .ping, sequence: 1, age: 255, fingerprint: 2, coordinationFingerprint: 3)
    return (header, crowd.members.prefix(count).map { .alive($0) })
  }

  private static func write(_ header: DatagramHeader, _ news: [MembershipUpdate], to bytes: inout [UInt8]) {
    header.write(to: &bytes)
    for update in news { bytes.writeField(FieldTag.update) { update.write(to: &$0) } }
  }

  private static func decode(_ name: String, carrying count: Int) -> MicroOperation {
    let (header, news) = ping(carrying: count)
    var bytes: [UInt8] = []
    write(header, news, to: &bytes)
    var successes = 0
    return MicroOperation(name: name, prepare: { _ in }) { _ in
      var reader = ByteReader(bytes.rawSpan)
      do throws(WireError) {
        guard try DatagramHeader(from: &reader) == header else { return }
        var found = 0
        while let field = try reader.nextField() {
          guard case .alive = try MembershipUpdate(from: field.bytes) else { return }
          found += 1
        }
        if found == count { successes += 1 }
      } catch {}
    } successes: {
      successes
    }
  }

  private static func encode(_ name: String, carrying count: Int) -> MicroOperation {
    let (header, news) = ping(carrying: count)
    var bytes: [UInt8] = []
    bytes.reserveCapacity(PacketStore.longestPlaintext)
    var successes = 0
    return MicroOperation(name: name, prepare: { _ in }) { _ in
      bytes.removeAll(keepingCapacity: true)
      write(header, news, to: &bytes)
      if bytes.count >= DatagramHeader.byteCount { successes += 1 }
    } successes: {
      successes
    }
  }

  private static func seal() throws -> MicroOperation {
    let key = try ClusterKey.generate()
    let sealer = MicroSealer(crowd.seed, key: key)
    let receiver = crowd.newcomer.id
    var bytes: [UInt8] = []
    write(ping(carrying: 0).header, [], to: &bytes)
    var output = [UInt8](repeating: 0, count: bytes.count + SealedDatagram.overhead)
    var successes = 0
    return MicroOperation(name: "seal", prepare: { _ in }) { _ in
      if sealer.seal(bytes.rawSpan, for: receiver, into: &output) == output.count { successes += 1 }
    } successes: {
      successes
    }
  }

  private static func open(_ name: String, isForged: Bool) throws -> MicroOperation {
    let key = try ClusterKey.generate()
    let sender = MicroSealer(crowd.seed, key: key)
    let receiver = MicroSealer(crowd.newcomer, key: key)
    let peer = DatagramSenderInfo(id: crowd.seed.id, salt: crowd.seed.salt, isLiving: true, isNeverForgotten: true)
    var plaintext: [UInt8] = []
    write(ping(carrying: 0).header, [], to: &plaintext)
    var packets = PacketStore()
    var successes = 0
    return MicroOperation(name: name) { steps in
      packets.removeAll()
      for _ in 0..<steps {
        packets.append { sender.seal(plaintext.rawSpan, for: crowd.newcomer.id, into: &$0) }
        if isForged { packets.damageLast() }
      }
    } step: { step in
      let opened = unsafe packets.withPacket(step) { unsafe receiver.open($0, known: { _ in peer }) }
      if (opened == nil) == isForged { successes += 1 }
    } successes: {
      successes
    }
  }

  /// Decrypts a ping, each time from another member, lets the protocol engine answer it, and encrypts the answer.
  private static func engineStep(among size: Int) throws -> MicroOperation {
    let key = try ClusterKey.generate()
    let subject = Subject(crowd: Crowd(count: size), interner: nil)
    subject.join()
    let receiver = MicroSealer(subject.crowd.newcomer, key: key)
    let senders = subject.crowd.members.map { MicroSealer($0, key: key) }
    let bytes = subject.datagram(.ping)
    var packets = PacketStore()
    var output = [UInt8](repeating: 0, count: PacketStore.longestPlaintext + SealedDatagram.overhead)
    var successes = 0
    var next = 0
    func prepare(_ steps: Int) {
      packets.removeAll()
      for _ in 0..<steps {
        // Takes all members in turn, in an order that the processor's cache cannot predict: the number is prime, and
        // divides no size.
        let sender = senders[next &* 7_919 % size]
        next += 1
        packets.append { sender.seal(bytes.rawSpan, for: subject.crowd.newcomer.id, into: &$0) }
      }
    }
    func step(_ place: Int) {
      unsafe packets.withPacket(place) { packet in
        guard let (sender, range) = unsafe receiver.open(packet, known: { subject.engine.peer(handle: $0) }) else {
          return
        }
        let plaintext = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: packet[range]))
        subject.exchange(plaintext, from: sender) { ack, member in
          if receiver.seal(ack, for: member, into: &output) > 0 { successes += 1 }
        }
      }
    }
    // Decrypts a first packet of each sender before the measurement, since that also prepares the protection against
    // replayed packets.
    prepare(size)
    for place in 0..<size { step(place) }
    return MicroOperation(
      name: "engine_step_\(size)", prepare: prepare, step: step, successes: { successes })
  }
}
#endif
