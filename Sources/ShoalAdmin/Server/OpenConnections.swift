#if Tools
package import NIOCore
import Synchronization

/// Knows whether a connection is in use.
package protocol IdleConnection: AnyObject, Sendable {
  /// Closes the connection if it has been idle since the previous call. Call it on the channel's event loop.
  func closeIfStillIdle(_ channel: any Channel)
}

/// The connections of one port. While all are taken, it closes the idle ones, so that they cannot keep probes and
/// renewals out.
package final class OpenConnections: Sendable {
  /// Time for which a connection must be idle before it is closed to make room.
  private static let idleTime = Duration.seconds(1)

  private struct State {
    var connections: [ObjectIdentifier: (handler: any IdleConnection, channel: any Channel)] = [:]
    var isMakingRoom = false
  }

  private let limit: Int
  private let state = Mutex(State())

  /// - Parameter limit: the number of connections at which the port accepts no further one.
  package init(limit: Int) { self.limit = limit }

  /// Counts a connection until it closes.
  package func add(_ handler: any IdleConnection, of channel: any Channel) {
    let id = ObjectIdentifier(handler)
    let hasFilled = state.withLock { state in
      state.connections[id] = (handler, channel)
      return state.connections.count >= limit && !exchange(&state.isMakingRoom, with: true)
    }
    channel.closeFuture.whenComplete { _ in self.state.withLock { $0.connections[id] = nil } }
    if hasFilled { Task.detached { await self.makeRoom() } }
  }

  private func makeRoom() async {
    while true {
      let crowd = state.withLock { state in
        state.isMakingRoom = state.connections.count >= limit
        return state.isMakingRoom ? Array(state.connections.values) : []
      }
      guard !crowd.isEmpty else { return }
      for (handler, channel) in crowd { channel.eventLoop.execute { handler.closeIfStillIdle(channel) } }
      try? await Task.sleep(for: Self.idleTime)
    }
  }
}
#endif
