/// A ping that waits for its ack, with its purpose. Probes of the failure detector are kept elsewhere.
struct PendingPing {
  enum Purpose {
    /// Pings a target because another member has asked for it. The result goes to that member, under the sequence
    /// number of its request.
    case relay(requester: NodeID, sequence: UInt32)
    /// Checks whether the member whose name a newcomer wants is still alive.
    case nameHolder(StreamID)
    /// Checks whether an unknown process that other members report is alive.
    case hearsay(MemberRecord)
    /// Checks whether a member that another member reports as dead is alive.
    case accused(MembershipUpdate.Claim, Evidence)
    /// Checks whether an older member with this member's name is alive. If so, this member leaves.
    case rival
    /// Asks a member of another region to ping a suspect of this region. An ack shows that the suspect is alive.
    case vouch(suspect: NodeID)
    /// Checks whether a dead member has come back.
    case heal
    /// Measures the round trip time to a member. The caller gets the result with the token that it has passed.
    case measurement(token: UInt64, sentAt: Instant)
  }

  /// The sequence number of the first ping. Each repeat uses the next number.
  let sequence: UInt32
  let target: NodeID
  let purpose: Purpose
  /// How long each ping waits for an answer.
  let timeout: Nanoseconds
  /// How many more times the ping is repeated if no ack arrives.
  var retries: Int
  var attempt: UInt32 = 0
}

/// Pings that wait for acks, apart from the failure detector's probes. Over the limit, new pings are not sent.
struct PendingPings {
  static let limit = 256
  /// The most round trip measurements that may wait at once. The remaining places are left for the protocol's own
  /// pings.
  static let measurementLimit = 64
  private(set) var entries: [PendingPing] = []

  var isFull: Bool { entries.count >= Self.limit }

  var measurementCount: Int { entries.count { if case .measurement = $0.purpose { true } else { false } } }

  func contains(sequence: UInt32) -> Bool { entries.contains { $0.sequence == sequence } }

  mutating func add(_ ping: PendingPing) { entries.append(ping) }

  /// Removes and returns the ping that an ack answers. Nil when no ping to the ack's sender waits under this number.
  mutating func take(sequence: UInt32, from sender: NodeID) -> PendingPing? {
    let base = DatagramAttemptNumbering.number(of: sequence)
    guard let position = entries.firstIndex(where: { $0.sequence == base && $0.target == sender }) else { return nil }
    return entries.remove(at: position)
  }

  /// Removes and returns an unanswered ping after its last repeat. Nil when it may still be repeated.
  mutating func takeExhausted(sequence: UInt32) -> PendingPing? {
    guard let position = entries.firstIndex(where: { $0.sequence == sequence && $0.retries == 0 }) else { return nil }
    return entries.remove(at: position)
  }

  /// Counts one more send of an unanswered ping. Nil when the ping has no repeats left.
  mutating func retry(sequence: UInt32) -> PendingPing? {
    guard let position = entries.firstIndex(where: { $0.sequence == sequence && $0.retries > 0 }) else { return nil }
    entries[position].retries -= 1
    entries[position].attempt += 1
    return entries[position]
  }

  mutating func removeAll() { entries.removeAll(keepingCapacity: true) }

  /// Returns the record of an unknown process that was pinged, which is needed to decrypt its answer.
  func hearsayRecord(handle: UInt64) -> MemberRecord? {
    for entry in entries where entry.target.handle == handle {
      if case .hearsay(let record) = entry.purpose { return record }
    }
    return nil
  }

  /// Whether this member is already pinging `target` because `asker` has requested it. A repeated request must not
  /// start a second ping.
  func isRelaying(_ target: NodeID, for asker: NodeID, sequence theirs: UInt32) -> Bool {
    entries.contains { entry in
      if case .relay(asker, theirs) = entry.purpose { entry.target == target } else { false }
    }
  }

  func isAsking(_ id: NodeID) -> Bool {
    entries.contains { entry in
      if case .accused = entry.purpose { entry.target == id } else { false }
    }
  }

  func isVerifying(_ id: NodeID) -> Bool {
    entries.contains { entry in
      if case .hearsay = entry.purpose { entry.target == id } else { false }
    }
  }
}
