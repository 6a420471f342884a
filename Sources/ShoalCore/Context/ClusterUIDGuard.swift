/// Keeps this member apart from other clusters, by the UID of its own.
struct ClusterUIDGuard {
  /// How long a contact with another cluster is reported. Members dial such a seed node again within this time.
  static let memory = Nanoseconds.seconds(90)
  /// Capacity of `contacts`. When it is full, the oldest contact is dropped.
  private static let contactLimit = 8

  /// Nil without a quorum, and until this member learns of the first election.
  var uid: ClusterUID?
  /// Whether most seeds refuse this member as foreign, and they are more than the living voters of its own cluster.
  var isOutnumbered = false
  /// The latest contact with each foreign address, oldest first.
  private(set) var contacts: [ForeignClusterContact] = []

  /// Whether a UID is that of another cluster. A process without a UID may belong to any cluster.
  func isForeign(_ other: ClusterUID?) -> Bool { uid != nil && other != nil && other != uid }

  mutating func note(_ contact: ForeignClusterContact) {
    contacts.removeAll { $0.endpoint == contact.endpoint }
    if contacts.count == Self.contactLimit { contacts.removeFirst() }
    contacts.append(contact)
  }
}

extension EngineContext {
  /// Reports a process if it belongs to another cluster. Returns whether it does.
  mutating func reportIfForeign(_ other: ClusterUID?, at endpoint: Endpoint?) -> Bool {
    guard let other, cluster.isForeign(other) else { return false }
    report(ForeignClusterContact(endpoint: endpoint, cluster: other, time: now))
    return true
  }

  mutating func report(_ contact: ForeignClusterContact) {
    cluster.note(contact)
    outbox.warnings.append(.otherCluster(contact))
  }

  /// Refuses the process at the other end of a stream if it belongs to another cluster. Returns whether it does.
  mutating func refuseIfForeign(_ other: ClusterUID?, at endpoint: Endpoint?, on id: StreamID) -> Bool {
    guard reportIfForeign(other, at: endpoint) else { return false }
    write(.refused(.invalidRecord), on: id) { [uid = cluster.uid] in $0.writeField(uid) }
    drop(id)
    return true
  }
}
