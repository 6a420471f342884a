#if Tools
package import Shoal

/// What programs in any language may ask of a member. `AdminServer` serves it over HTTP, and ShoalGRPC over gRPC.
package struct ClientAPIService: Sendable {
  /// Longest time that a call may wait for a lock, a job or a placement map, in seconds. A longer wait is refused.
  package static let longestWait = 60

  package let mesh: Mesh
  package let feed: EventFeed
  package let messages: MessagingAPIService
  package let listeners: MessageListeners
  package let stores: StoreAPIService
  package let watches: StoreWatches
  package let locks: LockAPIService
  package let limits: RateLimitAPIService
  package let jobs: JobAPIService
  package let topics: DurableTopicAPIService

  init(for mesh: Mesh) {
    self.mesh = mesh
    feed = EventFeed(mesh)
    listeners = MessageListeners(mesh)
    messages = MessagingAPIService(mesh: mesh, listeners: listeners)
    stores = StoreAPIService(mesh: mesh)
    watches = StoreWatches(mesh)
    locks = LockAPIService(mesh: mesh)
    limits = RateLimitAPIService(mesh: mesh)
    jobs = JobAPIService(mesh: mesh)
    topics = DurableTopicAPIService(mesh: mesh)
  }

  /// Ends all streams of messages and of entries, and accepts no new ones.
  func close() {
    listeners.close()
    watches.close()
  }

  /// The living member with this name, or with a NodeID that begins with it: eight digits at least.
  package func member(_ name: String) throws -> Member { try mesh.livingMember(name) }

  /// Tells where a key is placed.
  ///
  /// - Throws: `AdminFailure` when the cluster does not assign keys to members.
  package func place(of key: String, inStore store: String? = nil) throws -> KeyPlacementReport {
    try requirePlacement()
    return KeyPlacementReport(key, inStore: store, in: mesh)
  }

  /// Reads a time that a client gives.
  ///
  /// - Parameters:
  ///   - seconds: nil for a text that is no number.
  ///   - name: the parameter's name, for the error.
  ///   - text: the parameter's value, for the error.
  /// - Throws: `AdminFailure` when the time is not in the range.
  package static func seconds(
    _ seconds: Double?, in range: ClosedRange<Int>, _ name: String, shown text: String
  ) throws(AdminFailure) -> Duration {
    guard let seconds, (Double(range.lowerBound)...Double(range.upperBound)).contains(seconds) else {
      throw AdminFailure(
        .invalid, "\(name) is \(text), but must be \(range.lowerBound) to \(range.upperBound) seconds.")
    }
    return .seconds(seconds)
  }

  /// Reads the time after which an entry ends, as `seconds` does.
  package static func life(_ seconds: Double?, _ name: String, shown text: String) throws(AdminFailure) -> Duration {
    guard let seconds, seconds > 0, seconds < 1e9 else {
      throw AdminFailure(
        .invalid, "\(name) is \(text), but must be a number of seconds above 0 and below 1000000000.")
    }
    return .seconds(seconds)
  }

  func requirePlacement() throws {
    try mesh.requireJoined()
    guard mesh.placement.isEnabled else {
      let isWorker = mesh.myself.quorumRole == .worker
      let remedy = isWorker ? "ask a server" : "start it with --copies, or ask an agent that has that option"
      throw AdminFailure(.notFound, "Key placement is disabled on this agent; \(remedy).")
    }
  }
}
#endif
