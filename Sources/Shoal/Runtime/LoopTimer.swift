import ShoalCore

/// The timer of one member or client, among the timers of its event loop. Confined to that loop.
package struct LoopTimer {
  private let timers: LoopTimers
  private let number: Int

  /// Adds a timer, which keeps its owner alive until `remove()`.
  package init(for owner: any LoopTimerOwner, among timers: LoopTimers) {
    self.timers = timers
    number = timers.add(owner)
  }

  func set(to deadline: Instant) {
    if timers.deadline(of: number) != deadline { timers.set(number, to: deadline) }
  }

  func remove() { timers.remove(number) }
}
