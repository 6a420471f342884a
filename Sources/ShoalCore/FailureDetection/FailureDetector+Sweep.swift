/// A member's search for further victims after a failure that may have hit most of the cluster.
struct ProbeSweep {
  /// The members that were heard lately, as helpers for probes.
  struct Survivors {
    /// Capacity. When it is full, the oldest entry is dropped.
    private static let limit = 16
    private(set) var latest: [NodeID] = []

    mutating func note(_ id: NodeID) {
      guard !latest.contains(id) else { return }
      if latest.count == Self.limit { latest.removeFirst() }
      latest.append(id)
    }
  }

  /// Number of members that are probed first, to find out whether most have failed.
  static let sampleSize = 16
  /// Most probes of a sweep that run at once.
  static let probeLimit = 64
  /// Time between two steps of a sweep.
  static let interval = Nanoseconds.milliseconds(25)
  /// How long a sweep is remembered after its last probe. No other sweep begins meanwhile.
  static let memory = Nanoseconds.seconds(2)

  /// The members that were not probed yet, in random order. Those in the first victim's region are probed first.
  var remaining: [NodeID]
  /// The members that were probed first.
  var sample: [NodeID] = []
  var started = 0
  /// Whether the first victim has refused connections. Otherwise it was silent, and silence counts as a failure too.
  let isRefusal: Bool
  /// How many members have failed their probes, including the first victim.
  var failures = 1
  var survivors = Survivors()
  /// Whether most of the probed members have failed.
  var isMassFailure = false
  var isOver = false

  /// Whether the failures so far are those of most members: half if they refuse connections, and three quarters if they
  /// are silent. Silence may be this member's own fault, so it counts only while another member answers.
  func showsMassFailure(running: Int) -> Bool {
    let concluded = started - running
    guard !isRefusal else { return failures >= 2 && 2 * failures > concluded }
    return !survivors.latest.isEmpty && failures > Self.sampleSize / 2 && 4 * failures > 3 * concluded
  }
}

/// Treats a mass failure as one event: a survivor probes all other members at once, instead of one in each period.
///
/// ```
/// a member is gone, and half of the helpers are silent ─▶ probe a sample ─▶ most fail ─▶ probe the rest
/// ```
/// The members that answer serve as witnesses. If none answers, the refusals alone are enough, but only for this
/// member's own view: a firewall on its own machine would look the same.
extension FailureDetector {
  /// Counts a failed probe for the sweep, or begins a sweep if the probe points to a mass failure.
  mutating func noteForSweep(_ probe: Probe, in context: inout EngineContext) {
    let isRefusal = probe.stream == .refusedTwice
    guard isRefusal || probe.region == nil else { return }
    if probe.purpose == .sweep, isRefusal || sweep?.isRefusal == false { sweep?.failures += 1 }
    // A firewall between regions may refuse connections too, and a cut gets `crossRegionTimeout`.
    guard probe.region == nil || context.homeCount == 1 else { return }
    // Silence may be a short outage, or this process may be overloaded. So it counts only at the end of a suspicion.
    guard sweep == nil, isRefusal || probe.purpose == .final && probe.stream.isSilent && context.patience == 0,
      context.uses([.adaptiveTimeout, .shortWindow]), !probe.helpers.isEmpty, 2 * probe.nackCount <= probe.helpers.count
    else { return }
    var (near, far) = ([NodeID](), [NodeID]())
    for index in context.members.living where index != context.members.myIndex {
      let id = context.members.id(index)
      guard id != probe.target else { continue }
      if context.farRegion(of: index) == probe.region { near.append(id) } else if isRefusal { far.append(id) }
    }
    context.random.shuffle(&near)
    context.random.shuffle(&far)
    let others = far + near
    sweep = ProbeSweep(remaining: others, isRefusal: isRefusal)
    for helper in probe.helpers.indices where probe.hasNacked(helper) { sweep?.survivors.note(probe.helpers[helper]) }
    context.timers.set(.sweep, at: context.now)
  }

  /// Suspects the target of a sweep's failed probe, if the probe is evidence against it.
  mutating func sweepFailed(_ index: SlotIndex, _ probe: Probe, in context: inout EngineContext) {
    guard probe.stream == .refusedTwice || sweep?.isRefusal == false && sweep?.isMassFailure == true else { return }
    accuse(index, after: probe, in: &context)
  }

  /// Starts the next probes of the sweep, or ends it.
  mutating func sweepDue(in context: inout EngineContext) {
    guard var current = sweep.take(), !current.isOver, context.phase == .admitted else { return }
    let running = probes.entries.count { $0.purpose == .sweep }
    if !current.isMassFailure, current.showsMassFailure(running: running) {
      current.isMassFailure = true
      // Only refusals in this member's region have counted as evidence so far.
      current.remaining += current.sample.filter { !current.isRefusal || context.farRegion(of: $0) != nil }
    }
    // The failure may end at the border of a region.
    if current.isMassFailure, current.started - running > 4 * current.failures { current.remaining = [] }
    var room =
      current.isMassFailure
      ? ProbeSweep.probeLimit - running : ProbeSweep.sampleSize - current.started
    var targets: [SlotIndex] = []
    while room > 0, probes.entries.count + targets.count < ProbeTable.limit, let id = current.remaining.popLast() {
      guard let index = context.members.find(id), context.members.status(index).isLiving else { continue }
      targets.append(index)
      room -= 1
    }
    current.started += targets.count
    if !current.isMassFailure { current.sample += targets.map { context.members.id($0) } }
    current.isOver = running == 0 && targets.isEmpty && (current.remaining.isEmpty || !current.isMassFailure)
    if current.isOver { current.remaining = [] }
    sweep = current
    for target in targets { startProbe(target, for: .sweep, in: &context) }
    if current.isOver, current.isMassFailure, current.survivors.latest.isEmpty { buryRefusing(in: &context) }
    // The suspicions that the sweep has raised need its survivors as witnesses.
    let memory =
      ProbeSweep.memory
      + (current.isMassFailure && !current.isRefusal ? 3 * context.settings.toleratedFreeze : 0)
    context.timers.set(.sweep, at: context.now + (current.isOver ? memory : ProbeSweep.interval))
  }

  /// Declares the members dead that refuse connections, when no witness is left. Other members do not believe this.
  private mutating func buryRefusing(in context: inout EngineContext) {
    for subject in suspicions.subjects {
      guard let suspicion = suspicions[subject], suspicion.role == .accuser,
        suspicion.evidence.paths.contains(.refused),
        let index = context.members.find(subject)
      else { continue }
      declareDead(index, because: .unwitnessed, in: &context)
    }
  }
}
