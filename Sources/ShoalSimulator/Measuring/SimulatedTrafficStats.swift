import ShoalCore

/// What a packet is sent for.
package enum PacketPurpose: UInt8, Sendable, BitwiseCopyable, CaseIterable {
  /// Pings and their answers, with the updates that they carry along.
  case probe
  /// Broadcast trees with their acknowledgements.
  case tree
  /// Updates for random members.
  case gossip
  /// Comparisons of member lists in datagrams.
  case antiEntropy
  case coordination
  /// Everything over TCP: joins, member lists, metadata and messages.
  case stream

  init(datagramType byte: UInt8?) {
    self =
      switch byte.flatMap(DatagramType.init) {
      case .ping, .ack, .pingRequest, .nack, .dialRequest, nil: .probe
      case .tree, .treeAck: .tree
      case .gossip: .gossip
      case .digest, .entries: .antiEntropy
      case .coordinationQuery, .coordinationAnswer, .coordinationElection, .leaseRequest, .leaseAnswer, .leaseRelease,
        .relayed:
        .coordination
      }
  }
}

/// The bytes that all members have sent, by purpose, in intervals of equal length.
package struct SimulatedTrafficStats: Sendable {
  /// Maximum number of intervals. Beyond it, neighbouring intervals are merged.
  private static let intervalLimit = 160

  private var width = Nanoseconds.milliseconds(1) / 8
  /// The bytes of each interval, indexed by the raw value of their purpose.
  package private(set) var intervals: [[UInt64]] = []

  /// The length of each interval, in seconds.
  package var interval: Double { Double(width) / 1e9 }

  mutating func add(_ bytes: UInt64, for purpose: PacketPurpose, after elapsed: Nanoseconds) {
    while elapsed / width >= Self.intervalLimit {
      width *= 2
      intervals = stride(from: 0, to: intervals.count, by: 2).map { place in
        place + 1 < intervals.count ? zip(intervals[place], intervals[place + 1]).map(+) : intervals[place]
      }
    }
    let place = Int(elapsed / width)
    while intervals.count <= place { intervals.append(PacketPurpose.allCases.map { _ in 0 }) }
    intervals[place][Int(purpose.rawValue)] += bytes
  }
}
