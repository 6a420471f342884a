/// The member whose state a `StateWriter` writes. Confined to the event loop.
protocol StateWriterDelegate: AnyObject, Sendable {
  var reporter: Reporter { get }

  /// Records why this member's state cannot be written to disk; nil when it can be written again.
  func noteStateFailure(_ failure: String?, of consequence: String)
  /// Called when the member's votes and epochs are safe from a crash.
  func memoryWritten(_ version: UInt64)
  /// Called when the operator's drain, or its end, is safe from a crash.
  func drainWritten(_ version: UInt64)
  /// Called when the state of a component, a state machine beside membership, is safe from a crash.
  func componentWritten(_ version: UInt64, of name: String)
}
