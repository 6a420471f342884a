package import NIOCore
package import ShoalCore
import Synchronization

/// The owner of a timer on an event loop.
package protocol LoopTimerOwner: AnyObject {
  /// Called when the owner's timer fires, on time or late.
  func timerFired()
}

/// The timers of all engines that share an event loop, one for each engine. The loop itself has a single timer, for the
/// earliest of them.
///
/// A loop runs everything that is due before it returns to its sockets. On an overloaded loop with many members, timers
/// would follow timers, and answers of other members would never be read. So after `limit`, the remaining timers wait
/// for `pause` while the loop reads its sockets. Timers fire at whole milliseconds, so that several of them need one
/// wake-up. Confined to its loop, except for `shared`.
package final class LoopTimers: NIOScheduledCallbackHandler, @unchecked Sendable {
  private let eventLoop: any EventLoop
  private let clock: () -> Instant
  private var deadlines = DeadlineHeap()
  private var owners: [(any LoopTimerOwner)?] = []
  /// Numbers of removed owners of timers, free for new owners.
  private var vacant: [Int] = []
  private var callback: NIOScheduledCallback?
  private var callbackDue: Instant?
  /// The end of the current `pause`, before which no timer fires.
  private var resumesAt = Instant.zero
  private var isFiring = false

  /// Longest time for which timers run without a break. After it, the remaining timers wait for `pause`.
  package static let limit = Nanoseconds.milliseconds(50)
  /// Break in which no timer fires, so that the loop reads its sockets.
  package static let pause = Nanoseconds.milliseconds(1)

  /// The loop wakes up for timers at multiples of this, except after a `pause`.
  package static let resolution = Nanoseconds.milliseconds(1)

  private struct Entry {
    weak var timers: LoopTimers?
  }

  private static let all = Mutex<[ObjectIdentifier: Entry]>([:])

  /// - Parameter clock: returns the current time; it must run as fast as the loop's own clock.
  package init(on eventLoop: any EventLoop, clock: @escaping () -> Instant) {
    self.eventLoop = eventLoop
    self.clock = clock
  }

  /// Returns the timers that all members on a loop share.
  static func shared(by loop: any EventLoop, clock: @escaping @Sendable () -> Instant) -> LoopTimers {
    all.withLock { all in
      let name = ObjectIdentifier(loop)
      if let timers = all[name]?.timers { return timers }
      let timers = LoopTimers(on: loop, clock: clock)
      all = all.filter { $0.value.timers != nil }
      all[name] = Entry(timers: timers)
      return timers
    }
  }

  /// Adds the owner of a timer, and returns the number that identifies it until its removal.
  package func add(_ owner: any LoopTimerOwner) -> Int {
    guard let number = vacant.popLast() else {
      owners.append(owner)
      return owners.count - 1
    }
    owners[number] = owner
    return number
  }

  package func remove(_ number: Int) {
    cancel(number)
    owners[number] = nil
    vacant.append(number)
  }

  /// Returns the deadline of an owner's timer; nil when none is set.
  package func deadline(of number: Int) -> Instant? { deadlines.deadline(of: number) }

  /// Sets the time at which an owner's timer fires, in place of the present one.
  package func set(_ number: Int, to deadline: Instant) {
    deadlines.set(number, to: deadline)
    arm()
  }

  package func cancel(_ number: Int) {
    deadlines.remove(number)
    arm()
  }

  package func handleScheduledCallback(eventLoop: some EventLoop) {
    // This callback may have been cancelled and replaced already, because the event loop cannot cancel a callback that
    // is about to run. The replacement is not needed now.
    callback?.cancel()
    callback = nil
    isFiring = true
    let begin = clock()
    var now = begin
    while now.since(begin) <= Self.limit, let number = deadlines.popDue(at: now) {
      owners[number]?.timerFired()
      now = clock()
    }
    isFiring = false
    if now.since(begin) > Self.limit { resumesAt = now + Self.pause }
    arm()
  }

  private func arm() {
    guard !isFiring else { return }
    let due = deadlines.first.map { max($0.roundedUp(to: Self.resolution), resumesAt) }
    if callback != nil, callbackDue == due { return }
    callback?.cancel()
    callback = nil
    callbackDue = due
    guard let due else { return }
    // Scheduling throws only when the event loop has shut down, and its members with it.
    callback = try? eventLoop.scheduleCallback(in: .nanoseconds(Int64(clamping: due.since(clock()))), handler: self)
  }
}
