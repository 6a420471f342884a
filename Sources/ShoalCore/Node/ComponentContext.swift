/// What a component knows and can do during a call.
public struct ComponentContext: RandomNumberGenerator, Sendable {
  /// NodeID of this member.
  public let nodeID: NodeID
  /// All other living members as this member sees them, sorted by NodeID.
  public package(set) var peers: [NodeID] = []
  /// The current term (its coordinator and epoch), as far as this member knows; nil while there is none.
  public package(set) var coordinator: Reign?
  /// The living voters, and how many votes a coordinator needs; nil without a quorum.
  public package(set) var seats: SeatHolders?
  /// The longest message that can be sent, in bytes: `MessagingConfiguration.messageLimit`.
  public internal(set) var messageLimit = 0

  /// Whether this member is the coordinator at this very moment. With a quorum, its lease must still last.
  package internal(set) var isCoordinating = false
  /// Whether this member has a vote that its former process may still use, behind a network partition.
  package internal(set) var hasBlankVote = false
  /// Whether a majority of the voters had lost their state files when they elected this member. Their other files may
  /// have been the only trace of what the cluster has stored.
  package internal(set) var isElectedByBlankMajority = false

  /// This machine's clock, in milliseconds since 1970. It may jump, and differs from other machines' clocks.
  package var wallMilliseconds: UInt64 = 0

  package var time = Instant.zero
  var networkProvenUntil = Instant.zero
  /// When the component is to be woken; nil for never.
  var wakeTime: Instant?
  /// Messages to send, each with the version of the state that must be on disk before.
  package var messages: [(number: UInt64, payload: [UInt8], receiver: NodeID, after: UInt64)] = []
  /// The component's state, if it has yet to be written to disk.
  var unwritten: [UInt8]?
  package var unwrittenRecords: [PersistedComponentRecord] = []
  var unwrittenLog: ComponentLogAppend?
  /// Counts what this process has saved: one higher after each call of `keep`, `append` or `replaceLog`.
  public private(set) var stateVersion: UInt64 = 0
  /// The highest `stateVersion` that is safe from a crash.
  public package(set) var writtenVersion: UInt64 = 0
  var directory = MemberDirectory()
  var requests: [ComponentRequest] = []
  var results: [any Sendable] = []
  var warnings: [String] = []
  private var nextNumber: UInt64
  /// Number of the first message that a later one may replace.
  private var firstReplaceable: UInt64 = 0
  /// The memory of sent messages, for `takeBuffer`.
  private var buffers: [[UInt8]] = []
  private let stride: UInt64
  private var random: PRNG

  package init(nodeID: NodeID, randomSeed: UInt64, firstNumber: UInt64, stride: UInt64) {
    self.nodeID = nodeID
    random = PRNG(seed: randomSeed)
    nextNumber = firstNumber
    self.stride = stride
  }

  /// Time since an origin that stays the same while this member runs. It never goes back, and goes on while the machine
  /// sleeps.
  public var now: Duration { .nanoseconds(Int64(clamping: time.nanoseconds)) }

  /// This machine's wall clock. It may jump, and differs from the clocks of other machines.
  public var timeSince1970: Duration { .milliseconds(wallMilliseconds) }

  /// Returns a living member, which may be this one. Unlike its NodeID, its `name` lasts over restarts.
  public func member(_ id: NodeID) -> Member? { directory[id] }

  /// Returns the living member that has this name at present.
  public func member(named name: String) -> Member? { directory[name] }

  /// Returns whether this member has just shown that its own network works, and tests that again.
  ///
  /// - Parameter witnesses: members that are known to work.
  package mutating func proveNetwork(with witnesses: [NodeID]) -> Bool {
    requests.append(.proveNetwork(witnesses))
    return time < networkProvenUntil
  }

  /// Whether an epoch (number of a coordinator's term) is plausible. An epoch far above the known one must be a
  /// mistake.
  package func accepts(epoch: UInt64) -> Bool {
    IncarnationJumpLimit.isAcceptable(
      from: max(coordinator?.epoch ?? 0, CoordinatorCandidateIndex.clockLimit), to: epoch)
  }

  /// Whether a process is this member, or one of `peers`. O(log members).
  package func isLiving(_ id: NodeID) -> Bool {
    id == nodeID || peers[PeerList.place(of: id, in: peers, from: 0)...].first == id
  }

  /// Sends bytes to the component of the same name on another member.
  ///
  /// Bytes over `MessagingConfiguration.messageLimit`, or to a process that is not a living member, are not delivered.
  /// `finished` reports that.
  ///
  /// - Returns: the number by which `finished` names the message.
  @discardableResult
  public mutating func send(_ payload: [UInt8], to receiver: NodeID) -> UInt64 {
    defer { nextNumber += stride }
    messages.append((nextNumber, payload, receiver, after: stateVersion))
    return nextNumber
  }

  /// Sends bytes like `send`, but without waiting for the disk. The message may overtake earlier ones that wait.
  @discardableResult
  public mutating func sendAhead(_ payload: [UInt8], to receiver: NodeID) -> UInt64 {
    defer { nextNumber += stride }
    messages.append((nextNumber, payload, receiver, after: 0))
    return nextNumber
  }

