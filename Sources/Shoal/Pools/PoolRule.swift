package import ShoalCore

/// Decides who gets calls. Every pool, list and pick comes from this rule.
///
/// A pool has its available members. If none is available, or fewer than the panic threshold asks for, the pool keeps
/// the members that served last, whatever has happened to them:
///
/// | standing | gets calls |
/// |---|---|
/// | `available` | always |
/// | `impaired` | while too few are available |
/// | `absent` | while too few are available, for `holdTime` |
/// | `starting` | never, but the process before it may be held |
/// | `withdrawn` | never |
package struct PoolRule: Sendable {
  /// The share of available members below which the others get calls too, 0 to 1. The name is from Envoy.
  package let panicThreshold: Double
  /// How long a pool keeps a member that has died or left.
  package let holdTime: Duration

  /// A member has served last if it went at most this long before the pool's latest member stopped being available.
  static let togetherTime = Nanoseconds.seconds(15)

  package init(panicThreshold: Double = 0, holdTime: Duration = .zero) {
    self.panicThreshold = panicThreshold
    self.holdTime = holdTime
  }

  func validate() throws(MeshError) {
    guard (0...1).contains(panicThreshold) else {
      throw MeshError(.invalidConfiguration, "panicThreshold is \(panicThreshold), but must be a share of 0 to 1")
    }
    guard (Duration.zero...Duration.seconds(86_400)).contains(holdTime) else {
      throw MeshError(.invalidConfiguration, "poolHoldTime is \(holdTime), but must be 0 to 24 h")
    }
  }

  /// Whether too few of the members that could get calls are available.
  func isShort(available: Int, of candidates: Int) -> Bool {
    available < candidates && (available == 0 || Double(available) / Double(candidates) < panicThreshold)
  }

  /// Returns the members that get calls.
  ///
  /// - Parameter lost: absent members that served last.
  package func serving(_ members: [Member], lost: [Member] = []) -> [Member] {
    let answering = members.filter(\.standing.isAnswering)
    let available = answering.filter { $0.standing == .available }
    guard isShort(available: available.count, of: answering.count + lost.count) else { return available }
    return lost.isEmpty ? answering : MemberLists.sorted(answering + lost, keepingResponsiveness: true)
  }

  /// Returns the pool of the members with some tags.
  package func pool(tagged tags: [String: String], in view: PoolView) -> MemberPool {
    let living = view.living.filter { $0.has(tags: tags) }
    var believed = view.trusted?.filter { $0.has(tags: tags) } ?? living
    var lost = LostMembers()
    if isShort(available: believed.count { $0.standing == .available }, of: .max), let history = view.history?() {
      // The lists of the view may be older than the history, and a member that has returned must not fall between them.
      let present = history.processes.filter { $0.member.status.isLiving && $0.has(tags: tags) }
      believed = MemberLists.sorted(present.map(\.member), keepingResponsiveness: true)
      lost = LostMembers(tagged: tags, in: history, holdTime: Nanoseconds(holdTime), now: view.now)
    }
    let members = serving(believed, lost: lost.members)
    return MemberPool(
      members: members,
      // What only this process has noticed must not move a key.
      agreed: serving(living.map { $0.with(isResponsive: true) }),
      isHeld: members.contains { $0.standing != .available }, isDoubtful: view.isDoubtful, validUntil: lost.validUntil)
  }
}

/// What a member can do for a pool.
package enum PoolStanding: Sendable {
  case available
  /// It answers, but has found a fault in its service, disk or network.
  case impaired
  /// It is silent, suspect, dead or leaving, or has left.
  case absent
  /// Its service has never passed its check.
  case starting
  /// An operator has drained or evicted it.
  case withdrawn

  /// Whether the member is there, and has served.
  var isAnswering: Bool { self == .available || self == .impaired }
}

extension Member {
  package var standing: PoolStanding {
    if isDrained || leaveReason == .evicted { return .withdrawn }
    if impairments.contains(.starting) { return .starting }
    guard status == .alive, isResponsive, !flags.contains(.leaving) else { return .absent }
    return isAvailable ? .available : .impaired
  }

  package func has(tags wanted: [String: String]) -> Bool {
    let tags = wanted.isEmpty ? [:] : tags
    return wanted.allSatisfy { tags[$0] == $1 }
  }
}
