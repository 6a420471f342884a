import FieldProgram
import Testing

/// The judge of the journals finds each kind of mistake, and none where there is none.
struct JournalJudgeTests {
  private static let start = ContinuousClock.now

  /// A call that takes a second.
  private static func call(_ id: Int, at second: Int, _ outcome: LoggedCall.Outcome?) -> LoggedCall {
    let begin = start + .seconds(second)
    return LoggedCall(
      id: id, caller: "n1", journal: "a", begin: begin, end: outcome.map { _ in begin + .seconds(1) }, outcome: outcome)
  }

  private static let calls: [LoggedCall] = [
    call(1, at: 0, .added(0)), call(2, at: 0, .added(1)), call(3, at: 2, .unknown("its member died")),
    call(4, at: 2, .unknown("its member died")), call(5, at: 2, .refused("too few voters")), call(6, at: 4, .added(3)),
    call(7, at: 4, nil),
  ]

  /// Each entry is a call and the instance that has taken it.
  private static func findings(_ entries: [(Int, Int)], _ calls: [LoggedCall] = calls) -> [String] {
    JournalJudge(calls, ["a": entries.map { JournalEntry(call: $0.0, instance: $0.1) }]).findings
  }

  @Test("calls that may have run are there or not, and all others are as their callers were told")
  func sound() {
    #expect(Self.findings([(1, 1), (2, 1), (3, 2), (6, 2)]) == [])
    #expect(Self.findings([(1, 1), (2, 1), (4, 1), (6, 2), (7, 2), (3, 3)]) == [])
  }

  /// Journals with one mistake each, and what the judge says of it.
  private static let mistakes: [([(Int, Int)], String)] = [
    ([(1, 1), (2, 1), (3, 1)], "call 6 of n1 was acknowledged, and is lost"),
    ([(1, 1), (2, 1), (3, 1), (6, 1), (3, 1)], "call 3 of n1 was made once, and has run 2 times"),
    ([(2, 1), (1, 1), (3, 1), (6, 1)], "call 1 of n1 was told place 0, and stands at 1"),
    ([(1, 1), (2, 1), (5, 1), (6, 1)], "call 5 of n1 has run, although its caller was told that it has not"),
    ([(1, 1), (2, 1), (8, 1), (6, 1)], "a: nothing has made call 8"),
    ([(1, 1), (2, 2), (3, 1), (6, 1)], "a: call 3 was added by a replaced instance"),
  ]

  @Test("each planted mistake is found", arguments: mistakes)
  func planted(entries: [(Int, Int)], finding: String) {
    #expect(Self.findings(entries).contains(finding))
  }

  @Test("a call that stands behind a later one is found, as an outdated instance would leave it")
  func disorder() {
    let calls = [Self.call(1, at: 2, .added(0)), Self.call(2, at: 0, .added(1))]
    #expect(Self.findings([(1, 1), (2, 1)], calls) == ["a: call 2 had ended when call 1 began, and stands behind it"])
  }
}
