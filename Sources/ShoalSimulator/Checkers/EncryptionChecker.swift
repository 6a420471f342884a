/// Checks sealed datagrams: no nonce repeats, no datagram is taken twice, tampering gains nothing, and unknown senders
/// get no more bytes than they sent.
package struct EncryptionChecker {
  /// A sender's handle (the half of its ID that datagrams carry) and salt. Under each pair, the counter of encrypted
  /// datagrams must rise, so that no nonce repeats.
  private struct Stream: Hashable {
    let handle: UInt64
    let salt: UInt64
  }

  private struct Taken: Hashable {
    let receiver: Int32
    let stream: Stream
    let counter: UInt64
  }

  // The highest counter that each sender has used under one salt. Never iterated, since the order of dictionaries
  // differs between runs.
  private var highest: [Stream: UInt64] = [:]
  private var taken: Set<Taken> = []

  package init() {}

  /// Checks a newly encrypted datagram. Under one sender's handle and salt, the counter must rise, so that no nonce
  /// repeats.
  package mutating func sealed(handle: UInt64, salt: UInt64, counter: UInt64) -> InvariantViolation? {
    let stream = Stream(handle: handle, salt: salt)
    let before = highest.updateValue(counter, forKey: stream) ?? 0
    guard counter <= before else { return nil }
    return InvariantViolation(
      invariant: .noNonceRepeats, sentence: "it sealed under counter \(counter) after \(before), with one salt")
  }

  /// Checks a datagram whose contents were handed to the engine: it must be neither a replay nor tampered with.
  package mutating func opened(
    by receiver: Int32, handle: UInt64, salt: UInt64, counter: UInt64, mustNotOpen: Bool
  ) -> InvariantViolation? {
    if mustNotOpen {
      return InvariantViolation(
        invariant: .tamperingChangesNothing, sentence: "it took a datagram that was tampered with")
    }
    let entry = Taken(receiver: receiver, stream: Stream(handle: handle, salt: salt), counter: counter)
    guard !taken.insert(entry).inserted else { return nil }
    return InvariantViolation(invariant: .tamperingChangesNothing, sentence: "it took one datagram twice")
  }

  /// Checks that an answer to an unknown sender is not longer than the datagram that it answers.
  package func answered(_ received: Int, with sent: Int) -> InvariantViolation? {
    guard sent > received else { return nil }
    return InvariantViolation(
      invariant: .withinBudget, sentence: "it answered \(received) bytes of an unknown sender with \(sent)")
  }
}
