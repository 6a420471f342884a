/// The ways by which a datagram is sent, or has arrived.
enum DatagramPath: UInt8, BitwiseCopyable {
  /// The datagram goes over UDP.
  case datagram
  /// The datagram goes through a tunnel: a TCP connection for datagrams.
  case stream
  /// The datagram goes over UDP, and also through a tunnel (a TCP connection) if there is one.
  case any
}

/// The TCP connections that carry datagrams where UDP is blocked. They are few, so that a linear search is enough.
struct Tunnels {
  private struct Tunnel: BitwiseCopyable {
    let peer: NodeID
    let stream: StreamID
    var usedAt: Instant
  }

  /// The most tunnels (TCP connections for datagrams) at once. A further one replaces the least recently used.
  static let limit = 64
  /// A tunnel on which nothing arrives for this time is closed.
  static let idleTime = Nanoseconds.seconds(30)

  private var entries: [Tunnel] = []

  var isEmpty: Bool { entries.isEmpty }

  func stream(to peer: NodeID) -> StreamID? { entries.first { $0.peer == peer }?.stream }

  func usedAt(_ stream: StreamID) -> Instant? { entries.first { $0.stream == stream }?.usedAt }

  mutating func use(_ stream: StreamID, at now: Instant) {
    if let position = entries.firstIndex(where: { $0.stream == stream }) { entries[position].usedAt = now }
  }

  /// Adds a tunnel to a peer. Returns the stream of the tunnel that it replaces, which the caller must close; nil if it
  /// replaces none.
  mutating func add(_ stream: StreamID, to peer: NodeID, at now: Instant) -> StreamID? {
    let tunnel = Tunnel(peer: peer, stream: stream, usedAt: now)
    let oldest = entries.count < Self.limit ? nil : entries.indices.min { entries[$0].usedAt < entries[$1].usedAt }
    guard let position = entries.firstIndex(where: { $0.peer == peer }) ?? oldest else {
      entries.append(tunnel)
      return nil
    }
    let replaced = entries[position].stream
    entries[position] = tunnel
    return replaced
  }

  mutating func remove(to peer: NodeID) -> StreamID? {
    guard let position = entries.firstIndex(where: { $0.peer == peer }) else { return nil }
    return entries.remove(at: position).stream
  }

  mutating func remove(_ stream: StreamID) { entries.removeAll { $0.stream == stream } }
}
