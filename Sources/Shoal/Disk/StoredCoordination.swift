import ShoalCore

/// The JSON content of a member's state file: votes, epochs and past coordinators, with the names of cluster and
/// member.
struct StoredCoordination: Codable {
  var format: Int
  var cluster: String
  var name: String
  var highestEpoch: UInt64
  var grantedEpoch: UInt64
  /// The NodeID of the member that got this member's latest vote for a coordinator, as 32 hexadecimal digits; nil when
  /// no vote was given.
  var grantedTo: String?
  var followedEpoch: UInt64
  /// 1 when the cluster was configured with a quorum at the time of writing, 0 otherwise.
  var quorum: UInt64
  /// The longest lease that this member promised with its latest vote, in milliseconds; nil when there was none.
  var lease: UInt64?
  var seats: Seats?
  var history: [Entry]
  /// The cluster's UID, as 16 hexadecimal digits. Releases before 0.5 ignore and drop it, as they do the next two.
  var clusterUID: String?
  /// A random number in hexadecimal digits, which stays with the file and its copies.
  var origin: String?
  /// An epoch in which the cluster had stores, at a member without placement.
  var storesEpoch: UInt64?
  /// See `DurableVoteState.mayHaveHadMap`. Releases before 0.7 ignore and drop it.
  var mayHaveHadMap: Bool?
  /// The names of the voters, for reports. Releases before 0.6 ignore and drop them.
  var voters: [String]?
  /// True while the file may lack votes that were given under its name. Releases before 0.7 ignore and drop it.
  var blank: Bool?
  /// The state files that have been given votes; nil if none. Releases before 0.7 ignore and drop it.
  var voteOwners: [VoteOwners.Entry]?

  /// Largest readable state file, in bytes. A longer file counts as damaged.
  static let byteLimit = 1_048_576
  private static let currentFormat = 1

  struct Seats: Codable {
    var change: UInt32
    var epoch: UInt64
    /// The number of votes (seats) in the quorum; nil when every vote has a voter.
    var size: Int?
    /// Hashes of the names of the quorum's voters.
    var names: [UInt64]
    /// The UID that this list proposes. It is decided once a majority of the voters has the list.
    var clusterUID: String?
  }

  struct Entry: Codable {
    var epoch: UInt64
    var coordinator: String
    var name: String
    var reason: String
    var from: UInt64
    var until: UInt64?
    var end: String?
  }

  init(_ memory: DurableVoteState, cluster: String, name: String) {
    format = Self.currentFormat
    self.cluster = cluster
    self.name = name
    highestEpoch = memory.highestEpoch
    grantedEpoch = memory.grantedEpoch
    grantedTo = memory.grantedEpoch == 0 ? nil : memory.grantedTo.description
    followedEpoch = memory.followedEpoch
    quorum = memory.hasQuorum ? 1 : 0
    lease = memory.leaseTime == 0 ? nil : memory.leaseTime / .milliseconds(1)
    seats = memory.seats.map {
      Seats(change: $0.change, epoch: $0.epoch, size: $0.size, names: $0.names, clusterUID: $0.cluster?.description)
    }
    (clusterUID, origin) = (memory.cluster?.description, memory.origin.map { String($0, radix: 16) })
    (storesEpoch, voters) = (memory.storesEpoch, memory.voterNames.isEmpty ? nil : memory.voterNames)
    blank = memory.isBlank ? true : nil
    mayHaveHadMap = memory.mayHaveHadMap ? true : nil
    voteOwners = memory.owners.entries.isEmpty ? nil : memory.owners.entries
    history = memory.history.map { past in
      Entry(
        epoch: past.reign.epoch, coordinator: past.reign.coordinator.description, name: past.reign.name,
        reason: past.reign.reason.name, from: past.from, until: past.until, end: past.end?.name)
    }
  }

  /// The coordination state that the file describes; nil when the file has another format or an impossible value.
  var memory: DurableVoteState? {
    guard format == Self.currentFormat else { return nil }
    var memory = DurableVoteState()
    memory.highestEpoch = highestEpoch
    memory.grantedEpoch = grantedEpoch
    memory.followedEpoch = followedEpoch
    memory.hasQuorum = quorum != 0
    memory.isBlank = blank ?? false
    memory.mayHaveHadMap = mayHaveHadMap ?? (storesEpoch != nil)
    guard voteOwners?.count ?? 0 <= Quorum.seatLimit else { return nil }
    memory.owners = VoteOwners(voteOwners ?? [])
    memory.leaseTime = .milliseconds(min(lease ?? 0, 60_000))
    (memory.cluster, memory.origin) = (clusterUID.flatMap { ClusterUID($0) }, origin.flatMap { UInt64($0, radix: 16) })
    // Earlier releases keep no origin. Their oldest entry is the same in a file and its copies.
    memory.origin = memory.origin ?? history.first.map { StableHash.hash(of: "\(name) \($0.coordinator) \($0.from)") }
    (memory.storesEpoch, memory.voterNames) = (storesEpoch, Array((voters ?? []).prefix(Quorum.seatLimit)))
    guard (clusterUID == nil) == (memory.cluster == nil) else { return nil }
    if let grantedTo {
      guard let id = NodeID(grantedTo) else { return nil }
      memory.grantedTo = id
    }
    if let seats {
      guard seats.names.count <= Quorum.seatLimit, Set(seats.names).count == seats.names.count,
        seats.change < VoterSet.changeLimit,
        (seats.names.count...Quorum.seatLimit).contains(seats.size ?? seats.names.count)
      else { return nil }
      memory.seats = VoterSet(
        change: seats.change, epoch: seats.epoch, size: seats.size, names: seats.names,
        cluster: seats.clusterUID.flatMap { ClusterUID($0) })
    }
    for entry in history {
      guard let id = NodeID(entry.coordinator) else { return nil }
      let reign = Reign(
        epoch: entry.epoch, coordinator: id, name: entry.name, reason: ReignReason(name: entry.reason) ?? .other)
      memory.history.append(
        PastReign(
          reign: reign, from: entry.from, until: entry.until, end: entry.end.map { ReignReason(name: $0) ?? .other }))
    }
    return memory
  }
}
