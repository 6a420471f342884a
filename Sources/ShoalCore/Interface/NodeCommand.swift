/// Command of a user to a node.
package enum NodeCommand: Sendable {
  /// Join a cluster through any of `seeds`. Without seeds other than this node itself, found a cluster.
  /// `formerPeers` are asked as well, but this node does not wait for them beyond one attempt. With a quorum,
  /// they may found the cluster among themselves while the seeds are down.
  case join(seeds: [SeedAddress], formerPeers: [Endpoint] = [])
  /// Ask one more seed, now and in later rounds. A member merges its cluster with the seed's.
  case addSeed(SeedAddress)
  /// Stop asking a seed.
  case removeSeed(SeedAddress)
  /// Stop searching for a cluster, and found one.
  case found
  /// Leave the cluster: tell all members, and stop. The event `stopped` follows after 0.6 s, once the members were
  /// told. In a newcomer without a member list, it may follow up to 2 s later.
  case leave
  /// Tell all members that this node will leave soon. The caller sends `leave` when this node has answered its pending
  /// requests.
  case announceLeave
  /// Tell all members whether a job that this node runs as coordinator has failed.
  case setJobFailure(Bool)
  /// Report that impairments of this node have begun or ended.
  case setImpairments(Impairments, isPresent: Bool)
  /// Use a new salt in the nonces of this node's datagrams. Raises the incarnation and tells all members.
  case renewSalt(UInt64)
  /// Replace this node's tags; raises the incarnation, unless the tags are unchanged.
  case setTags([String: String])
  /// Replace this node's address, because the address of its machine has changed, or others see it under another
  /// address. Raises the incarnation if the address has changed.
  case setEndpoint(Endpoint)
  /// Replace this node's metadata. Raises its version and the incarnation, unless the bytes are the same. Metadata
  /// longer than `MetadataLimits.bytes` is ignored, and counted.
  case setMetadata([UInt8])
  /// Replace this node's credential, because its certificate was renewed. Raises the incarnation if it has changed.
  case setCredential([UInt8])
  /// Stop at once, because the other members have banned this node.
  case expel
  /// Report that the coordination state from `Outbox.memory` is on disk, and survives a crash. The value is the version
  /// of that state.
  case memoryKept(UInt64)
}

/// A seed as the user wrote it: an address, or a host name to be resolved at each attempt.
package enum SeedAddress: Hashable, Sendable {
  case endpoint(Endpoint)
  case host(String, port: UInt16)
}
