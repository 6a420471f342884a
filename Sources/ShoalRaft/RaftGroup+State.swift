import Shoal

/// Snapshots, restores and checksums. One of these jobs runs at a time.
extension RaftGroup {
  /// Whether the state may be read and changed.
  var isServing: Bool { !consensus.checks.hasDiverged && !consensus.checks.isRestoring && !consensus.hasNewSnapshot }

  /// Notes that a blank entry was applied, at which all replicas compute a checksum.
  mutating func requestChecksum(in context: inout ComponentContext) {
    if jobs != nil { return pendingCheck = applied }
    guard consensus.log.snapshot.state.count <= 256 << 10 else {
      return warnUncompared(
        "its state has over 256 KiB; set hasValueSemantics, if a copy of the machine shares nothing", &context)
    }
    start(StateJob(.checksum, on: applied), in: &context)
  }

  mutating func restoreIfDue(in context: inout ComponentContext) {
    guard !isJobRunning, consensus.hasNewSnapshot || consensus.checks.repair != nil else { return }
    let kind: StateJob<Machine>.Kind =
      consensus.checks.repair.take().map { .repair($0) } ?? .restore(consensus.log.snapshot)
    consensus.hasNewSnapshot = false
    (consensus.checks.own, consensus.checks.isRestoring, pendingCheck) = (nil, true, nil)
    start(StateJob(kind, on: applied), in: &context)
  }

  /// Starts a snapshot once the log is larger than the last one, so that snapshots cost a fixed share of all writes
  /// (§5.1.2), or when a follower needs it for a repair. Otherwise starts a checksum that waits.
  mutating func encodeIfDue(in context: inout ComponentContext) {
    guard !isJobRunning, isServing else { return }
    let (index, last) = (applied.index, consensus.log.snapshot.index)
    let isLarge = applied.growth >= max(consensus.configuration.snapshotThreshold, consensus.log.snapshot.state.count)
    let isNeeded = consensus.snapshotForRepair.map { $0 > last && $0 <= index && applied.growth > 0 } ?? false
    if let state = pendingCheck.take() {
      start(StateJob(.checksum, on: state), in: &context)
    } else if isLarge || isNeeded, let term = consensus.log.term(at: index) {
      applied.growth = 0
      let snapshot = Snapshot(index: index, term: term, list: consensus.log.list(at: index))
      start(StateJob(.snapshot(snapshot), on: applied), in: &context)
    }
  }

  /// Where jobs run off the event loop; nil if they cannot.
  private var jobs: AsyncStream<StateJob<Machine>>.Continuation? { applied.isCopyable ? host?.jobs : nil }

  private mutating func start(_ job: StateJob<Machine>, in context: inout ComponentContext) {
    isJobRunning = true
    guard jobs?.yield(job) == nil else { return }
    var job = job
    job.run()
    finish(job, in: &context)
  }

  mutating func finish(_ job: StateJob<Machine>, in context: inout ComponentContext) {
    isJobRunning = false
    guard !job.isShared else {
      (applied.isCopyable, pendingCheck) = (false, nil)
      context.warn(
        "the Raft state has come to hold class instances, so its snapshots block the event loop; "
          + "set hasValueSemantics to true if they never change")
      // The snapshot is due again, and is made on the event loop.
      if case .snapshot = job.kind { applied.growth = Int.max / 2 }
      return
    }
    switch (job.kind, job.error) {
    case (.restore, let error?): halt(because: error, in: &context)
    case (.repair, let error?):
      guard applied.isCopyable else { return halt(because: error, in: &context) }
      (consensus.checks.isRestoring, consensus.checks.hasDiverged, consensus.checks.isComparable) = (
        false, false, false
      )
      context.warn(
        "this Raft replica cannot read the leader's snapshot, so it keeps its own state, and is not compared until it "
          + "restarts; raise machineVersion in a release that changes the state: \(error)")
    case (.restore, nil), (.repair, nil):
      if case .repair(let snapshot) = job.kind, !consensus.hasNewSnapshot {
        consensus.log.compact(to: snapshot, in: &context)
      }
      (applied, consensus.checks.own) = (job.state, job.checksum)
      (consensus.checks.isRestoring, consensus.checks.hasDiverged) = (false, false)
      // The snapshot may hide commands of this replica. Their repetitions get the outputs from the sessions.
      calls.repeatAll()
    case (.snapshot, let error?):
      context.warn("the state machine cannot make a snapshot, so the Raft log keeps growing: \(error)")
    case (.snapshot(let snapshot), nil):
      guard isServing else { return }
      applied.unknown = job.state.unknown
      consensus.log.compact(to: snapshot, in: &context)
    case (.checksum, _):
      if isServing { consensus.checks.own = job.checksum }
      if job.checksum == nil { warnUncompared("its state has no checksum; implement checksum(ofSnapshot:)", &context) }
    }
  }

  /// Says once that a difference between this replica and the others would go unnoticed.
  private mutating func warnUncompared(_ reason: String, _ context: inout ComponentContext) {
    guard !exchange(&hasWarnedUncompared, with: true) else { return }
    context.warn("this Raft replica is not compared with the others, because \(reason)")
  }
}
