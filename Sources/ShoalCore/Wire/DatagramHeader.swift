/// The kinds of datagram.
///
/// ```
/// prober ── ping ──────────────────────────▶ target        every probe interval
/// prober ◀───────────────────────── ack ──── target        same sequence number
///
/// prober ── pingRequest ─▶ helper ── ping ─▶ target        when no ack came in time
/// prober ◀───────── ack ── helper ◀── ack ── target        or, when the helper hears nothing either:
/// prober ◀──────── nack ── helper
///
/// any    ── gossip ──────▶ any                             while there are fresh updates
///
/// parent ── tree ────────▶ head                            updates, and the stretch of the ring to pass it on to
/// parent ◀───── treeAck ── head                            same sequence number
///
/// one    ── digest ──────▶ other                           our views differ; here are 256 buckets of mine
/// one    ◀───── entries ── other                           what I hold where they differ; and back, what you lack
///
/// named  ── coordinationQuery ───▶ any                     by my view, I am to coordinate: does yours look the same?
/// named  ◀── coordinationAnswer ── any                     what mine looks like; also unasked: your epoch is too old
/// any    ── coordinationElection ▶ named                   an operator wants a new epoch, above this one
///
/// candidate ── leaseRequest ──▶ voter      with a quorum: vote for me under this epoch, or for longer
/// candidate ◀── leaseAnswer ─── voter      same sequence number
/// candidate ── leaseRelease ──▶ voter      I need your vote no longer
///
/// one    ── dialRequest ─▶ other                           I cannot connect to you: connect to me
/// one    ── relayed ─▶ helper ── relayed ─▶ other           a datagram about coordination, around a broken link
/// ```
package enum DatagramType: UInt8, Sendable, BitwiseCopyable, CaseIterable {
  case ping = 1
  case ack = 2
  case pingRequest = 3
  case nack = 4
  case gossip = 5
  case tree = 6
  case treeAck = 7
  case digest = 8
  case entries = 9
  case coordinationQuery = 10
  case coordinationAnswer = 11
  case leaseRequest = 12
  case leaseAnswer = 13
  case leaseRelease = 14
  case coordinationElection = 15
  case dialRequest = 16
  case relayed = 17

  /// Whether the header has only a type and a sequence number.
  var isBare: Bool { isLease || self == .dialRequest || self == .relayed }

  /// Whether the header leaves out the fingerprints (hashes of the sender's view). These datagrams are sent once for
  /// each member and update, so they must be short.
  var isShort: Bool {
    switch self {
    case .tree, .treeAck: true
    case .ping, .ack, .pingRequest, .nack, .gossip, .digest, .entries, .coordinationQuery, .coordinationAnswer,
      .coordinationElection, .leaseRequest, .leaseAnswer, .leaseRelease, .dialRequest, .relayed:
      false
    }
  }

  /// Whether the datagram is only about which member is to be the coordinator.
  var isCoordination: Bool {
    switch self {
    case .coordinationQuery, .coordinationAnswer, .coordinationElection: true
    case .ping, .ack, .pingRequest, .nack, .gossip, .tree, .treeAck, .digest, .entries, .leaseRequest, .leaseAnswer,
      .leaseRelease, .dialRequest, .relayed:
      false
    }
  }

  /// Whether the datagram is only about a coordinator's lease.
  var isLease: Bool {
    switch self {
    case .leaseRequest, .leaseAnswer, .leaseRelease: true
    case .ping, .ack, .pingRequest, .nack, .gossip, .tree, .treeAck, .digest, .entries, .coordinationQuery,
      .coordinationAnswer, .coordinationElection, .dialRequest, .relayed:
      false
    }
  }
}

