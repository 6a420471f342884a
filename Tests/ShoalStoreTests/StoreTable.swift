import ShoalCore
import ShoalStore
import Synchronization
import Testing

/// The stores of a few members as plain values. A test gives them maps and carries their messages. It can lose a
/// message, hold back a disk, or end a process at any moment.
///
/// The coordinator is not one of these members. It permits owners to go on, like a coordinator with a quorum.
struct StoreTable {
  /// Keeps the outcomes of calls, and the updates that are to be carried out.
  private final class Listener: StoreDelegate {
    private let outcomes = Mutex<[UInt64: StoreOutcome]>([:])
    private let works = Mutex<[EntryUpdateBatch]>([])

    func fail(_ failure: PlacementFailure) {}
    func update(_ work: EntryUpdateBatch) { works.withLock { $0.append(work) } }
    var hasWorks: Bool { works.withLock { !$0.isEmpty } }
    func takeWorks() -> [EntryUpdateBatch] {
      works.withLock { works in
        defer { works = [] }
        return works
      }
    }
    func finished(_ call: UInt64, _ outcome: StoreOutcome) { outcomes.withLock { $0[call] = outcome } }
    func outcome(of call: UInt64) -> StoreOutcome? { outcomes.withLock { $0[call] } }
  }

  private struct Member {
    var stores: StoreEngine
    var node: ComponentContext
    var isRunning = true

    mutating func act(_ body: (inout StoreEngine, inout ComponentContext) -> Void) {
      body(&stores, &node)
      if let sentence = stores.brokenInvariant { Issue.record("\(sentence)") }
    }
  }

  private static let coordinator = NodeID(high: 1, low: 1)
  /// How long a message takes, and a write to disk.
  private static let step = Duration.milliseconds(1)

  private let listener = Listener()
  private let configuration: PlacementConfiguration
  private var members: [Member] = []
  /// The records on the disk of each machine. A restarted process finds those of the one before.
  private var disks: [[[UInt8]: [UInt8]]]
  /// The latest map.
  private(set) var map: PlacementMap
  private(set) var now = Duration.seconds(100)
  private var lastCall: UInt64 = 0
  /// How many messages have arrived.
  private(set) var delivered = 0
  /// Bytes of the longest message that has arrived.
  private(set) var longestMessage = 0
  /// Members whose latest report to the coordinator says that they wait for absent replicas.
  private(set) var waitingOwners: Set<Int> = []
  /// Whether a quorum keeps two sides of a split from both changing entries.
  var hasQuorum = true
  /// Whether calls may ask for a majority of the copies. Otherwise they wait for all.
  var usesMajorities = true
  /// How many bytes each update returns.
  var replyLength = 1
  /// Members whose disks take nothing at present.
  var heldDisks: Set<Int> = []
  /// Members of an earlier release, which knows no changes that a majority of the copies confirms.
  var earlierReleases: Set<Int> = []
  /// Members that have no vote, and that the others take for dead although they run.
  var presumedDead: Set<Int> = []
  /// Whether a message is lost on its way.
  var loses: (_ message: StoreMessage, _ sender: Int, _ receiver: Int) -> Bool = { _, _, _ in false }
  /// Whether the messages from one member to another wait at present. They arrive later, in their order.
  var stalls: (_ sender: Int, _ receiver: Int) -> Bool = { _, _ in false }
  private var stalled: [(bytes: [UInt8], sender: Int, receiver: Int)] = []

  init(members count: Int, partitions: Int = 1) {
    var configuration = PlacementConfiguration()
    configuration.partitions = partitions
    configuration.storeMemoryLimit = 1 << 20
    configuration.isOnDisk = true
    self.configuration = configuration
    map = PlacementMap(count: partitions)
    disks = Array(repeating: [:], count: count)
    for number in 0..<count { members.append(start(number, process: 0)) }
  }

  private var wallMilliseconds: UInt64 { 1_700_000_000_000 + UInt64(now / .milliseconds(1)) }

  private func id(_ number: Int) -> NodeID { members[number].node.nodeID }

  private func start(_ number: Int, process: UInt64) -> Member {
    let id = NodeID(high: UInt64(number) + 10, low: process)
    var node = ComponentContext(nodeID: id, randomSeed: 1, firstNumber: 1, stride: 1)
    node.time = Instant(nanoseconds: Nanoseconds(now))
    node.wallMilliseconds = wallMilliseconds
    node.coordinator = Reign(epoch: 1, coordinator: Self.coordinator, name: "coordinator", reason: .first)
    var stores = StoreEngine(map: map, configuration, observer: listener, in: node)
    var records = PackedRecords(disks[number])
    _ = stores.restore(&records, in: &node)
    return Member(stores: stores, node: node)
  }

  // MARK: What a test does

