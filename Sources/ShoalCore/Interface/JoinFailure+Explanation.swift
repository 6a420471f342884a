extension JoinFailure {
  /// Reason why the attempt to join failed, as a sentence for people.
  package var explanation: String {
    switch cause {
    case .unresolvable:
      "seed \(seed) has no address: its name does not resolve, or its discovery source is empty (the log says why)"
    case .noMemberList:
      "seed \(seed) admitted this node, but no member has sent the member list; check that a seed node runs and accepts TCP connections"
    case .notReached(let endpoint):
      "seed \(seed) does not reach this node at \(endpoint), neither over UDP nor over TCP; open that port, or set the address where others reach "
        + "this node with --advertise"
    case .otherElection(let theirs, let ours):
      "seed \(seed) elects the coordinator by \(theirs ?? "the built-in rule"), and this node by \(ours ?? "the built-in rule"); "
        + "give all members the same election strategy"
    case .otherCluster(let theirs, let ours, let isClient):
      "seed \(seed) belongs to the cluster \(theirs), and this \(isClient ? "client" : "node") to the cluster \(ours); correct the seed, or "
        + (isClient ? "connect anew" : "stop this node and run \"shoal detach\"") + " to move to that cluster"
    case .refused(let refusal):
      switch refusal {
      case .notAdmitted: "seed \(seed) has not joined a cluster itself yet"
      case .busy: "seed \(seed) is busy"
      case .full: "seed \(seed) says that the cluster is full"
      case .nameTaken: "seed \(seed) says that the name is taken"
      case .noCommonVersion: "seed \(seed) has no protocol version in common with this node"
      case .invalidRecord: "seed \(seed) rejected this node's member record"
      case .evicted: "seed \(seed) says that this process was evicted"
      case .unreachable: "seed \(seed) does not reach this node at its address"
      case .tooManyClients, .memberIdentity: "seed \(seed) rejected this client: \(refusal.clientReason)"
      }
    case .stream(let failure):
      switch failure {
      case .refused: "nothing listens at seed \(seed); check that it is running"
      case .timedOut: "seed \(seed) did not answer in time"
      case .unreachable: "seed \(seed) cannot be reached"
      case .unknownKey: "seed \(seed) has a different cluster key; use the same key (--key-file)"
      case .wrongCluster: "seed \(seed) has a different cluster name; check clusterID (--cluster)"
      case .noCommonVersion: "seed \(seed) uses an incompatible handshake version"
      case .identity(let cause): "the handshake with seed \(seed) failed: \(cause)"
      case .wrongPeer: "seed \(seed) is a different process than expected"
      case .closedByPeer, .reset: "seed \(seed) closed the connection during the join; if this repeats, check its port"
      case .overloaded: "this node is out of file descriptors, or at its connection limit"
      }
    }
  }
}

extension Refusal {
  /// Reason why a member refuses a client, and what to do about it. The text is made to stand after a colon.
  package var clientReason: String {
    switch self {
    case .tooManyClients:
      "it has reached its client limit; connect through another member, close clients that are done, or raise its "
        + "messaging.clientLimit"
    case .memberIdentity: "it knows a member of the same NodeID; reconnect to get a new ID"
    case .noCommonVersion: "it has no protocol version in common with this client; upgrade the older one"
    case .notAdmitted: "it has not joined a cluster itself yet"
    case .nameTaken, .invalidRecord, .busy, .full, .evicted, .unreachable: "\(self)"
    }
  }
}
