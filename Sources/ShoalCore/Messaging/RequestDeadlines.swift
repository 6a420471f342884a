/// Deadlines of requests and publications, by message number. The type lives in this module because `TimerTable` is
/// generic: used from another module, it would be slower.
package struct RequestDeadlines {
  private enum Kind: BitwiseCopyable {
    case deadline
  }

  private var timers = TimerTable<Kind>()
  /// Numbers of the messages that a task still waits for.
  private var awaited: Set<SerialNumber> = []

  package init() {}

  /// The next deadline that a task waits for; nil when there is none.
  package var next: Instant? { timers.nextDeadline }

  package mutating func add(_ number: UInt64, at deadline: Instant) {
    awaited.insert(SerialNumber(number))
    timers.set(.deadline, key: number, at: deadline)
  }

  /// Removes the deadline of a message that no task waits for any more, so that the event loop does not wake up for it.
  package mutating func remove(_ number: UInt64) {
    awaited.remove(SerialNumber(number))
    while let first = timers.first, !awaited.contains(SerialNumber(first.key)) { timers.removeFirst() }
  }

  /// Removes the request or publication whose deadline has passed first, and returns its number.
  package mutating func popDue(at now: Instant) -> UInt64? {
    while let number = timers.popDue(at: now)?.key {
      if awaited.remove(SerialNumber(number)) != nil { return number }
    }
    return nil
  }
}
