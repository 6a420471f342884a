#if Tools
import ShoalAdmin
import ShoalCore

/// The display of `shoal monitor`, as a value: it takes events, keys, the terminal's size and the time, and gives
/// lines.
///
/// Times are milliseconds since 1970: `now` by the clock of this machine, and the time of an event by the agent's
/// clock.
struct MonitorModel {
  /// One run of a member. Each restart under its name is a new process.
  struct Process {
    let member: MemberReport
    /// Read once, because sorting a large cluster compares each name many times.
    let name: String
    let standing: MemberDisplayStatus
    /// Since when the member has its present state, by the agent's clock; nil if no event has told.
    var since: UInt64?
    /// The evidence for a suspicion or a death.
    var why: String?

    init(member: MemberReport, since: UInt64? = nil) {
      (self.member, name, standing, self.since) = (member, member.name, MemberDisplayStatus(member), since)
    }

    /// Takes over from `before` when and why the process came to its state, unless the state has changed.
    fileprivate mutating func keepReason(of before: Process?) {
      guard let before, before.standing == standing else { return }
      (since, why) = (before.since, before.why)
    }
  }

  /// What is on the screen, which decides what the keys do.
  enum Mode: Equatable {
    case members
    case typingFilter
    /// Asks whether to drain a member, or to end its drain.
    case question(member: String, drains: Bool)
    /// Shows a page of text over the members, from line `top` on.
    case page(Page, top: Int)
  }

  enum Page: Equatable {
    case help, verdict, events
    /// How a member came to its status. The text is nil until the agent has answered.
    case why(member: String, text: [String]?)
  }

  var size = TerminalSize()
  let hasColours: Bool
  var mode = Mode.members
  /// The result of the operator's last request to the agent, shown until the next key is pressed.
  var notice: String?
  /// Only members whose name or tags contain this text are shown.
  var filter = "" { didSet { isArranged = false } }
  /// The name of the chosen member; nil for the first one in the list.
  var chosen: String?

  /// The members that are shown: the troubled ones, the latest trouble first, and then the others by name.
  private(set) var members: [Process] = []
  private(set) var livingCount = 0
  /// Whether `members` is up to date. Many events may come between two drawings.
  private var isArranged = true

  private var processes: [NodeID: Process] = [:] { didSet { isArranged = false } }
  /// The processes of each member name.
  private var namesakes: [String: [NodeID]] = [:]
  private(set) var timeline = EventTimeline()
  private(set) var status: EventReport?
  /// When the agent was last heard, by the clock of this machine.
  private(set) var heardAt: UInt64 = 0
  /// Why the connection to the agent has ended; nil while there is one.
  private(set) var loss: String?
  /// The agent's clock minus the clock of this machine. The subtraction may wrap around, so that a wrong time from the
  /// agent does no harm.
  private var clockAhead: UInt64 = 0
  /// The time of the latest event in `timeline`, so that no event is told twice.
  private var latest: UInt64 = 0

  /// When the agent has sent nothing for this time, in milliseconds, the display is marked as old. The agent sends its
  /// status every second.
  private static let longestSilence: UInt64 = 3_000

  init(hasColours: Bool) { self.hasColours = hasColours }
}

/// A member's state as the monitor shows it, trouble first.
enum MemberDisplayStatus: Int, Comparable {
  case suspect, silent, dead, impaired, draining, alive, left

  init(_ report: MemberReport) {
    let member = report.member
    switch member.status {
    case .suspect: self = .suspect
    case .dead: self = .dead
    case .left: self = .left
    case .alive:
      self =
        !member.isResponsive ? .silent : member.isDrained ? .draining : member.impairments.isEmpty ? .alive : .impaired
    }
  }

  static func < (left: MemberDisplayStatus, right: MemberDisplayStatus) -> Bool { left.rawValue < right.rawValue }
}

// MARK: Events from the agent

extension MonitorModel {
  mutating func take(_ event: EventReport, now: UInt64) {
    (heardAt, loss) = (now, nil)
    // Corrects the clock only by more than a second. Smaller differences come from network delay, and would make the
    // shown times jump.
    if Int64(bitPattern: event.time &- agentTime(now: now)).magnitude > 1_000 { clockAhead = event.time &- now }
    switch event.kind {
    case "status":
      let health = event.health ?? status?.health
      status = event
      // Keeps the last known health, since the first status after a connection may lack it.
      status?.health = health
    case "members": takeMembers(event.members ?? [], history: event.history ?? [])
    default: takeChange(event)
    }
  }

  /// Notes that the connection to the agent has ended.
  mutating func lose(because reason: String) { loss = reason }

