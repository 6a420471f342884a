import ShoalCore

/// The effect of an active fault on the packets of some links.
struct SimulatedLinkFaultRule {
  enum Effect {
    case loss(perMillion: Int)
    /// Loss in bursts, by Gilbert's model: with each packet, a good link turns bad with the first probability, and a
    /// bad one turns good with the second.
    case bursts(toBadPerMillion: Int, toGoodPerMillion: Int)
    case duplicates(perMillion: Int)
    case late(perMillion: Int, by: Nanoseconds, isDrawn: Bool)
    case corruption(perMillion: Int)
    case truncation(perMillion: Int)
    case sizeLimit(bytes: Int)
    case replay(perMillion: Int, within: Nanoseconds, elsewhere: Bool)
    case cut
    case split(sides: [UInt8])
    case flap(down: Nanoseconds, up: Nanoseconds)
    case refuseStreams
    case resetStreams
    case halfOpenStreams
    case stallStreams
    case firewall(Firewall)
  }

  let id: FaultID
  let effect: Effect
  let senders: MachineSet
  let receivers: MachineSet
  let isMutual: Bool
  let since: Instant
  /// Which links are in a burst of loss, by a hash of sender and receiver.
  var isBad = [Bool](repeating: false, count: SimulatedLinkFaultRule.wayCount)

  /// Number of slots in `isBad`. Links with the same hash share a slot, and so lose packets in the same bursts.
  static let wayCount = 1_024

  func covers(_ sender: Int32, _ receiver: Int32) -> Bool {
    (senders.contains(sender) && receivers.contains(receiver))
      || (isMutual && senders.contains(receiver) && receivers.contains(sender))
  }

  /// Whether the rule blocks everything from one machine to another at this moment.
  func cuts(_ sender: Int32, _ receiver: Int32, at now: Instant) -> Bool {
    switch effect {
    case .cut: covers(sender, receiver)
    case .split(let sides): Self.side(sender, of: sides) != Self.side(receiver, of: sides)
    case .flap(let down, let up):
      now.since(since) % max(1, down + up) < down && covers(sender, receiver)
    case .loss, .bursts, .duplicates, .late, .corruption, .truncation, .sizeLimit, .replay, .refuseStreams,
      .resetStreams, .halfOpenStreams, .stallStreams, .firewall:
      false
    }
  }

  private static func side(_ machine: Int32, of sides: [UInt8]) -> UInt8 {
    sides.indices.contains(Int(machine)) ? sides[Int(machine)] : 0
  }

  static func way(_ sender: Int32, _ receiver: Int32) -> Int {
    Int(truncatingIfNeeded: UInt32(bitPattern: sender &* 31 &+ receiver)) % wayCount
  }
}

/// A set of machines, by index.
struct MachineSet {
  private var members: [Bool]
  private let isEverything: Bool

  static let everything = MachineSet(members: [], isEverything: true)

  private init(members: [Bool], isEverything: Bool) {
    self.members = members
    self.isEverything = isEverything
  }

  init(_ machines: [Int32]) {
    isEverything = false
    members = []
    for machine in machines {
      while members.count <= Int(machine) { members.append(false) }
      members[Int(machine)] = true
    }
  }

  func contains(_ machine: Int32) -> Bool {
    isEverything || (members.indices.contains(Int(machine)) && members[Int(machine)])
  }
}

/// What a firewall does, beyond a plain cut.
package enum Firewall: Sendable {
  /// Drops all packets, and refuses connections as if the process had ended.
  case rejects
  /// Drops TCP alone.
  case dropsTCP
}