/// The header of a datagram before encryption. Most types have these 18 bytes:
///
/// | offset | bytes | field |
/// |---|---|---|
/// | 0 | 1 | type |
/// | 1 | 4 | sequence number of the exchange; 0 in gossip |
/// | 5 | 1 | age: tenths of a second since the sender's view last changed, 255 for longer |
/// | 6 | 8 | fingerprint of the sender's living view |
/// | 14 | 4 | low half of the sender's coordination fingerprint, a hash of the members that may coordinate |
///
/// Fields follow until the end of the datagram, each with a tag (1 byte), a length (varint) and its content. Receivers
/// skip fields whose tags they do not know.
///
/// Some types have more between the header and the fields: a `pingRequest` has the target's NodeID (16 bytes), a
/// `digest` has a `CompactDigest` (516), and `entries` has an `AntiEntropyHeader`.
///
/// A `tree` and a `treeAck` have only the first 5 bytes. A `tree` continues with the start (4) and the end (4) of a
/// range of the ring, and the number of members that the sender knows there (varint). Equal ends ask the receiver to
/// send the update to all members in its own name. A position on the ring is the first 4 bytes of a NodeID.
///
/// Datagrams about coordination have the first 5 bytes, the sender's full coordination fingerprint, policy included
/// (8), and an epoch (8). So an answer is as long as its question.
///
/// Datagrams about leases have the first 5 bytes, followed by a `LeaseRequest`, a `LeaseAnswer`, or in a `leaseRelease`
/// the epoch (8). A `dialRequest` has only the first 5 bytes. A `relayed` datagram continues with the NodeIDs of its
/// origin and its target, and then a whole datagram about coordination or a lease.
package struct DatagramHeader: Equatable, Sendable, BitwiseCopyable {
  package static let byteCount = 18

  package var type: DatagramType
  package var sequence: UInt32
  package var age: UInt8
  package var fingerprint: UInt64
  package var coordinationFingerprint: UInt32
  /// The member to ping, in a `pingRequest`; `.unknown` elsewhere.
  package var target: NodeID
  /// The part of the ring of members to which the receiver passes the update on; only in datagrams of type `tree`.
  package var range = RingRange(from: 0, to: 0)
  /// The number of members that the sender knows in `range`; only in datagrams of type `tree`. It is 1 when the update is
  /// for the receiver alone.
  package var members: UInt64 = 0
  /// A coordinator's epoch, in datagrams about coordination only. In these, `fingerprint` is the coordination
  /// fingerprint.
  package var epoch: UInt64 = 0

  /// Whether the datagram is one of a broadcast tree that is sent again, because no acknowledgement came.
  package var isRetransmission: Bool { type == .tree && DatagramAttemptNumbering.attempt(of: sequence) > 0 }

  package init(
    type: DatagramType, sequence: UInt32, age: UInt8, fingerprint: UInt64, coordinationFingerprint: UInt32,
    target: NodeID = .unknown
  ) {
    self.type = type
    self.sequence = sequence
    self.age = age
    self.fingerprint = fingerprint
    self.coordinationFingerprint = coordinationFingerprint
    self.target = target
  }

  /// Creates the header of a `tree`, which carries updates for several members, or of a `treeAck`, its acknowledgement.
  package init(
    tree type: DatagramType, sequence: UInt32, range: RingRange = RingRange(from: 0, to: 0), members: UInt64 = 0
  ) {
    self.init(bare: type, sequence: sequence)
    self.range = range
    self.members = members
  }

  /// Creates a header with only a type and a sequence number.
  package init(bare type: DatagramType, sequence: UInt32) {
    self.init(type: type, sequence: sequence, age: 0, fingerprint: 0, coordinationFingerprint: 0)
  }

  /// Creates the header of a question or an answer about coordination, or of a request to choose the coordinator anew.
  package init(coordination type: DatagramType, sequence: UInt32, fingerprint: UInt64, epoch: UInt64) {
    self.init(type: type, sequence: sequence, age: 0, fingerprint: fingerprint, coordinationFingerprint: 0)
    self.epoch = epoch
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    guard let type = DatagramType(rawValue: try reader.readUInt8()) else { throw .unknownType }
    let sequence = try reader.readUInt32()
    if type.isBare {
      self.init(bare: type, sequence: sequence)
      return
    }
    if type.isShort {
      self.init(tree: type, sequence: sequence)
      guard type == .tree else { return }
      range = RingRange(from: try reader.readUInt32(), to: try reader.readUInt32())
      members = try reader.readVarint()
      return
    }
    if type.isCoordination {
      let fingerprint = try reader.readUInt64()
      self.init(
        coordination: type, sequence: sequence, fingerprint: fingerprint, epoch: try reader.readUInt64())
      return
    }
    let age = try reader.readUInt8()
    let fingerprint = try reader.readUInt64()
    self.init(
      type: type, sequence: sequence, age: age, fingerprint: fingerprint,
      coordinationFingerprint: try reader.readUInt32(),
      target: type == .pingRequest ? try reader.readNodeID() : .unknown)
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(type.rawValue)
    bytes.write(sequence)
    if type == .tree {
      bytes.write(range.from)
      bytes.write(range.to)
      bytes.writeVarint(members)
    }
    if type.isShort || type.isBare { return }
    if type.isCoordination {
      bytes.write(fingerprint)
      bytes.write(epoch)
      return
    }
    bytes.write(age)
    bytes.write(fingerprint)
    bytes.write(coordinationFingerprint)
    if type == .pingRequest { bytes.write(target) }
  }
}
