import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// Gets the events of a member's or client's connections. Confined to the event loop.
protocol ConnectionEventDelegate: AnyObject {
  /// Returns the fastest cipher that this process and the peer are known to support.
  func cipher(for peer: NodeID) -> NoiseCipher.Function
  /// How far a member is; nil for other processes.
  func distance(to peer: NodeID) -> Distance?
  /// Takes over a peer's keys, which were changed later than the current ones.
  func adopt(_ later: Keyring)
  /// Takes over the later decisions in a member's policy.
  func adopt(_ policy: TrustPolicy)
  /// Whether a process is a member whose record shows no identity.
  func lacksIdentity(_ peer: NodeID) -> Bool
  /// Called when a member has refused this process as banned.
  func banned(_ reason: String)

  /// Called when a dial has succeeded, before the handshake.
  func streamConnected(_ connection: StreamConnection)
  /// Called when the handshake has shown who the peer is.
  func streamOpened(_ connection: StreamConnection, peer: NodeID)
  func streamReceived(_ id: StreamID, frame: RawSpan)
  /// Called with the first frame of a member that has proved its identity through a helper.
  func relayProved(_ id: StreamID, origin: NodeID, hello: [UInt8])
  /// Called when a connection has passed on all frames of the data that it has just read.
  func streamsRead()
  func streamWritable(_ id: StreamID, _ isWritable: Bool)
  func streamEnded(_ connection: StreamConnection, failure: StreamFailure)
}

/// The encrypted connections of one member or client. Confined to its event loop.
final class PeerConnectionManager: @unchecked Sendable {
  let reporter: Reporter
  let keys: NodeKeyring
  /// Nil when this process does not compress messages.
  let compressor: FrameCompressor?
  /// Nil before `connect(to:)` and after `stop`.
  private(set) var owner: (any ConnectionEventDelegate)?
  /// Nil after `abandon()`.
  private var port: (any TransportPort)?
  private let nodeID: NodeID
  private let clusterID: String
  private var streams: [StreamID: StreamConnection] = [:]
  /// Connections that the engine no longer uses, until their transport has closed them.
  private var closing: [ObjectIdentifier: StreamConnection] = [:]
  /// Inbound connections that have not authenticated yet.
  private var handshakes = PendingHandshakes()
  private var nextInbound: UInt64 = 2
  private var allClosed: EventLoopPromise<Void>?

  init(
    _ port: any TransportPort, nodeID: NodeID, clusterID: String, keys: NodeKeyring, compression: MessageCompression?,
    reporter: Reporter
  ) {
    (self.port, self.nodeID, self.clusterID, self.keys, self.reporter) = (port, nodeID, clusterID, keys, reporter)
    compressor = compression.map(FrameCompressor.init)
  }

  func connect(to owner: any ConnectionEventDelegate) { self.owner = owner }

  func dial(_ id: StreamID, _ endpoint: Endpoint, expected: NodeID) {
    let trust = trust
    let isPlain = trust?.trust.policy.isRequired == false && owner?.lacksIdentity(expected) == true
    dial(id, endpoint, expected: expected, trust: isPlain ? nil : trust)
  }

  private func dial(
    _ id: StreamID, _ endpoint: Endpoint, expected: NodeID,
    trust: (trust: NodeTrustConfiguration, now: Now)?,
    after failure: StreamFailure? = nil
  ) {
    guard let owner, let port else { return }
    reporter.count { $0.streamsDialled += 1 }
    let secure = SecureStream(
      initiator: nodeID, expecting: expected, keyring: keys.current, clusterID: clusterID,
      cipher: owner.cipher(for: expected), trust: trust)
    let connection = StreamConnection(
      id: id, dialling: endpoint, identifying: trust == nil ? nil : expected, after: failure, secure: secure,
      among: self)
    streams[id] = connection
    connection.begin(on: port.connect(to: endpoint, timeout: StreamConnection.patience, receiver: connection))
  }

  /// Takes a connection that another process has opened, before its first byte is read.
  func accept(_ stream: any TransportStream) -> (any StreamReceiver)? {
    guard owner != nil else { return nil }
    let id = StreamID(nextInbound)
    nextInbound &+= 2
    reporter.count { $0.streamsAccepted += 1 }
    if handshakes.isFull,
      let displaced = handshakes.displace(draw: { Int(reporter.runtime.randomNumber() % UInt64($0)) })
    {
      release(displaced)?.abort()
      reporter.count { $0.streamsDisplaced += 1 }
    }
    let secure = SecureStream(responder: nodeID, keyring: keys.current, clusterID: clusterID, trust: trust)
    let connection = StreamConnection(id: id, dialling: nil, secure: secure, among: self)
    streams[id] = connection
    handshakes.add(id, from: stream.remoteEndpoint)
    connection.begin(on: stream)
    return connection
  }

  /// Encrypts one frame, which `flush` then sends.
  func write(_ frame: RawSpan, to id: StreamID) { streams[id]?.write(frame) }

