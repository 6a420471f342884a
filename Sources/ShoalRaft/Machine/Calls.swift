import Shoal

/// The unfinished calls of one replica. Each is sent to the leader, and again after a failover or a silence.
struct Calls: Sendable {
  enum Request {
    /// In the session of this process, `since` is set when the command is first sent.
    case command([UInt8], CallKey, since: Int?, version: Int)
    case read
    case change(RaftChange)
  }

  private struct Call {
    var request: Request
    let deadline: Duration
    var attempts = 0
    var repeatAt = Duration.zero
    /// The call is complete when this entry is applied; nil until the leader has answered.
    var index: Int?

    var isRead: Bool { if case .read = request { true } else { false } }
    var mayBeApplied: Bool { attempts > 0 && !isRead }
  }

  private(set) var nextNumber = 1
  /// When a call next times out or is repeated.
  private(set) var due: Duration?
  private var calls: [Int: Call] = [:]
  private var numbers: [CallKey: [Int]] = [:]
  private var unsent: [Int] = []
  private var unansweredReads: [Int] = []
  private var answered: [Int] = []
  private var size = 0
  /// The bytes of the unfinished commands that have been sent.
  private var sentSize = 0
  /// No command of this process's session below this number is unfinished.
  private var floor = 1
  /// The term of the leader that has got the calls.
  private var term = 0

  /// The most bytes of commands on their way. Further commands wait here, so that they do not delay this replica's acks.
  private static let window = 2 << 20

  var isEmpty: Bool { calls.isEmpty }
  var hasSendable: Bool { !unsent.isEmpty && sentSize < Self.window }

  mutating func add(_ request: Request, deadline: Duration) throws(RaftError) -> Int {
    guard calls.count < 4_096, size < 16 << 20 else {
      throw RaftError(.overloaded, "4,096 calls or 16 MiB of commands wait at this member; try again later")
    }
    let number = exchange(&nextNumber, with: nextNumber + 1)
    calls[number] = Call(request: request, deadline: deadline)
    if case .command(let bytes, let key, _, _) = request {
      numbers[key, default: []].append(number)
      size += bytes.count
    }
    if case .read = request { unansweredReads.append(number) }
    unsent.append(number)
    due = min(due ?? deadline, deadline)
    return number
  }

  /// Makes the next `send` repeat all calls.
  mutating func repeatAll() { unsent = calls.keys.sorted() }

  /// Sends the calls that the leader lacks, in as few messages as possible.
  mutating func send(by consensus: inout Consensus, applied: Int, in context: inout ComponentContext) {
    guard consensus.leader != nil else { return }
    if exchange(&term, with: consensus.log.term) != consensus.log.term { repeatAll() }
    while floor < nextNumber, numbers[CallKey(session: context.nodeID, sequence: floor)] == nil { floor += 1 }
    var (batch, batchSize, lastRead) = ([[UInt8]](), 0, Int?.none)
    for number in exchange(&unsent, with: []) {
      guard var call = calls[number], call.index == nil else { continue }
      call.repeatAt = context.now + consensus.configuration.electionTimeout * min(call.attempts + 1, 4)
      switch call.request {
      case .read: lastRead = number
      case .change(let change):
        call.repeatAt = context.now + consensus.configuration.heartbeatInterval
        consensus.ask(.change(call: number, known: applied, change), in: &context)
      case .command(let command, let key, let since, let version):
        if call.attempts == 0 {
          guard sentSize < Self.window else {
            unsent.append(number)
            continue
          }
          sentSize += command.count
        }
        let since = since ?? max(consensus.commit, consensus.heardCommit)
        call.request = .command(command, key, since: since, version: version)
        let floor = key.session == context.nodeID ? floor : key.sequence
        let bytes = Proposal(key: key, floor: floor, since: since, command: command, version: version, call: number)
          .bytes
        if !batch.isEmpty, batchSize + bytes.count > consensus.batchSize(in: context) {
          consensus.ask(.propose(exchange(&batch, with: [])), in: &context)
          batchSize = 0
        }
        batch.append(bytes)
        batchSize += bytes.count
      }
      call.attempts += 1
      calls[number] = call
      due = min(due ?? call.repeatAt, call.repeatAt)
    }
    if !batch.isEmpty { consensus.ask(.propose(batch), in: &context) }
    if let lastRead { consensus.ask(.read(call: lastRead), in: &context) }
  }

