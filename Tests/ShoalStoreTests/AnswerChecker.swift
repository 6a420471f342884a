import ShoalStore

/// Compares what callers of a store are told with what they were told before.
///
/// - A change that was made stays until the next one, and a change that was refused is never seen.
/// - Readers never find an older value than an earlier reader.
/// - Each addition to the counter counts once.
struct AnswerChecker {
  /// What a call asks for, and what is known when it begins.
  enum Question {
    case change(EntryKey)
    /// A change whose condition does not hold.
    case impossibleChange(EntryKey)
    case read(EntryKey, ValueHistory.Reading)
    case add
    /// Reads the counter, of which a caller knows that it has reached a number.
    case count(atLeast: UInt8)
  }

  private struct Call {
    let number: UInt64
    let caller: Int
    let question: Question
  }

  /// Calls without an answer so far.
  private var calls: [Call] = []
  private var histories: [EntryKey: ValueHistory] = [:]
  /// Number of additions that have begun.
  private var additions: UInt8 = 0
  /// The numbers that additions have returned.
  private var sums: Set<UInt8> = []
  /// The highest number that a caller has found in the counter.
  private(set) var highestCount: UInt8 = 0
  private(set) var faults: [String] = []
  /// Number of changes and additions that were made for certain.
  private(set) var successes = 0

  func history(of key: EntryKey) -> ValueHistory { histories[key] ?? ValueHistory() }

  /// Whether a change of an entry is under way. The judge knows the order of changes only when they come one by one.
  func isChanging(_ key: EntryKey) -> Bool {
    calls.contains { call in
      switch call.question {
      case .change(let other), .impossibleChange(let other): other == key
      case .read, .add, .count: false
      }
    }
  }

  // MARK: Calls

  /// - Parameter value: the value that a change gives to the entry; 0 for a removal.
  mutating func begin(_ question: Question, call number: UInt64, by caller: Int, value: UInt8 = 0) {
    calls.append(Call(number: number, caller: caller, question: question))
    switch question {
    case .change(let key): histories[key, default: ValueHistory()].append(value)
    case .add: additions += 1
    case .impossibleChange, .read, .count: break
    }
  }

  /// Forgets the calls of members that have ended. What they asked for may have happened or not.
  mutating func forgetCalls(of members: Set<Int>) { calls.removeAll { members.contains($0.caller) } }

  func isAnswered(by table: StoreTable) -> Bool { calls.allSatisfy { table.outcome(of: $0.number) != nil } }

  /// Judges the answers that have come since the last time.
  ///
  /// - Returns: the answered calls.
  mutating func hear(from table: StoreTable) -> [(call: UInt64, outcome: StoreOutcome)] {
    let answers = calls.compactMap { call in table.outcome(of: call.number).map { (call, $0) } }
    guard !answers.isEmpty else { return [] }
    calls.removeAll { table.outcome(of: $0.number) != nil }
    for (call, outcome) in answers {
      if let fault = fault(in: outcome, of: call.question) { faults.append("call \(call.number) \(fault)") }
    }
    return answers.map { ($0.number, $1) }
  }

  /// Notes all calls that are still without an answer as faults.
  mutating func missAnswers() {
    faults += calls.map { "call \($0.number) has no answer" }
    calls = []
  }

  // MARK: Answers

  private mutating func fault(in outcome: StoreOutcome, of question: Question) -> String? {
    switch (question, outcome) {
    case (.change(let key), .done(let version)):
      histories[key]?.confirm(version)
      successes += 1
    case (.add, .replied(let sum)):
      successes += 1
      return fault(inSum: sum.first ?? 0)
    // These changes may have been made.
    case (.change, .unknown), (.change, .notApplied(.forgotten)), (.add, .unknown), (.add, .notApplied(.forgotten)):
      break
    case (.impossibleChange, .unknown), (.impossibleChange, .notApplied): break
    case (.read(let key, let reading), .found(let entry)):
      let value = entry?.value?.first ?? 0
      guard histories[key, default: ValueHistory()].note(value, by: reading) else {
        return "found \(value) under \(key.text), but expected \(reading.values)"
      }
    case (.count(let least), .found(let entry)):
      let count = entry?.value?.first ?? 0
      guard least <= count, count <= additions else { return "counted \(count), but expected \(least)...\(additions)" }
      highestCount = max(highestCount, count)
    default: return "ended with \(outcome)"
    }
    return nil
  }

  private mutating func fault(inSum sum: UInt8) -> String? {
    highestCount = max(highestCount, sum)
    guard sum <= additions else { return "returned \(sum) after \(additions) additions" }
    return sums.insert(sum).inserted ? nil : "returned \(sum) like an earlier addition"
  }
}

/// The values that an entry got one after the other, and those that a reader may find now.
struct ValueHistory {
  /// What a reader may find, as of the moment when it asks. It may also find later values.
  struct Reading {
    fileprivate let places: Set<Int>
    fileprivate let end: Int
    let values: [UInt8]
  }

  /// The oldest value is first. An entry that does not exist has the value 0.
  private var values: [UInt8] = [0]
  /// Places in `values` of the values that the entry may have now.
  private var places: Set<Int> = [0]
  /// Version of the entry; nil while the entry may not exist, or may have another version.
  private(set) var version: UInt64?

  /// A value that the entry has never had.
  var nextValue: UInt8 { UInt8(values.count) }
  var reading: Reading { Reading(places: places, end: values.count, values: places.sorted().map { values[$0] }) }

  /// Begins a change. From now on, readers may find its value.
  mutating func append(_ value: UInt8) {
    places.insert(values.count)
    values.append(value)
    version = nil
  }

  /// Notes that the latest change was made.
  mutating func confirm(_ version: UInt64) {
    places = [values.count - 1]
    self.version = values.last == 0 ? nil : version
  }

  /// Notes what a reader has found. Later readers do not find older values.
  ///
  /// - Returns: false when the entry cannot have had this value.
  mutating func note(_ value: UInt8, by reading: Reading) -> Bool {
    let found = reading.places.union(reading.end..<values.count).filter { values[$0] == value }
    guard let earliest = found.min() else { return false }
    places = places.filter { $0 >= earliest }
    return true
  }
}
