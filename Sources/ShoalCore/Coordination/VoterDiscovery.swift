/// A member's questions to others about the voters, while it knows too few of them or none.
struct VoterDiscovery {
  /// How long a member waits before it asks for the list of voters again.
  static let interval = Nanoseconds.milliseconds(500)
  /// The number of random members that get a question.
  static let askedLimit = 3

  private var voters: (sequence: UInt32, againAt: Instant)?
  /// The number of the latest question whether the cluster has had a coordinator before.
  private var past: UInt32?
  /// For how many probe periods this member has been next to choose the first voters, in place of the founder.
  private var periodsAsSuccessor = 0

  /// Returns the pending question for the list of voters, or a new one when its time has come.
  mutating func askForVoters(in context: inout EngineContext) -> (
    sequence: UInt32, againAt: Instant, isNew: Bool
  ) {
    if let voters, context.now < voters.againAt { return (voters.sequence, voters.againAt, false) }
    let (sequence, againAt) = (context.drawSequence(), context.now + Self.interval)
    voters = (sequence, againAt)
    return (sequence, againAt, true)
  }

  func asksForVoters(_ sequence: UInt32) -> Bool { voters?.sequence == sequence }
  mutating func votersAnswered() { voters = nil }

  mutating func askForPast(in context: inout EngineContext) -> UInt32 {
    let sequence = context.drawSequence()
    past = sequence
    return sequence
  }

  func asksForPast(_ sequence: UInt32) -> Bool { past == sequence }

  /// Counts a probe period as the founder's successor, and returns the number so far.
  mutating func countSuccession() -> Int {
    periodsAsSuccessor += 1
    return periodsAsSuccessor
  }

  mutating func resetSuccession() { periodsAsSuccessor = 0 }
}
