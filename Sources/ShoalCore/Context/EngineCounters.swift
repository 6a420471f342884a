/// Counters of one member's protocol engine since its start. The driver reads and publishes them.
package struct EngineCounters: NamedCounters, Sendable, Equatable {
  package var datagramsReceived: UInt64 = 0
  package var datagramsSent: UInt64 = 0
  package var probesStarted: UInt64 = 0
  package var probesAcked: UInt64 = 0
  package var probesFailed: UInt64 = 0
  package var indirectProbesRequested: UInt64 = 0
  package var nacksReceived: UInt64 = 0
  package var suspicionsRaised: UInt64 = 0
  package var refutationsSent: UInt64 = 0
  package var deathsDeclared: UInt64 = 0
  package var updatesApplied: UInt64 = 0
  package var updatesStale: UInt64 = 0
  /// Received changes of member records that were not applied, because the version that they change has not arrived in time.
  /// The next comparison of member lists brings the whole record.
  package var changesWithoutBase: UInt64 = 0
  /// Changes of the member list that a comparison of member lists has brought before gossip did.
  package var updatesRepaired: UInt64 = 0
  package var updatesSent: UInt64 = 0
  package var gossipSent: UInt64 = 0
  package var treesStarted: UInt64 = 0
  package var treeForwardsSent: UInt64 = 0
  package var treeForwardsRepeated: UInt64 = 0
  package var treeForwardsGivenUp: UInt64 = 0
  package var repairsStarted: UInt64 = 0
  package var repairsServed: UInt64 = 0
  package var joinsAdmitted: UInt64 = 0
  package var joinsRefused: UInt64 = 0
  package var joinsRedirected: UInt64 = 0
  package var metadataPullsStarted: UInt64 = 0
  package var metadataPullsFailed: UInt64 = 0
  /// Versions of other members' metadata that this member has downloaded completely.
  package var metadataPulled: UInt64 = 0
  package var metadataChunksSent: UInt64 = 0
  /// Downloads of a member's metadata that did not match the hash in that member's record.
  package var metadataCorrupt: UInt64 = 0
  /// Versions of other members' metadata that were not downloaded, because they are longer than this build accepts.
  package var metadataTooLong: UInt64 = 0
  /// Downloads of metadata that were postponed because all metadata together would exceed `metadataByteLimit`.
  package var metadataOverLimit: UInt64 = 0
  package var stallsNoticed: UInt64 = 0
  package var suspicionsCleared: UInt64 = 0
  /// Always 0, since deaths have no rate limit. Its metric stays for existing dashboards.
  package var verdictsPostponed: UInt64 = 0
  package var streamPingsAnswered: UInt64 = 0
  /// Requests that ask a member to connect to this one, because this one could not connect to that member.
  /// `dialsReversed` counts the connections that were made on request.
  package var dialRequestsSent: UInt64 = 0
  package var dialsReversed: UInt64 = 0
  /// Connections for messages that this member has carried between two others, and requests for that which it refused.
  package var relaysServed: UInt64 = 0
  package var relaysRefused: UInt64 = 0
  package var datagramsRelayed: UInt64 = 0
  package var detoursTaken: UInt64 = 0
  package var isolations: UInt64 = 0
  /// How often another region has stopped answering this member.
  package var regionCuts: UInt64 = 0
  /// How often this member has claimed to be the coordinator.
  package var reignsClaimed: UInt64 = 0
  /// How often this member has stepped down as coordinator.
  package var reignsEnded: UInt64 = 0
  /// How often the coordinator has changed, as this member sees it. Changes from and to no coordinator count as well.
  package var coordinatorChanges: UInt64 = 0
  package var coordinationQueriesSent: UInt64 = 0
  package var coordinationAnswersSent: UInt64 = 0
  /// Requests to elect a coordinator anew that this member has sent.
  package var coordinationElectionsSent: UInt64 = 0
  /// Answers from members that agree that this member should coordinate.
  package var coordinationConfirmations: UInt64 = 0
  /// Attempts of this member to get the votes of a quorum, in order to coordinate.
  package var leaseAttempts: UInt64 = 0
  package var leaseRequestsSent: UInt64 = 0
  package var leaseRequestsReceived: UInt64 = 0
  /// Leases that this member, as a voter, has granted to coordinators, renewals included.
  package var leasesGranted: UInt64 = 0
  package var leasesRefused: UInt64 = 0
  /// How often this member has stopped coordinating because too few voters renewed its lease.
  package var leasesLost: UInt64 = 0
  /// Changes to the list of voters that this member has made as coordinator.
  package var seatsChanged: UInt64 = 0
  package var evictions: UInt64 = 0
  package var joinAttempts: UInt64 = 0
  package var streamsOpened: UInt64 = 0
  package var streamsFailed: UInt64 = 0
  /// Connections for application messages that this member refused, because it does not know the peer as a living
  /// member.
  package var channelsRefused: UInt64 = 0
  package var clientsAccepted: UInt64 = 0
  package var clientsRefused: UInt64 = 0
  package var rejectedMalformedDatagram: UInt64 = 0
  package var rejectedMalformedFrame: UInt64 = 0
  package var rejectedUnknownSender: UInt64 = 0
  package var rejectedUnknownType: UInt64 = 0
  package var rejectedJump: UInt64 = 0
  package var rejectedConflictingRecord: UInt64 = 0
  package var rejectedOverLimit: UInt64 = 0

  package init() {}
}
