/// Keeps the term of a coordinator that should step down until its jobs have ended, so that they do not overlap with its
/// successor's. A job is a task that holds a fencing token.
///
/// ```
/// another member should coordinate ─▶ drained? jobs run on until the timeout ─▶ jobs are cancelled ─▶ the term ends
/// ```
extension Coordination {
  /// What becomes of the jobs of this member's term.
  enum JobState: Equatable {
    case running
    /// The jobs are cancelled. The term lasts until they have ended, or until this time.
    case ending(Instant)
    /// The term does not wait for the jobs.
    case abandoned
  }

  /// Longest wait for cancelled jobs. After it, the successor begins although they still run.
  private static let jobPatience = Nanoseconds.seconds(5)

  /// Whether this member stays coordinator even if it is no longer chosen: it has jobs, and no other member claims to
  /// coordinate. A member that leaves has waited for its jobs before.
  func keepsTermForJobs(in context: borrowing EngineContext) -> Bool {
    // This is called for each packet, so the rarest condition comes first.
    openTokens > 0 && jobs != .abandoned && context.members.me.reign != nil
      && !context.members.me.flags.contains(.leaving)
      && !context.members.table.coordination.claimants.contains { $0 != context.members.myIndex }
  }

  /// The time until which this member waits for its cancelled jobs; nil if it does not.
  var jobsDue: Instant? { if case .ending(let due) = jobs { due } else { nil } }

  /// Cancels the jobs when another member should coordinate, unless the timeout of a drain still runs.
  ///
  /// - Parameter isChosen: whether this member should go on coordinating.
  mutating func followJobs(isChosen: Bool, in context: inout EngineContext) {
    if isChosen {
      jobs = .running
    } else if jobs == .running, operators.drainDue == nil, keepsTermForJobs(in: context) {
      jobs = .ending(context.now + Self.jobPatience)
      awaitJobs(in: &context)
    }
  }

  /// Ends the wait for cancelled jobs when its time is over.
  mutating func awaitJobs(in context: inout EngineContext) {
    guard let due = jobsDue else { return }
    guard due <= context.now else { return armCoordination(at: due, in: &context) }
    jobs = .abandoned
    if openTokens > 0 { context.outbox.warnings.append(.jobsAbandoned) }
  }
}