  /// Notes the leader's answer. Returns the error of a call that it has refused.
  mutating func take(_ answer: Message.Answer) -> RaftError? {
    guard answer.refusal.isEmpty else {
      return remove(answer.call).map { RaftError(.refused, answer.refusal, mayBeApplied: $0.attempts > 1) }
    }
    // All earlier reads began before the request was sent, so its index is high enough for them too.
    let earlier = unansweredReads.prefix { $0 <= answer.call }
    for number in earlier + [answer.call] where calls[number] != nil && calls[number]?.index == nil {
      if case .command = calls[number]?.request { continue }
      calls[number]?.index = answer.index
      answered.append(number)
    }
    unansweredReads.removeFirst(earlier.count)
    return nil
  }

  /// Removes and returns the transfers that were sent in an earlier term. Repeating them could undo other transfers.
  mutating func endTransfers(before present: Int) -> [(number: Int, target: String)] {
    guard term != present else { return [] }
    return calls.keys.sorted().compactMap { number in
      guard let call = calls[number], case .change(let change) = call.request, change.kind == .transferLeadership,
        call.attempts > 0, call.index == nil
      else { return nil }
      return remove(number).map { _ in (number, change.name) }
    }
  }

  /// Notes the entry that a change has caused.
  mutating func complete(change number: Int, at index: Int) {
    guard case .change = calls[number]?.request else { return }
    calls[number]?.index = index
    answered.append(number)
  }

  /// Removes a call. Returns whether it may be applied; nil if it has ended before.
  mutating func withdraw(_ number: Int) -> Bool? {
    unsent.removeAll { $0 == number }
    unansweredReads.removeAll { $0 == number }
    return remove(number)?.mayBeApplied
  }

  /// Removes and returns the calls that wait for a command.
  mutating func complete(_ key: CallKey) -> [Int] { (numbers[key] ?? []).filter { remove($0) != nil } }

  /// Removes and returns the reads and changes that have waited for entries up to an index.
  mutating func complete(upTo index: Int) -> [Int] {
    let done = answered.filter { calls[$0]?.index ?? 0 <= index && remove($0) != nil }
    answered = answered.filter { calls[$0] != nil }
    return done
  }

  /// Removes and returns the calls that have timed out, and marks those that are due to be repeated.
  mutating func expire(at now: Duration) -> [(number: Int, mayBeApplied: Bool)] {
    guard let due, due <= now else { return [] }
    let expired = removeAll { $0 <= now }
    unsent = calls.filter { $0.value.repeatAt <= now }.keys.sorted()
    // Timeouts are rounded up to 5 ms, because each of these passes looks at all calls.
    self.due = calls.values.map { $0.repeatAt > now ? min($0.repeatAt, $0.deadline) : $0.deadline }.min()
      .map { max($0, now + .milliseconds(5)) }
    return expired
  }

  mutating func removeAll(whereDeadline isOver: (Duration) -> Bool) -> [(number: Int, mayBeApplied: Bool)] {
    defer { unansweredReads = unansweredReads.filter { calls[$0] != nil } }
    return calls.filter { isOver($0.value.deadline) }.keys.sorted().map { ($0, remove($0)?.mayBeApplied ?? true) }
  }

  private mutating func remove(_ number: Int) -> Call? {
    guard let call = calls.removeValue(forKey: number) else { return nil }
    if case .command(let bytes, let key, _, _) = call.request {
      let others = numbers[key, default: []].filter { $0 != number }
      numbers[key] = others.isEmpty ? nil : others
      size -= bytes.count
      if call.attempts > 0 { sentSize -= bytes.count }
    }
    return call
  }
}
