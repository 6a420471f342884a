import ShoalCore
import ShoalStore

/// A random scenario of six members with a store, on virtual time. They change, read, add and remove entries while
/// messages are lost, disks hang, owners change, members die, and power fails.
///
/// Three members have copies of the store's only partition. In the end everything works again, and each of them has to
/// answer as the owner. `AnswerChecker` judges all answers.
struct StoreScenario {
  /// What happens besides lost messages, hanging disks, and new owners. Every plot has one death at most.
  enum Plot { case oneDeath, powerLosses, earlierRelease, noQuorum }

  private static let stepCount = 120
  private static let keys = (0..<6).map { EntryKey("box/\($0)") }
  private static let counter: EntryKey = "box/count"
  /// The value of changes whose conditions do not hold.
  private static let impossibleValue: UInt8 = 255
  /// How long callers wait for answers: longer than any scenario.
  private static let timeout = Duration.seconds(600)

  private let plot: Plot
  private let isTold: Bool
  private var random: PRNG
  private var table = StoreTable(members: 6)
  private(set) var judge = AnswerChecker()
  private var running = Set(0..<6)
  /// Members with a copy. The first is the owner.
  private var holders = [0, 1, 2]
  /// The member that is making a copy, and the one whose place it takes; nil for an additional copy.
  private var move: (target: Int, replaced: Int?)?

  /// - Parameters:
  ///   - usesMajorities: whether most writes ask for a majority of the copies. Otherwise all of them wait for all copies.
  ///   - isTold: whether to print what happens.
  init(_ plot: Plot, usesMajorities: Bool, seed: UInt64, isTold: Bool = false) {
    (self.plot, self.isTold, random) = (plot, isTold, PRNG(seed: seed))
    table.hasQuorum = plot != .noQuorum
    table.usesMajorities = usesMajorities
    if plot == .earlierRelease { table.earlierReleases = [random.below(6)] }
  }

  mutating func play() {
    tell(
      "writes by majority: \(table.usesMajorities), members of an earlier release: \(table.earlierReleases.sorted())")
    place()
    change(Self.keys[0])
    waitForAnswers(for: .seconds(3))
    for _ in 0..<Self.stepCount {
      takeStep()
      endMove()
      let pause = random.below(25) == 0 ? 1_500 : [1, 2, 5, 20, 100, 400][random.below(6)]
      table.run(for: .milliseconds(pause))
      hear()
    }
    if plot == .powerLosses, random.below(2) == 0 { losePower() }
    endWell()
  }

  private mutating func takeStep() {
    switch random.below(100) {
    case ..<40: change(Self.keys[random.below(Self.keys.count)])
    case ..<48: add()
    case ..<54: read(Self.keys[random.below(Self.keys.count)])
    case ..<56: count()
    case ..<76: disturbNetwork()
    case ..<80: hangDisk()
    case ..<87: changeOwner()
    case ..<91: beginMove()
    case ..<93: endMember()
    case ..<95: if plot == .powerLosses { losePower() }
    default: break
    }
  }

  private mutating func endWell() {
    tell("everything works again")
    table.loses = { _, _, _ in false }
    table.heldDisks = []
    place()
    waitForAnswers(for: .seconds(100))
    judge.missAnswers()
    for owner in holders {
      holders.swapAt(0, holders.firstIndex(of: owner) ?? 0)
      place()
      for key in Self.keys { read(key) }
      count()
      waitForAnswers(for: .seconds(10))
      judge.missAnswers()
    }
  }

  private func tell(_ event: @autoclosure () -> String) {
    if isTold { print("\(table.now): \(event())") }
  }

  private mutating func drawHolder() -> Int { holders[random.below(holders.count)] }
}

/// What callers do.
extension StoreScenario {
  private mutating func change(_ key: EntryKey) {
    guard !judge.isChanging(key) else { return }
    let history = judge.history(of: key)
    if history.version != nil, random.below(8) == 0 {
      let operation = StoreOperation.set(
        [Self.impossibleValue], life: nil, traits: .isAnsweredByMajority, condition: .isAbsent)
      return call(operation, on: key, for: .impossibleChange(key))
    }
    let value = random.below(6) == 0 ? 0 : history.nextValue
    let bytes = [value] + [UInt8](repeating: 0, count: random.below(2) == 0 ? 40_000 : 0)
    let life: Duration? = random.below(3) == 0 ? .seconds(3_000) : nil
    let condition = random.below(2) == 0 ? history.version.map { StoreCondition.hasVersion($0) } : nil
    let operation = StoreOperation.set(
      value == 0 ? nil : bytes, life: value == 0 ? nil : life,
      traits: random.below(6) == 0 ? [] : .isAnsweredByMajority, condition: condition ?? .always)
    call(operation, on: key, for: .change(key), value: value)
  }

  private mutating func add() {
    let update = StoreReadModifyWrite(name: "add", argument: [1], isAnsweredByMajority: random.below(4) > 0)
    call(.update(update), on: Self.counter, for: .add)
  }

  private mutating func read(_ key: EntryKey) { call(.get, on: key, for: .read(key, judge.history(of: key).reading)) }

  private mutating func count() { call(.get, on: Self.counter, for: .count(atLeast: judge.highestCount)) }

