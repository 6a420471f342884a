/// Tunnels: TCP connections that carry datagrams between members when UDP is blocked.
///
/// ```
/// this member ── ping ───────▶ ✗ member       a firewall on the way
/// this member ── connection ───▶ member       a probe over TCP, which is answered
/// this member ══ datagrams ════▶ member       from here on both ways, as long as they are needed
/// ```
/// A member behind such a firewall thus gets all updates, is probed like others, and can coordinate. Datagrams are sent
/// over UDP as well. When a ping and its ack get through over UDP, the tunnel is closed.
extension EngineContext {
  /// Opens a TCP connection for datagrams (a tunnel) to a process. Once ready, it replaces the previous tunnel to that
  /// process.
  mutating func dialTunnel(to peer: NodeID, at endpoint: Endpoint) {
    guard streams.count < settings.streamLimit else { return }
    let id = streams.drawID()
    streams[id] = .dialingTunnel(peer: peer)
    timers.set(.stream, key: id.raw, at: now + settings.joinTimeout)
    outbox.streamActions.append(.dial(id, endpoint, expected: peer))
  }

  /// From now on, uses this TCP connection as the tunnel for datagrams to a peer. Closes the tunnel that it replaces.
  mutating func useTunnel(_ id: StreamID, to peer: NodeID) {
    if let old = tunnels.add(id, to: peer, at: now), old != id { drop(old) }
    streams[id] = .tunnel(peer: peer)
    timers.set(.stream, key: id.raw, at: now + Tunnels.idleTime)
  }

  /// Closes the TCP connection for datagrams to a peer that answers over UDP again.
  mutating func closeTunnel(to peer: NodeID) {
    guard let id = tunnels.remove(to: peer) else { return }
    drop(id)
  }

  /// A datagram has arrived over a TCP connection. From now on, uses that connection as the tunnel to its sender, for
  /// datagrams both ways.
  mutating func noteTunnelled(on id: StreamID, from peer: NodeID) {
    if tunnels.stream(to: peer) == id { tunnels.use(id, at: now) } else { useTunnel(id, to: peer) }
  }

  /// Closes a tunnel, a TCP connection for datagrams, if nothing has arrived on it for a long time. If it is still in
  /// use, reports that UDP to the peer is blocked.
  mutating func tunnelDue(_ id: StreamID, peer: NodeID) {
    if let usedAt = tunnels.usedAt(id), now.since(usedAt) < Tunnels.idleTime {
      timers.set(.stream, key: id.raw, at: usedAt + Tunnels.idleTime)
      if let index = members.find(peer) { outbox.warnings.append(.datagramsBlocked(members.member(index))) }
    } else {
      closeTunnel(to: peer)
    }
  }
}
