import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// What a member with an identity does when its certificate, its CAs or the cluster's bans change.
extension EngineDriver {
  var haveAllIdentities: Bool { engine.livingRecords.allSatisfy { $0.credential != nil } }

  func lacksIdentity(_ peer: NodeID) -> Bool {
    engine.record(handle: peer.handle).map { $0.credential == nil } ?? false
  }

  func trustChanged(to trust: NodeTrustConfiguration) {
    datagrams.use(trust)
    let credential = trust.own.recordField
    step { node, now, outbox in node.engine.perform(.setCredential(credential), now: now, into: &outbox) }
    // Clients get no datagrams, so their members tell them of bans.
    for client in loop.node.messenger.connectedPeers where engine.isClient(client) { sharePolicySoon(with: client) }
  }

  /// A ban may have arrived between a client's handshake and the start of its session.
  func clientCame(_ client: NodeID) {
    if keys.trust?.current.policy.entries.isEmpty == false { sharePolicySoon(with: client) }
  }

  /// Stops a member. A joiner goes on asking instead, since another seed may know that its ban was lifted.
  func banned(_ reason: String) {
    guard engine.phase == .admitted else { return }
    keys.trust?.noteBan(reason)
    step { node, now, outbox in node.engine.perform(.expel, now: now, into: &outbox) }
  }

  func relayProved(_ id: StreamID, origin: NodeID, hello: [UInt8]) {
    step { node, now, outbox in node.engine.relayProved(id, origin: origin, hello: hello, now: now, into: &outbox) }
  }

  /// Makes the setting with which this member has joined or founded its cluster count for later joiners.
  func settlePolicy() {
    guard let trust = keys.trust else { return }
    loop.adopt(trust.current.policy.asSettled)
    // The first write shows whether the file can be written at all, before a ban depends on it.
    runtime.task { trust.keep() }
  }

  func sharePolicySoon(with peer: NodeID) {
    runtime.task { _ = await self.sharePolicy(with: peer, timeout: .seconds(2)) }
  }

  /// Sends this member's policy to a peer, and takes over the later decisions in a member's answer. Call it from any
  /// task.
  ///
  /// - Returns: whether the peer has stored all of this member's decisions; nil when it has not answered.
  func sharePolicy(with peer: NodeID, timeout: Duration) async -> Bool? {
    guard let policy = keys.trust?.current.policy else { return true }
    let draft = MessageGate.Draft(
      kind: .request, peer: peer, lane: .replies, name: Message.trustName, payload: policy.encoded)
    guard let answer = try? await gate.ask(draft, timeout: timeout) else { return nil }
    guard let kept = TrustPolicy(encoded: answer), read({ $0.knows(peer) }) else { return false }
    await adopt(kept)
    return kept.merged(with: policy, mayRequire: false) { _ in true } == kept
  }

  /// Takes over the later decisions in a policy. Call it from any task.
  func adopt(_ policy: TrustPolicy) async { try? await eventLoop.submit { self.loop.adopt(policy) }.get() }
}