  /// Gives running members a map in which `holders` have all partitions. The first holder is the owner.
  ///
  /// - Parameters:
  ///   - side: the members that get the map, on one side of a split; nil for all.
  ///   - majority: the members of the `MajoritySet`; nil for the holders.
  ///   - copies: 1 lets a single holder go on alone.
  mutating func place(
    _ holders: [Int], moves: [Int] = [], away: [Int] = [], partitions: Int? = nil, on side: Set<Int>? = nil,
    majority: [Int]? = nil, copies: Int? = nil
  ) {
    let version = max(map.version, PlacementMap.Version(epoch: 1, coordinator: Self.coordinator)).next
    if let partitions { map = PlacementMap(count: partitions) }
    map.version = version
    map.copies = copies ?? max(2, holders.count)
    map.disks = Dictionary(
      uniqueKeysWithValues: members.indices.filter { !earlierReleases.contains($0) }.map { (id($0), 1) })
    for number in map.partitions.indices {
      map.partitions[number] = PlacementMap.Partition(
        holders: holders.map(id),
        moves: moves.map { PlacementMap.Move(target: id($0), source: holders.first.map(id), id: version.revision) },
        away: away.map(id))
      let set = majority ?? holders
      if hasQuorum, set.count > 2 {
        map.partitions[number].majority = MajoritySet(members: set.map(id), lag: (set.count - 1) / 2)
      }
    }
    for number in members.indices where members[number].isRunning && side?.contains(number) ?? true {
      deliver(map, to: number)
    }
  }

  /// Gives a member a map, which need not be the latest.
  mutating func deliver(_ map: PlacementMap, to number: Int) {
    showLivingMembers(to: number)
    members[number].act { $0.use(map, former: [], isLeaving: false, in: &$1) }
  }

  private mutating func showLivingMembers(to number: Int) {
    let voters = members.indices.filter { !presumedDead.contains($0) }
    let living = voters.filter { members[$0].isRunning }.map(id)
    members[number].node.peers = living.filter { $0 != id(number) }
    members[number].node.seats =
      hasQuorum ? SeatHolders(living: living, majority: voters.count / 2 + 1, names: voters.map(UInt64.init)) : nil
  }

  /// Lets members with copies get only the first part of what they lack. The owner sends parts of 64 KiB, and waits for
  /// a receipt after each.
  ///
  /// - Parameter other: a member that gets nothing at all.
  mutating func sendOnePart(to receivers: Set<Int>, cuttingOff other: Int? = nil) {
    loses = { message, sender, receiver in
      switch message {
      case .patch: receiver == other
      case .have: receivers.contains(sender)
      default: false
      }
    }
    run(for: .milliseconds(500))
  }

  /// Delivers a message that `loses` has held back.
  mutating func deliver(_ message: StoreMessage, from sender: Int, to receiver: Int) {
    members[receiver].act { [sender = id(sender)] in $0.receive(message, from: sender, in: &$1) }
  }

  /// Ends a process at once, as a loss of power does: what is not on its disk is lost.
  mutating func end(_ number: Int) { members[number].isRunning = false }

  /// Starts the next process of a member. It has the disk of the one before.
  mutating func restart(_ number: Int) {
    stalled.removeAll { $0.sender == number || $0.receiver == number }
    members[number] = start(number, process: members[number].node.nodeID.low + 1)
    showLivingMembers(to: number)
  }

  /// Begins a call; `outcome` tells what becomes of it.
  mutating func call(
    _ operation: StoreOperation, on key: EntryKey = "box/key", at number: Int, timeout: Duration = .seconds(60)
  ) -> UInt64 {
    lastCall += 1
    let known = earlierReleases.contains(number) || !usesMajorities ? earlierOperation(operation) : operation
    members[number].act { [lastCall] in
      $0.begin(known, on: key, timeout: timeout, token: lastCall, in: &$1)
    }
    return lastCall
  }

  mutating func set(_ value: UInt8, on key: EntryKey = "box/key", at number: Int) -> UInt64 {
    call(.set([value], life: nil, condition: .always), on: key, at: number)
  }

  /// Adds to a value of one byte. Updates that come while others are carried out are carried out together.
  mutating func add(_ change: Int8, on key: EntryKey = "box/key", at number: Int) -> UInt64 {
    let update = StoreReadModifyWrite(name: "add", argument: [UInt8(bitPattern: change)])
    return call(.update(update), on: key, at: number)
  }

  /// The value that a member finds: 0 if there is no entry, and nil if there is no answer within ten seconds.
  mutating func value(_ key: EntryKey = "box/key", at number: Int) -> UInt8? {
    let call = call(.get, on: key, at: number)
    run(for: .seconds(10)) { $0.outcome(of: call) != nil }
    guard case .found(let entry) = outcome(of: call) else { return nil }
    return entry?.value?.first ?? 0
  }

  func outcome(of call: UInt64) -> StoreOutcome? { listener.outcome(of: call) }

  func isDone(_ call: UInt64) -> Bool {
    switch outcome(of: call) {
    case .done, .replied: true
    case .found, .listed, .notApplied, .unknown, nil: false
    }
  }

  func isComplete(at number: Int, from source: Int) -> Bool { members[number].stores.isComplete(0, from: id(source)) }