  /// Sends the frames that were written to these connections, and returns for each connection whether it accepts more.
  func flush(_ written: [StreamID]) -> [(id: StreamID, isWritable: Bool)] {
    written.compactMap { id in
      guard let connection = streams[id] else { return nil }
      connection.flush()
      return (id, connection.isWritable)
    }
  }

  /// Closes a connection after it has sent all written data. The owner gets no more events of it.
  func close(_ id: StreamID) { release(id)?.closeAfterWrites() }

  /// Closes all connections and the port. The future completes when they have closed.
  ///
  /// - Parameter afterWrites: whether the connections send their written data first.
  func stop(afterWrites: Bool) -> EventLoopFuture<Void> {
    owner = nil
    let promise = reporter.eventLoop.makePromise(of: Void.self)
    allClosed = promise
    for id in streams.keys.sorted(by: { $0.raw < $1.raw }) {
      if afterWrites { close(id) } else { _ = release(id) }
    }
    if !afterWrites { abortClosing() }
    if closing.isEmpty { allClosed.take()?.succeed() }
    return .andAllComplete([promise.futureResult, port?.close()].compactMap(\.self), on: reporter.eventLoop)
  }

  /// Closes the connections that still send their written data.
  func abortClosing() { for connection in closing.values.sorted(by: { $0.id.raw < $1.id.raw }) { connection.abort() } }

  /// Releases the owner and the port, when the event loop has shut down and `stop` cannot run.
  func abandon() { (owner, port) = (nil, nil) }

  // MARK: Identities

  /// This process's identity with the present time; nil when it has no identity.
  private var trust: (trust: NodeTrustConfiguration, now: Now)? {
    keys.trust.map { ($0.current, reporter.runtime.now) }
  }

  /// Whether a connection may stay, by the present bans and CAs.
  func allows(_ connection: StreamConnection) -> Bool {
    trust.map { connection.isAllowed(by: $0.trust, now: $0.now) } ?? true
  }

  /// Closes the connections of peers that are banned or have expired, or lack an identity that is required now.
  func dismissUntrusted() {
    guard let (trust, now) = trust else { return }
    let untrusted = streams.values.filter { !$0.isAllowed(by: trust, now: now) }
    for connection in untrusted.sorted(by: { $0.id.raw < $1.id.raw }) { connection.dismiss() }
  }

  /// Number of clients that are connected without an identity.
  func countWithoutIdentity(isClient: (NodeID) -> Bool) -> Int {
    streams.values.count { $0.isAuthenticated && $0.identified == nil && isClient($0.peer) }
  }

  /// Returns the stream to a member beyond a helper; nil unless identities are required.
  func relayedStream(to target: NodeID) -> RelayedStream? {
    guard let trust, trust.trust.policy.isRequired, let owner else { return nil }
    let secure = SecureStream(
      initiator: nodeID, expecting: target, keyring: keys.current, clusterID: clusterID,
      cipher: owner.cipher(for: target), trust: trust)
    return RelayedStream(secure, peer: target, isDialler: true)
  }

  /// Returns the stream that a member beyond a helper has begun; nil when this process has no identity.
  func relayedStream(from origin: NodeID) -> RelayedStream? {
    guard let trust else { return nil }
    let secure = SecureStream(responder: nodeID, keyring: keys.current, clusterID: clusterID, trust: trust)
    return RelayedStream(secure, peer: origin, isDialler: false)
  }

  // MARK: Events of connections

  func opened(_ connection: StreamConnection, peer: NodeID) {
    handshakes.remove(connection.id)
    owner?.streamOpened(connection, peer: peer)
  }

  func ended(_ connection: StreamConnection, failure: StreamFailure) {
    _ = release(connection.id)
    guard case .identity = failure, case .identity(let reason) = connection.earlierFailure ?? failure else {
      owner?.streamEnded(connection, failure: failure)
      return
    }
    if let endpoint = connection.dialled, let expected = connection.identifying, trust?.trust.policy.isRequired == false
    {
      // While identities are optional, the cluster key is enough.
      return dial(connection.id, endpoint, expected: expected, trust: nil, after: failure)
    }
    let (result, address) = (connection.identified, connection.dialled ?? connection.path?.remote)
    // The reason has a name that no CA may have signed, so it must not decide how often this is logged.
    reporter.complain(
      "connection rejected: identity check failed", ["reason": "\(reason)", "address": "\(address?.host ?? "")"],
      cause: "identity \(result?.problem?.rawValue ?? 0)")
    if result?.isRefused == true { keys.trust?.noteRefusal(reason) }
    if result?.isBanned == true { owner?.banned(reason) }
    owner?.streamEnded(connection, failure: .identity(reason))
  }

  /// Forgets a connection whose transport has closed it.
  func gone(_ connection: StreamConnection) {
    closing[ObjectIdentifier(connection)] = nil
    if closing.isEmpty, streams.isEmpty { allClosed.take()?.succeed() }
  }

  private func release(_ id: StreamID) -> StreamConnection? {
    handshakes.remove(id)
    guard let connection = streams.removeValue(forKey: id) else { return nil }
    closing[ObjectIdentifier(connection)] = connection
    return connection
  }
}
