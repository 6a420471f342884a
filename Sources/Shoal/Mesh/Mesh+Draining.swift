import ShoalCore

/// An operator's drain, which prepares a member for maintenance.
extension Mesh {
  /// Longest wait for the disk when a drain that persists begins or ends.
  private static let diskPatience = Duration.milliseconds(1_500)

  /// Drains this member until `undrain()` or its next start. It gets no calls, does not coordinate, and hands over its
  /// vote and its partitions. All members see it as `draining`.
  ///
  /// Returns at once. If this member coordinates, its term continues until the jobs of `whileCoordinating` have ended.
  /// After `timeout` they are cancelled, and get 5 s more. `drainProgress` shows the progress. Draining again restarts
  /// the timeout. If no other member may coordinate, the cluster has no coordinator.
  ///
  /// - Parameter timeout: 0 to 1 h. Default 30 s. With 0 the term ends at once, whatever tokens are in use.
  /// - Throws: `MeshError` with code `.invalidConfiguration` for another timeout, `.operationRefused` when this process
  ///   is not a member, `.stopped` when it has stopped.
  public func drain(timeout: Duration = .seconds(30)) async throws(MeshError) {
    try await drain(timeout: timeout, reason: nil, persists: false)
  }

  /// Drains this member as `drain(timeout:)` does. Draining again keeps an earlier reason and `persists`.
  ///
  /// - Parameters:
  ///   - reason: a note for other operators, of at most 256 bytes. `shoal why` shows it.
  ///   - persists: whether the drain lasts through restarts, until `undrain()`. That needs a `stateFile`.
  /// - Throws: `MeshError` as `drain(timeout:)` does, and with code `.invalidConfiguration` for a longer reason or a
  ///   missing state file. After `.diskFailed` the member is drained, and keeps trying to write that down.
  public func drain(timeout: Duration = .seconds(30), reason: String? = nil, persists: Bool = false)
    async throws(MeshError)
  {
    guard timeout >= .zero, timeout <= .seconds(3_600) else {
      throw MeshError(.invalidConfiguration, "the timeout of a drain is \(timeout), but must be 0 to 1 h")
    }
    if let length = reason?.utf8.count, length > DrainNote.reasonLimit {
      throw MeshError(.invalidConfiguration, "the reason has \(length) bytes, but may have \(DrainNote.reasonLimit)")
    }
    guard !persists || configuration.stateFile != nil else {
      throw MeshError(
        .invalidConfiguration,
        "\(myself.name) has no state file, so a drain cannot persist, and none has begun; give it --data-dir (dataDirectory)"
      )
    }
    try await perform(.drain(timeout: Nanoseconds(timeout))) { [driver] in
      driver.noteDrain { DrainNote(reason: reason ?? $0?.reason, persists: persists || $0?.persists == true) }
    }
    try await awaitDrainFile()
  }

  /// Ends an operator's drain of this member. Does nothing on a member that is not drained.
  ///
  /// - Throws: `MeshError` as `drain` does.
  public func undrain() async throws(MeshError) {
    try await perform(.undrain) { [driver] in driver.noteDrain { _ in nil } }
    try await awaitDrainFile()
  }

  private func awaitDrainFile() async throws(MeshError) {
    let version = publisher.read { $0.drainVersions.latest }
    var backoff = RetryBackoff(timeout: Self.diskPatience, clock: clock)
    while publisher.read({ $0.drainVersions.written }) < version {
      guard await !backoff.next() else { continue }
      throw MeshError(
        Task.isCancelled ? .cancelled : .diskFailed,
        "the change applies, but is not on the disk of \(myself.name) yet, so a restart may undo it"
          + (stateFailure.map { ": \($0)" } ?? ""))
    }
  }

  /// The progress of an operator's drain of this member.
  public var drainProgress: DrainProgress {
    let (now, note) = (driver.runtime.monotonic, publisher.read { $0.drain })
    return driver.read { engine in
      DrainProgress(
        isDraining: engine.myself.isDrained, isCoordinator: engine.isCoordinator(at: now),
        openTokens: engine.openTokens,
        timeLeft: engine.drainTimeLeft(at: now).map { .nanoseconds(Int64(clamping: $0)) }, reason: note?.reason,
        persists: note?.persists ?? false)
    }
  }
}

/// The progress of draining a member, which takes it out of leader election.
public struct DrainProgress: Sendable, Hashable {
  /// Whether an operator has taken the member out of leader election.
  public let isDraining: Bool
  /// Whether the member still coordinates.
  public let isCoordinator: Bool
  /// The number of fencing tokens that are still in use.
  public let openTokens: Int
  /// The longest time for which fencing tokens in use can still keep the member coordinating; nil when they do not.
  public let timeLeft: Duration?
  /// The operator's reason for the drain; nil if none was given.
  public let reason: String?
  /// Whether the drain lasts through restarts.
  public let persists: Bool
}
