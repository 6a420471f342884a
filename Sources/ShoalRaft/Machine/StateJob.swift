/// Work that takes time in proportion to the whole state. It runs on a copy, so it can run off the event loop.
struct StateJob<Machine: RaftStateMachine>: Sendable {
  enum Kind {
    /// Fills in the snapshot's state.
    case snapshot(Snapshot)
    case restore(Snapshot)
    /// Restores a snapshot that is not in the log yet.
    case repair(Snapshot)
    case checksum
  }

  private(set) var kind: Kind
  private(set) var state: AppliedState<Machine>
  private(set) var checksum: Checksum?
  private(set) var error: (any Error)?
  /// Whether the copy shares class instances with the machine, which has gone on changing them. Nothing was done then.
  private(set) var isShared = false

  init(_ kind: Kind, on state: AppliedState<Machine>) { (self.kind, self.state) = (kind, state) }

  mutating func run() {
    switch kind {
    case .snapshot, .checksum: isShared = state.isCopyable && !state.machine.hasValueSemantics
    case .restore, .repair: break
    }
    guard !isShared else { return }
    do {
      switch kind {
      case .snapshot(var snapshot):
        snapshot.state = try state.encode()
        kind = .snapshot(snapshot)
      case .restore(let snapshot), .repair(let snapshot): checksum = try state.restore(snapshot)
      case .checksum: checksum = state.checksum()
      }
    } catch { self.error = error }
  }
}