  /// Begins a call of a random member.
  private mutating func call(
    _ operation: StoreOperation, on key: EntryKey, for question: AnswerChecker.Question, value: UInt8 = 0
  ) {
    let caller = running.sorted()[random.below(running.count)]
    let call = table.call(operation, on: key, at: caller, timeout: Self.timeout)
    judge.begin(question, call: call, by: caller, value: value)
    tell("member \(caller) begins call \(call) on \(key.text): \(Self.text(of: operation))")
  }

  private mutating func waitForAnswers(for span: Duration) {
    table.run(for: span) { [judge] in judge.isAnswered(by: $0) }
    hear()
  }

  private mutating func hear() {
    for (call, outcome) in judge.hear(from: table) { tell("call \(call) ends: \(Self.text(of: outcome))") }
  }

  private static func text(of operation: StoreOperation) -> String {
    guard case .set(let value, _, let traits, let condition) = operation else { return "\(operation)" }
    let copies = traits.contains(.isAnsweredByMajority) ? "a majority" : "all"
    return "set \(value?.first ?? 0) at \(copies) of the copies if \(condition)"
  }

  private static func text(of outcome: StoreOutcome) -> String {
    if case .found(let entry) = outcome { "found \(entry?.value?.first ?? 0)" } else { "\(outcome)" }
  }
}

/// What happens to members.
extension StoreScenario {
  /// Gives all members the next partition map.
  private mutating func place() {
    tell("owner and other copies: \(holders), next copy: \(move.map { "\($0.target)" } ?? "none")")
    table.place(holders, moves: move.map { [$0.target] } ?? [])
  }

  private mutating func changeOwner() {
    holders.swapAt(0, random.below(holders.count))
    place()
  }

  /// In half of all cases, lets a new owner begin to take over. Most errors show when something fails just then.
  private mutating func beginTakeover() {
    guard random.below(2) == 0 else { return }
    changeOwner()
    table.run(for: .milliseconds(1 + random.below(30)))
  }

  private mutating func beginMove() {
    let others = running.subtracting(holders).sorted()
    guard move == nil, !others.isEmpty else { return }
    move = (others[random.below(others.count)], holders.count < 3 ? nil : drawHolder())
    place()
  }

  /// Gives the new copy its place once it is complete.
  private mutating func endMove() {
    guard let move, table.isComplete(at: move.target, from: holders[0]), random.below(3) == 0 else { return }
    if let place = holders.firstIndex(where: { $0 == move.replaced }) {
      holders[place] = move.target
    } else {
      holders.append(move.target)
    }
    self.move = nil
    place()
  }

  /// Ends a member with a copy for good, unless another one has died.
  private mutating func endMember() {
    guard running.count == 6 else { return }
    beginTakeover()
    let member = drawHolder()
    bury(member)
    table.run(for: .milliseconds(random.below(300)))
    changeOwner()
  }

  private mutating func bury(_ member: Int) {
    tell("member \(member) dies")
    hear()
    table.end(member)
    judge.forgetCalls(of: [member])
    running.remove(member)
    holders.removeAll { $0 == member }
    if move?.replaced == member { move?.replaced = nil }
  }

  /// Ends all processes at once. Then all machines start again, or all but one.
  private mutating func losePower() {
    beginTakeover()
    tell("power fails")
    hear()
    for member in running { table.end(member) }
    judge.forgetCalls(of: running)
    if running.count == 6, random.below(3) == 0 { bury(drawHolder()) }
    for member in running.sorted() { table.restart(member) }
    table.heldDisks = []
    move = nil
    changeOwner()
  }
}

/// What happens to messages and disks.
extension StoreScenario {
  private enum MessageKind: CaseIterable { case call, answer, open, state, patch, have }

  private static func kind(of message: StoreMessage) -> MessageKind? {
    switch message {
    case .call: .call
    case .answer: .answer
    case .open: .open
    case .state: .state
    case .patch: .patch
    case .have: .have
    case .release, .report, .permit, .unread: nil
    }
  }

  /// Lets the network lose other messages than before, or none.
  private mutating func disturbNetwork() {
    let (one, other) = (drawHolder(), drawHolder())
    switch random.below(7) {
    case 0, 1:
      tell("changes do not reach member \(one)")
      table.loses = { message, _, receiver in receiver == one && Self.kind(of: message) == .patch }
    case 2:
      tell("changes reach no member")
      table.loses = { message, _, _ in Self.kind(of: message) == .patch }
    case 3: lose([(.have, one)])
    case 4: lose([one, other].map { (MessageKind.allCases[random.below(6)], $0) })
    case 5:
      tell("one message in five is lost")
      var luck = PRNG(seed: random.next())
      table.loses = { _, _, _ in luck.below(5) == 0 }
    default:
      tell("no message is lost")
      table.loses = { _, _, _ in false }
    }
  }

  /// Loses messages of certain kinds to and from a member each.
  private mutating func lose(_ lost: [(kind: MessageKind, member: Int)]) {
    tell("lost are \(lost.map { "\($0.kind) to and from member \($0.member)" })")
    table.loses = { message, sender, receiver in
      let kind = Self.kind(of: message)
      return lost.contains { $0.kind == kind && ($0.member == sender || $0.member == receiver) }
    }
  }

  private mutating func hangDisk() {
    table.heldDisks = random.below(2) == 0 ? [] : [drawHolder()]
    tell("disks that hang: \(table.heldDisks.sorted())")
  }
}
