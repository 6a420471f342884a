import ShoalCore
import ShoalSecurity
import Synchronization

/// The counters and events of a member or client, for readers on any thread.
final class EventPublisher: Sendable {
  struct State: Sendable {
    var security = SecurityCounters()
    var transport = TransportCounters()
    var times = ObservedTimes.Totals()
    /// The latest failure of each seed node, until this process is a member. The newest is last, and 64 are kept.
    var joinFailures: [JoinFailure] = []
    /// The reasons why state cannot be written to disk, each under a text that says what this member cannot do
    /// meanwhile.
    var stateFailures: [String: String] = [:]
    var check = HealthCheckFacts()
    /// What an operator has said about this member's drain; nil while it is not drained.
    var drain: DrainNote?
    /// The number of changes of a drain that persists, and how many of them are on disk.
    var drainVersions: (latest: UInt64, written: UInt64) = (0, 0)
    /// Why the settings that the next start would read are invalid; nil if they are not known to be.
    var settingsFailure: String?
    /// The clusters that this worker has moved from, the latest four.
    var formerClusters: [ClusterUID] = []
    /// What dead members that still run differ in from this one, such as `key`.
    var mismatches: [NodeID: String] = [:]
    /// Returns the events that this member has recorded; nil without a control API.
    var history: (@Sendable () -> [UInt8])?
    var backpressure = SlowSubscriberStatus()
    /// The errors of the coordinator's jobs that do not run now, oldest first.
    var jobFailures: [JobFailure] = []
    /// The number of calls of `whileCoordinating` that have not returned.
    var jobCount = 0
    /// The latest term whose coordinator was asked whether it has a job.
    var checkedTerm: Reign?
    /// The tags of the pools about whose dead members this member keeps asking others.
    var heldPools: Set<[String: String]> = []
    /// The revision of the member table up to which events were published.
    var membersRevision: UInt64 = 0
    /// Whether this process is admitted, and has the list of members.
    var hasJoined = false
    var isStopped = false
    var stopReason: MeshStopReason?
    fileprivate var readers: [WeakMailbox] = []
  }

  /// Identifies a job of the coordinator.
  enum Job: Hashable {
    /// A job that ends at an error, by the place of its call. A new call from that place replaces it.
    case once(String)
    /// A job that runs again after an error, by its task.
    case retried(TaskIdentity)
  }

  struct JobFailure: Sendable {
    let job: Job
    let error: String
  }

  fileprivate struct WeakMailbox: Sendable {
    weak var mailbox: MemberEventMailbox?
    let followsDoubts: Bool
  }

  /// When this process began to look for its cluster, in milliseconds since 1970.
  let startedAt: UInt64
  let memberLists = MemberLists()
  let doubt = ViewCache<Bool>()
  let trustedMembers = ViewCache<[Member]>()
  let poolHistory = ViewCache<PoolHistory>()
  let shownPools = PoolCache()
  let dropouts = PoolDropouts()
  let pools: CandidatePools
  let load = CPUUsageMeter()
  let results = ComponentResults()
  private let state = Mutex(State())

  init(startedAt: UInt64, poolRule: PoolRule) {
    (self.startedAt, pools) = (startedAt, CandidatePools(rule: poolRule))
  }

  func read<Value: Sendable>(_ body: @Sendable (borrowing State) -> Value) -> Value {
    state.withLock { body($0) }
  }

  /// Publishes the counters and then the events of one engine step, atomically.
  func publish(_ events: [MeshEvent], update: (inout State) -> Void) {
    if !events.isEmpty { pools.follow(events) }
    state.withLock { state in
      update(&state)
      guard !events.isEmpty else { return }
      for case .stopped(let reason) in events { state.stopReason = reason }
      for reader in state.readers { reader.mailbox?.put(events) }
      state.readers.removeAll { $0.mailbox?.isFinished ?? true }
    }
  }

  /// Tells readers of member lists that the doubted members may have changed. No public event stands for that.
  func wakeForDoubts() {
    state.withLock { for reader in $0.readers where reader.followsDoubts { reader.mailbox?.wake() } }
  }

  func finish() {
    results.finish()
    state.withLock { state in
      for reader in state.readers { reader.mailbox?.finish() }
      state.readers.removeAll()
    }
  }

  /// Subscribes a reader to the events. A change that the member lists do not show after this call follows as an event.
  ///
  /// - Parameter followsDoubts: whether `wakeForDoubts()` wakes the reader. It must not pass its events on.
  func subscribe(followsDoubts: Bool = false) -> MemberEventMailbox {
    let mailbox = MemberEventMailbox()
    state.withLock { state in
      guard !state.isStopped else { return mailbox.finish() }
      state.readers.append(WeakMailbox(mailbox: mailbox, followsDoubts: followsDoubts))
    }
    return mailbox
  }
}
