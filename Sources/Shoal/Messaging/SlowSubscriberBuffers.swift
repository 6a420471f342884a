import ShoalCore
import Synchronization

/// Publications that wait for their subscribers outside of the publishers' flow-control windows, because their topics
/// skip slow subscribers.
final class SlowSubscriberBuffers: Sendable {
  typealias Flow = MessageReceiver.Flow
  typealias Published = MessageReceiver.Published

  private struct Buffer {
    /// Orders buffers of equal size.
    let number: Int
    var waiting = Fifo<Published>()
    var byteCount = 0
    /// The number of publications that were dropped before the first waiting one, with those that they had to report.
    var dropped: UInt64 = 0

    mutating func popFirst() -> Published? {
      guard let first = waiting.popFirst() else { return nil }
      byteCount -= SlowSubscriberBuffers.byteCount(of: first)
      return first
    }
  }

  private struct State {
    var buffers: [Flow: Buffer] = [:]
    var byteCount = 0
    var bufferCount = 0
  }

  /// Capacity of all buffers together, in bytes. Beyond it, the largest buffer drops its oldest publications.
  private static let byteLimit = 16 << 20

  private let state = Mutex(State())

  func contains(_ flow: Flow) -> Bool { state.withLock { !$0.buffers.isEmpty && $0.buffers[flow] != nil } }

  /// Adds publications. Returns true if their buffer is new, so that a task has to call `next` until it returns nil.
  func add(_ publications: [Published], to flow: Flow) -> Bool {
    state.withLock { state in
      let isNew = state.buffers[flow] == nil
      if isNew {
        state.bufferCount += 1
        state.buffers[flow] = Buffer(number: state.bufferCount)
      }
      for published in publications {
        state.buffers[flow]?.waiting.append(published)
        state.buffers[flow]?.byteCount += Self.byteCount(of: published)
        state.byteCount += Self.byteCount(of: published)
      }
      while state.byteCount > Self.byteLimit, Self.dropOldest(in: &state) {}
      return isNew
    }
  }

  /// Returns the next publication of a flow, and how many were dropped before it. Removes an empty buffer.
  func next(in flow: Flow) -> (published: Published, dropped: UInt64)? {
    state.withLock { state in
      guard let first = state.buffers[flow]?.popFirst(), let dropped = state.buffers[flow]?.dropped else {
        state.buffers[flow] = nil
        return nil
      }
      state.buffers[flow]?.dropped = 0
      state.byteCount -= Self.byteCount(of: first)
      return (first, dropped)
    }
  }

  func removeAll() { state.withLock { $0 = State() } }

  /// Each buffer keeps its newest publication, which reports the dropped ones.
  private static func dropOldest(in state: inout State) -> Bool {
    let largest = state.buffers.lazy.filter { $0.value.waiting.count > 1 }.max {
      ($0.value.byteCount, $0.value.number) < ($1.value.byteCount, $1.value.number)
    }?.key
    guard let largest, let oldest = state.buffers[largest]?.popFirst(), let dropped = state.buffers[largest]?.dropped
    else { return false }
    state.byteCount -= byteCount(of: oldest)
    state.buffers[largest]?.dropped = dropped.addingSaturated(oldest.missed).addingSaturated(1)
    return true
  }

  /// Beside its payload, a waiting publication takes about 256 bytes.
  private static func byteCount(of published: Published) -> Int { published.publication.payload.count + 256 }
}
