/// A process that asks this member for admission, and how far its request has come.
struct JoinCandidate {
  enum Step {
    /// The candidate waits until its address is checked.
    case queued
    /// This member checks that the candidate can be reached at its address.
    case checking(AddressCheck)
    /// The candidate waits for the next cohort.
    case checked
    /// Another member has the candidate's name, and is being pinged.
    case contested(holder: NodeID)
  }

  let stream: StreamID
  /// The candidate's member record. Its seniority is set at admission.
  let record: MemberRecord
  /// The address that the candidate believes to have. `record` may have the address that this member sees instead.
  let ownEndpoint: Endpoint
  /// The protocol version that the candidate and this member use.
  let version: UInt8
  /// Whether the candidate leaves the founding of a cluster to others.
  let joinsOnly: Bool
  var step: Step
  /// The members that had the candidate's address when the candidate answered there. Two processes cannot share a port,
  /// so they are gone. A member that has joined there since may be the candidate's successor instead.
  var predecessors: [NodeID] = []
}

/// The progress of the check that a candidate can be reached at its address.
struct AddressCheck {
  /// The sequence number of the first ping. Further pings use the next numbers.
  let exchange: UInt32
  let startedAt: Instant
  /// How often the check's timer has fired.
  var attempts: UInt32 = 0
  /// When a ping is overdue for its answer; nil until the candidate's first datagram has shown the round trip.
  var repeatsAt: Instant?
  /// Whether the candidate's port accepts connections, and no other process has answered there.
  var isPortOpen = false

  static let firstWait = Nanoseconds.milliseconds(20)
  /// How many times the wait doubles from attempt to attempt. In all, a candidate has two and a half seconds to answer.
  private static let doublings: UInt32 = 5
  /// The number of attempts after which this member also tries a TCP connection to the candidate, 320 ms after the start.
  static let attemptsBeforeDial: UInt32 = 4

  /// How long to wait until the next attempt.
  var wait: Nanoseconds { Self.firstWait << UInt64(min(attempts, Self.doublings)) }
}

extension JoinCandidate {
  /// Reads a request for admission. Refuses an invalid request, and returns nil.
  static func read(
    on id: StreamID, peer: NodeID, versions: WireVersionRange, reader: inout ByteReader,
    in context: inout EngineContext
  ) throws(WireError) -> JoinCandidate? {
    guard let version = versions.common(with: context.members.me.versions) else {
      context.refuse(id, .noCommonVersion)
      return nil
    }
    guard case .alive(let wanted)? = try reader.nextUpdate(), wanted.id == peer,
      context.proofs?.accepts(wanted) != false,
      IncarnationJumpLimit.isAcceptable(
        from: context.members.find(peer).map { context.members.incarnation($0) } ?? 0, to: wanted.incarnation)
    else {
      context.refuse(id, .invalidRecord)
      return nil
    }
    guard !wanted.isTooOld else {
      context.outbox.warnings.append(.joinerTooOld(name: wanted.name, release: wanted.release))
      context.refuse(id, .noCommonVersion)
      return nil
    }
    guard !context.refuseIfForeign(wanted.cluster, at: wanted.endpoint, on: id) else { return nil }
    guard context.checkElection(with: wanted) else {
      // Earlier releases know this reason, and skip the field.
      context.refuse(id, .invalidRecord) { [name = context.settings.election ?? ""] bytes in
        bytes.writeField(FieldTag.election) { $0.writeString(name) }
      }
      return nil
    }
    let fields = try JoinRequestOptions(from: &reader)
    let seen = fields.isAddressSeen ? seenEndpoint(of: wanted, dialling: fields.dialled, on: id, in: context) : nil
    return JoinCandidate(
      stream: id, record: seen.map { wanted.with(endpoint: $0) } ?? wanted, ownEndpoint: wanted.endpoint,
      version: version, joinsOnly: fields.joinsOnly,
      step: .queued)
  }

  /// The address of a candidate that does not know its own: the one from which it has connected.
  ///
  /// A candidate that connects over loopback runs on this machine, so it gets this member's address.
  ///
  /// - Returns: nil when the connection comes from a proxy: from the load balancer that the candidate has dialled, or
  ///   from a sidecar on this machine. The candidate's own guess is better then.
  private static func seenEndpoint(
    of candidate: MemberRecord, dialling dialled: Endpoint?, on id: StreamID,
    in context: borrowing EngineContext
  ) -> Endpoint? {
    guard let path = context.streams.path(of: id) else { return nil }
    let host =
      path.remote.isLoopback && !context.members.me.endpoint.isLoopback ? context.members.me.endpoint : path.remote
    let seen = host.with(port: candidate.endpoint.port)
    return seen.canBeMembers && seen != dialled && seen != context.members.me.endpoint ? seen : nil
  }
}

/// Options in a request for admission, besides the candidate's record.
private struct JoinRequestOptions {
  var isAddressSeen = false
  /// The address at which the candidate has dialled this member.
  var dialled: Endpoint?
  var joinsOnly = false

  init(from reader: inout ByteReader) throws(WireError) {
    while let field = try reader.nextField() {
      if field.tag == FieldTag.seenAddress {
        var content = ByteReader(field.bytes)
        (isAddressSeen, dialled) = (true, try? Endpoint(from: &content))
      }
      if field.tag == FieldTag.joinsOnly { joinsOnly = true }
    }
  }
}
