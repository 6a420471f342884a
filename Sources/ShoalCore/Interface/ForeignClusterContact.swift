/// A process of another cluster that has refused this one, or was refused by it.
package struct ForeignClusterContact: Sendable, Equatable {
  /// The address of the process; nil for a client.
  package let endpoint: Endpoint?
  /// Nil if one of the two clusters runs on copies of the other's state files.
  package let cluster: ClusterUID?
  package let time: Instant
}