  func isOld(now: UInt64) -> Bool { loss != nil || silence(now: now) >= Self.longestSilence }

  /// How long the agent has said nothing, in milliseconds.
  func silence(now: UInt64) -> UInt64 { now > heardAt ? now - heardAt : 0 }

  /// The present time by the agent's clock.
  func agentTime(now: UInt64) -> UInt64 { now &+ clockAhead }

  private mutating func takeMembers(_ members: [MemberReport], history: [EventReport]) {
    for event in history where event.time > latest { takeChange(event) }
    let present = members.map { member in
      var process = Process(member: member)
      process.keepReason(of: processes[member.id])
      return (member.id, process)
    }
    processes = Dictionary(present) { $1 }
    namesakes = Dictionary(processes.map { ($0.value.name, [$0.key]) }, uniquingKeysWith: +)
  }

  private mutating func takeChange(_ event: EventReport) {
    latest = max(latest, event.time)
    guard let member = event.member else { return timeline.tell(event) }
    let before = processes[member.id]
    let isNew = event.kind == "joined" || event.kind == "admitted"
    // Agents before release 0.5 report the end of a replaced process only after its successor.
    let name = member.name
    let hasPredecessor =
      isNew
      && namesakes[name]?.contains { $0 != member.id && (isLiving($0) || wasJustReplaced($0, at: event.time)) } == true
    timeline.tell(event, before: before?.member, hasPredecessor: hasPredecessor)
    guard event.kind != "forgotten" else {
      processes[member.id] = nil
      namesakes[name]?.removeAll { $0 == member.id }
      if namesakes[name]?.isEmpty == true { namesakes[name] = nil }
      return
    }
    if before == nil { namesakes[name, default: []].append(member.id) }
    var process = Process(member: member, since: event.time)
    process.keepReason(of: before)
    process.why = event.why ?? process.why
    processes[member.id] = process
  }

  private func isLiving(_ id: NodeID) -> Bool { processes[id]?.member.status.isLiving ?? false }

  private func wasJustReplaced(_ id: NodeID, at time: UInt64) -> Bool {
    processes[id].map { $0.member.leaveReason == .superseded && ($0.since ?? 0) + 1_000 >= time } ?? false
  }

  // MARK: Explanations of members in trouble

  /// Names of suspect and dead members, at most 16, whose trouble began before the first event. The agent is asked
  /// since when they are in trouble, and why.
  var unexplained: [String] {
    let members = newest.filter { $0.since == nil && ($0.standing == .suspect || $0.standing == .dead) }
    return members.prefix(16).map(\.member.name)
  }

  /// Adds since when a member is suspect or dead, and why, from the agent's explanation.
  mutating func learn(_ report: MemberStatusExplanation) {
    for record in report.records {
      guard let process = processes[record.member.id], process.since == nil else { continue }
      processes[record.member.id]?.since = record.statusSince
      // The first sentence of an explanation only repeats the member's status.
      let reasons = record.sentences(now: report.now).dropFirst()
      processes[record.member.id]?.why = reasons.isEmpty ? nil : reasons.joined(separator: " ")
    }
  }
}

// MARK: The list of members

extension MonitorModel {
  /// Brings `members` up to date. Costs a pass over all processes if something has changed.
  mutating func arrange() {
    guard !isArranged else { return }
    let (all, wanted) = (newest, filter.lowercased())
    livingCount = all.count { $0.member.member.status.isLiving }
    members = all.filter { wanted.isEmpty || Self.contains($0.member.member, wanted) }.sorted { one, other in
      guard one.standing == other.standing else { return one.standing < other.standing }
      if one.standing < .alive, one.since != other.since { return one.since ?? 0 > other.since ?? 0 }
      return one.name < other.name
    }
    isArranged = true
  }

  /// One process for each member name: a living one, or else the latest to join. Members that left are not included.
  private var newest: [Process] {
    namesakes.values.compactMap { ids in ids.lazy.compactMap { processes[$0] }.max { Self.rank($0) < Self.rank($1) } }
      .filter { $0.standing != .left }
  }

  private static func rank(_ process: Process) -> (Int, UInt64, NodeID) {
    let member = process.member.member
    // A process that another one has replaced stands for their name only if there is no other process.
    let isReplaced = member.leaveReason == .superseded || member.leaveReason == .nameConflict
    return (member.status.isLiving ? 2 : isReplaced ? 0 : 1, member.seniority, member.id)
  }

  private static func contains(_ member: Member, _ text: String) -> Bool {
    member.name.lowercased().contains(text)
      || member.tags.contains { "\($0.key)=\($0.value)".lowercased().contains(text) }
  }
}
#endif
