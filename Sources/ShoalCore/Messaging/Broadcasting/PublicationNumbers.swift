/// Numbers a member's publications, and tracks from which number on each other member gets them.
struct PublicationNumbers {
  /// Number of the next publication, from 1.
  private(set) var next: UInt64 = 1
  /// Number of the next publication that this member sends as sequencer. The separate range leaves no gaps in `next`.
  private var nextOrdered: UInt64 = 1 << 63
  /// Number of the last publication to a topic of the application; 0 for none.
  private var lastOfApplication: UInt64 = 0
  /// For each member, the first publication that it gets since it joined or came back.
  private var firstOf: [NodeID: UInt64] = [:]
  /// Members that have died or left and are still remembered, each with the first publication that it may lack.
  private var absent: [NodeID: UInt64] = [:]
  /// Members that have come back, and are being told that they have missed publications.
  private var resuming: Set<NodeID> = []
  /// For each member that is being told its first number, the number of that message. Only one is sent at a time, so
  /// that a member that does not read costs no more memory.
  private var answering: [NodeID: UInt64] = [:]

  mutating func take(for topic: Topic) -> UInt64 {
    if !topic.isInternal { lastOfApplication = next }
    return exchange(&next, with: next + 1)
  }

  mutating func takeOrdered() -> UInt64 { exchange(&nextOrdered, with: nextOrdered + 1) }

  mutating func target(_ member: NodeID, of number: UInt64) -> BroadcastTarget {
    let first = firstOf[member] ?? number
    firstOf[member] = first
    return BroadcastTarget(id: member, first: first)
  }

  /// Notes that a member never gets a publication. It is told to begin with a later one, so that it does not wait.
  mutating func skip(_ number: UInt64, for member: NodeID) {
    if let first = firstOf[member] { firstOf[member] = max(first, number + 1) }
  }

  // MARK: Telling a member its first number

  /// The first number for a member, and whether it has missed earlier ones; nil while an answer is on its way.
  func answer(for member: NodeID) -> (first: UInt64, isResuming: Bool)? {
    answering[member] == nil ? (firstOf[member] ?? next, resuming.contains(member)) : nil
  }

  mutating func noteAnswer(_ message: UInt64, to member: NodeID) { answering[member] = message }

  /// Handles the outcome of any message, and returns whether it was an answer that the member still needs.
  @discardableResult
  mutating func answerEnded(_ message: UInt64, to member: NodeID, isDelivered: Bool) -> Bool {
    guard answering[member] == message else { return false }
    answering[member] = nil
    if isDelivered { resuming.remove(member) }
    return resuming.contains(member)
  }

  // MARK: Members that go and come back

  func isAbsent(_ member: NodeID) -> Bool { absent[member] != nil }

  mutating func gone(_ member: NodeID) {
    // A member that was still to be told of missed publications is told after its next return.
    absent[member] = resuming.remove(member) != nil ? 1 : absent[member] ?? next
    (firstOf[member], answering[member]) = (nil, nil)
  }

  /// Notes that an absent member may lack a publication.
  mutating func missed(_ number: UInt64, by member: NodeID) { absent[member] = min(absent[member] ?? .max, number) }

  /// Returns whether the member has missed publications of the application, which it must be told.
  mutating func came(_ member: NodeID) -> Bool {
    guard let firstMissed = absent.removeValue(forKey: member), firstMissed <= lastOfApplication else { return false }
    resuming.insert(member)
    return true
  }

  mutating func forget(_ member: NodeID) { absent[member] = nil }
}