  /// Advances the clock until a condition holds.
  ///
  /// - Returns: the time that passed, or nil if the condition does not hold after `span`.
  @discardableResult
  mutating func run(for span: Duration, until isEnough: (StoreTable) -> Bool = { _ in false }) -> Duration? {
    let begun = now
    while now < begun + span {
      if isEnough(self) { return now - begun }
      now = max(now + Self.step, min(nextMoment ?? .seconds(1 << 40), begun + span))
      carryOutUpdates()
      for number in members.indices where members[number].isRunning { advance(number) }
      carryMessages()
    }
    return isEnough(self) ? now - begun : nil
  }

  // MARK: Helpers

  /// When something happens next; nil while nothing is under way.
  private var nextMoment: Duration? {
    let running = members.indices.filter { members[$0].isRunning }
    let isUnderWay = running.contains { number in
      !members[number].node.messages.isEmpty
        || !heldDisks.contains(number) && !members[number].node.unwrittenRecords.isEmpty
    }
    if isUnderWay || listener.hasWorks || stalled.contains(where: { !stalls($0.sender, $0.receiver) }) { return now }
    return running.compactMap { members[$0].stores.nextDeadline }.min()
  }

  private mutating func carryOutUpdates() {
    for work in listener.takeWorks() {
      guard let number = members.firstIndex(where: { $0.isRunning && $0.node.nodeID == work.member }) else { continue }
      var value = work.value?.first ?? 0
      let replies = work.updates.map { update -> [UInt8]? in
        value &+= update.argument.first ?? 0
        return [value] + [UInt8](repeating: 0, count: replyLength - 1)
      }
      let result = EntryUpdateResult(value: [value], life: nil, replies: replies, isChanged: true)
      members[number].act { $0.updated(work.key, ticket: work.ticket, result, in: &$1) }
    }
  }

  private mutating func advance(_ number: Int) {
    members[number].node.time = Instant(nanoseconds: Nanoseconds(now))
    members[number].node.wallMilliseconds = wallMilliseconds
    if !heldDisks.contains(number) {
      for record in members[number].node.unwrittenRecords { disks[number][record.key] = record.value }
      members[number].node.unwrittenRecords = []
      members[number].node.writtenVersion = members[number].node.stateVersion
    }
    members[number].act { $0.advance(permitsItself: false, in: &$1) }
  }

  private mutating func carryMessages() {
    let waiting = stalled
    stalled = []
    for message in waiting { carry(message.bytes, from: message.sender, to: id(message.receiver)) }
    for sender in members.indices where members[sender].isRunning {
      let (written, all) = (members[sender].node.writtenVersion, members[sender].node.messages)
      let ready = all.prefix { $0.after <= written }
      members[sender].node.messages.removeFirst(ready.count)
      for message in ready { carry(message.payload, from: sender, to: message.receiver) }
    }
  }

  /// What callers of an earlier release ask for: they always wait until all copies have a change.
  private func earlierOperation(_ operation: StoreOperation) -> StoreOperation {
    switch operation {
    case .set(let value, let life, let traits, let condition):
      return .set(value, life: life, traits: traits.subtracting(.isAnsweredByMajority), condition: condition)
    case .update(var update):
      update.isAnsweredByMajority = false
      return .update(update)
    case .getByMajority: return .get
    case .get, .getNearest, .list, .compare, .merge, .raise: return operation
    }
  }

  /// What an earlier release writes and reads of a message. Later releases have only added fields at the end, so this is
  /// the shortest part that can be read.
  private func earlierMessage(_ bytes: [UInt8]) -> StoreMessage? {
    guard let message = try? StoreMessage(bytes.rawSpan) else { return nil }
    // Values are long, and come before the added fields. To try all lengths would take too long.
    let addedBytes =
      switch message {
      case .state, .open: bytes.count - 1
      case .patch: 20
      default: 2
      }
    for end in max(1, bytes.count - addedBytes)..<bytes.count {
      if let earlier = try? StoreMessage(bytes.rawSpan.extracting(first: end)) { return earlier }
    }
    return message
  }

  private mutating func carry(_ bytes: [UInt8], from sender: Int, to receiver: NodeID) {
    let other = members.firstIndex { $0.node.nodeID == receiver }
    if let other, stalls(sender, other) { return stalled.append((bytes, sender, other)) }
    if receiver == Self.coordinator, case .report(let report) = try? ReplicaMessage(bytes) {
      waitingOwners.remove(sender)
      if report.items.contains(where: { $0.state == .waits }) { waitingOwners.insert(sender) }
      return
    }
    let isEarlier = earlierReleases.contains(sender) || other.map(earlierReleases.contains) ?? false
    guard let message = isEarlier ? earlierMessage(bytes) : try? StoreMessage(bytes.rawSpan) else { return }
    if receiver == Self.coordinator {
      guard case .report(let time, _) = message else { return }
      members[sender].act { $0.receive(.permit(time), from: Self.coordinator, in: &$1) }
    } else if let number = members.firstIndex(where: { $0.isRunning && $0.node.nodeID == receiver }),
      !loses(message, sender, number)
    {
      delivered += 1
      longestMessage = max(longestMessage, bytes.count)
      let id = id(sender)
      members[number].act { $0.receive(message, from: id, in: &$1) }
    } else {
      members[sender].stores.undelivered(to: receiver, at: now)
    }
  }
}
