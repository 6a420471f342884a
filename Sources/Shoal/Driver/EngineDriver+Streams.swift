import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

extension EngineDriver {
  func perform(_ action: Outbox.StreamAction) {
    switch action {
    case .dial(let id, let endpoint, let expected): dial(id, endpoint, expected: expected)
    case .write(let id, let range):
      outbox.withBytes(range) { frame in
        observer?.sends(frame: frame)
        streams[id]?.write(frame)
      }
    case .close(let id):
      close(id)
    case .resolve(let id, let host, let port):
      let isFailing = configuration.systemFaults?.failure(of: .resolve) != nil
      if let search = NetworkSearch(host) { beFound(by: search) }
      (isFailing ? eventLoop.makeSucceededFuture(nil) : lookUp(host, port: port)).whenComplete { result in
        if case .failure(let reason) = result {
          self.complain("seed lookup returned no addresses", ["seed": "\(host)", "reason": "\(reason)"])
        }
        self.step { node, now, outbox in
          var endpoints = try? result.get()
          // This member answers its own multicast search as well, so its address is removed.
          if NetworkSearch(host) != nil { endpoints?.removeAll { $0 == node.engine.myself.endpoint } }
          node.engine.resolved(id, endpoints: endpoints, now: now, into: &outbox)
        }
      }
    }
  }

  /// Answers other processes that look for members in the multicast group of `search`.
  private func beFound(by search: NetworkSearch) {
    if let beacon = beacons[search.group], beacon.isActive { return search.joinNetworks(with: beacon) }
    let presence: @Sendable () -> NetworkSearch.Presence? = { [self] in
      isStandingStill
        ? nil
        : NetworkSearch.Presence(
          endpoint: engine.myself.endpoint, livingCount: engine.livingCount, cluster: searchedCluster)
    }
    search.listen(on: eventLoop, presence).whenComplete { [self] result in
      switch result {
      case .success(let channel) where isClosed: channel.close(promise: nil)
      case .success(let channel):
        beacons[search.group] = channel
        search.joinNetworks(with: channel)
      case .failure(let error):
        complain(
          "others cannot find this node by multicast", ["group": "\(search.group)", "error": "\(error)"])
      }
    }
  }

  func close(_ id: StreamID) {
    strangers.remove(id)
    closeAfterWrites(id)
  }

  // MARK: Connections that other processes open

  /// Accepts a new connection, before its first byte is read.
  func accept(_ channel: any Channel) {
    let id = StreamID(nextInbound)
    nextInbound &+= 2
    transport.streamsAccepted += 1
    guard !DescriptorReserve.isReached() else {
      complain(
        "connections are turned away, since this process may not open more files; raise its limit (ulimit -n, or LimitNOFILE in a unit file)",
        ["limit": "\(FileLimit.current)"])
      acceptFailed()
      channel.close(promise: nil)
      return
    }
    guard configuration.systemFaults?.failure(of: .accept) == nil else {
      acceptFailed()
      channel.close(promise: nil)
      return
    }
    if strangers.isFull, let displaced = strangers.displace(draw: { Int(Sodium.randomUInt64() % UInt64($0)) }) {
      streams.removeValue(forKey: displaced)?.abort()
      transport.streamsDisplaced += 1
    }
    let connection = StreamConnection(
      id: id, isInbound: true, remote: nil,
      stream: SecureStream(responder: identity.id, keyring: keys.current, clusterID: configuration.clusterID),
      driver: self)
    streams[id] = connection
    strangers.add(id)
    do { try channel.pipeline.syncOperations.addHandler(connection) } catch { channel.close(promise: nil) }
  }

  // MARK: Connections that this member opens

  private func dial(_ id: StreamID, _ endpoint: Endpoint, expected: NodeID) {
    transport.streamsDialled += 1
    if faults.blocks(endpoint) {
      eventLoop.assumeIsolated().scheduleTask(in: StreamConnection.patience) {
        self.streamEnded(id, failure: .timedOut)
      }
      return
    }
    connect(id, endpoint, expected: expected)
  }

  func cipher(for peer: NodeID) -> NoiseCipher.Function {
    NoiseCipher.Function.aesGCM.isAvailable && member(peer)?.takesAES == true ? .aesGCM : .chaChaPoly
  }

  // MARK: Events of connections

  func streamConnected(_ id: StreamID) {
    // A probe takes an accepted connection for a sign that the other machine runs.
    if engine.isProbing(on: id), let path = streams[id]?.path,
      localProxy.hasAccepted(path, at: SystemClock.now().monotonic)
    {
      return
    }
    step { node, now, outbox in node.engine.streamConnected(id, now: now, into: &outbox) }
  }

  func streamOpened(_ connection: StreamConnection, peer: NodeID) {
    let id = connection.id
    let (isInbound, path) = (connection.isInbound, connection.isInbound ? connection.path : nil)
    strangers.remove(id)
    step { node, now, outbox in
      node.engine.streamOpened(id, peer: peer, inbound: isInbound, path: path, now: now, into: &outbox)
    }
  }

  func streamReceived(_ id: StreamID, frame: RawSpan) {
    guard !isClosed else { return }
    guard !isRunning, !isStandingStill else {
      let frame = unsafe frame.withUnsafeBytes { unsafe Array($0) }
      return step { node, now, outbox in
        node.streamReceived(id, frame: frame.rawSpan, now: now, into: &outbox)
      }
    }
    let now = SystemClock.now()
    renewSaltIfNeeded(now)
    change { $0.streamReceived(id, frame: frame, now: now, into: &outbox) }
  }

  func streamsRead() { carryOut() }

  func datagramsRead() { carryOut() }

  func streamWritable(_ id: StreamID, _ isWritable: Bool) {
    change { $0.streamWritable(id, isWritable) }
    carryOut()
  }

  func streamEnded(_ id: StreamID, failure: StreamFailure) {
    strangers.remove(id)
    if let connection = streams.removeValue(forKey: id) { handshakeFailed(on: connection, failure) }
    step { node, now, outbox in node.streamClosed(id, failure: failure, now: now, into: &outbox) }
  }

  /// Records the remote address of an accepted connection.
  func streamArrived(_ id: StreamID, from endpoint: Endpoint?) {
    if let endpoint { strangers.locate(id, at: endpoint) }
  }

  func acceptFailed() { transport.acceptsFailed += 1 }
}