  /// Sends bytes like `send`. If an earlier message of this step has not left yet, they take its place.
  ///
  /// - Parameter earlier: the number of a message to the same receiver that these bytes make unnecessary.
  package mutating func send(_ payload: [UInt8], to receiver: NodeID, replacing earlier: UInt64?) -> UInt64 {
    // Replacing a message of an earlier step could delay it for ever, if there is always more to write to disk.
    guard let earlier, earlier >= firstReplaceable else { return send(payload, to: receiver) }
    let place = messages.count - Int((nextNumber - earlier) / stride)
    guard messages.indices.contains(place), messages[place].number == earlier, messages[place].receiver == receiver
    else { return send(payload, to: receiver) }
    messages[place].after = stateVersion
    reuse(exchange(&messages[place].payload, with: payload))
    return earlier
  }

  /// Keeps later messages from replacing those that were sent so far.
  package mutating func sealMessages() { firstReplaceable = nextNumber }

  /// Capacity of a new buffer, in bytes: room for a store's message with a short key and value.
  private static let bufferBytes = 320
  /// Most buffers that are kept for reuse. Further ones are freed, as are buffers that have grown.
  private static let bufferLimit = 128

  /// Returns an empty array for the bytes of a message. It seldom has to allocate.
  package mutating func takeBuffer() -> [UInt8] {
    var buffer = buffers.popLast() ?? []
    buffer.removeAll(keepingCapacity: true)
    buffer.reserveCapacity(Self.bufferBytes)
    return buffer
  }

  /// Keeps the memory of a message whose bytes are no longer needed.
  package mutating func reuse(_ payload: [UInt8]) {
    guard (Self.bufferBytes..<2 * Self.bufferBytes).contains(payload.capacity), buffers.count < Self.bufferLimit else {
      return
    }
    buffers.append(payload)
  }

  /// Removes the messages that have left, because their state is on disk, and seals the others.
  mutating func endStep() {
    sealMessages()
    messages.removeAll { [writtenVersion] in $0.after <= writtenVersion }
  }

  /// Sends bytes to the component of the same name on each other living member, one by one.
  public mutating func sendToAll(_ payload: [UInt8]) { for peer in peers { send(payload, to: peer) } }

  /// Saves bytes on disk, in place of those saved before. After a restart of this member, `restore` gets them.
  ///
  /// Messages sent after this call wait until the bytes are on disk. So other members never rely on a state that a
  /// crash could undo. Without a state file, nothing is kept, and nothing waits.
  public mutating func keep(_ state: [UInt8]) {
    unwritten = state
    stateVersion += 1
  }

  /// Saves bytes on disk under a key, for after a restart; nil removes them. Messages sent after this call wait, as
  /// after `keep(_:)`.
  package mutating func keep(_ record: [UInt8]?, under key: [UInt8]) {
    unwrittenRecords.append(PersistedComponentRecord(key: key, value: record))
    stateVersion += 1
  }

  /// Appends a record to the component's log on disk, which `restore(log:)` gets after a restart.
  ///
  /// Messages sent after this call wait, as after `keep`. Records that are appended together share one sync. A crash
  /// can lose only the latest records, above `writtenVersion`.
  public mutating func append(_ record: [UInt8]) {
    if unwrittenLog == nil { unwrittenLog = ComponentLogAppend(records: [], replacesLog: false) }
    unwrittenLog?.records.append(record)
    stateVersion += 1
  }

  /// Replaces the whole log atomically, for compaction. Messages sent after this call wait, as after `keep`.
  public mutating func replaceLog(with records: [[UInt8]]) {
    unwrittenLog = ComponentLogAppend(records: records, replacesLog: true)
    stateVersion += 1
  }

  /// Passes a value to the application's streams from `Mesh.results(of:as:bufferingPolicy:)`. Does not wait for the disk.
  public mutating func emit(_ result: some Sendable) { results.append(result) }

  /// Logs a warning. Each text is logged at most once a minute.
  public mutating func warn(_ text: String) { warnings.append(text) }

  /// Asks the failure detector to probe a member now, as `Mesh.probe(_:)` does.
  public mutating func probe(_ peer: NodeID) { requests.append(.probe(peer)) }

  /// Lets this member return at once if it was declared dead, without waiting for `detection.returnProof`. Call it when
  /// the others need this member's vote.
  public mutating func rejoin() { requests.append(.rejoin) }

  /// Puts a summary of the partitions into this member's record; nil removes it.
  package mutating func publish(_ summary: PartitionMapSummary?) { requests.append(.summarize(summary)) }

  /// Tells the coordinator's engine to which members votes may move.
  package mutating func publish(_ holders: MapHolders) { requests.append(.noteMapHolders(holders)) }

  /// Asks for one call of the component's `wake` after this span of time. A later request replaces an earlier one.
  public mutating func wake(after span: Duration) { wakeTime = time + Nanoseconds(roundingUp: span) }

  /// Returns 64 random bits from this member's own generator. Pass the context as `using:` wherever Swift takes a
  /// generator, as in `shuffled(using:)`.
  public mutating func next() -> UInt64 { random.next() }
}
