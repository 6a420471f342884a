import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// Encrypts and decrypts the datagrams of one member. Confined to its event loop.
final class DatagramEncryptionLayer {
  /// Nil after `abandon()`.
  private(set) var port: (any TransportPort)?
  private let reporter: Reporter
  private var sealed: SealedDatagram
  private var saltGuard: SaltReuseGuard
  /// Nil when this member has no identity.
  private let pairs: PairwisePeerKeys?
  private var policySync = PolicySync()

  init(
    _ port: any TransportPort, identity: LocalMemberInfo, clusterID: String, keyring: Keyring, pairs: PairwisePeerKeys?,
    reporter: Reporter
  ) {
    (self.port, self.pairs, self.reporter) = (port, pairs, reporter)
    sealed = SealedDatagram(
      identity: identity.id, clusterID: clusterID, keyring: keyring, salt: identity.salt, pairs: pairs)
    saltGuard = SaltReuseGuard(now: reporter.runtime.now)
  }

  var counters: SecurityCounters { sealed.counters }

  /// Releases the port, which keeps its member alive, when the event loop has shut down and cannot close it.
  func abandon() { port = nil }

  /// Encrypts datagrams with other keys from now on.
  func use(_ keyring: Keyring) { sealed.setKeyring(keyring) }

  /// Checks senders and receivers by other CAs or bans from now on.
  func use(_ trust: NodeTrustConfiguration) { pairs?.use(trust) }

  /// Returns a member whose policy differs from this member's, if it is time to exchange policies with it.
  func takeDifferingPeer() -> NodeID? { policySync.takePeer() }

  /// Forgets what is known of a sender that is not a member any more.
  func forget(_ id: NodeID) { sealed.forget(id) }

  /// Draws a new salt if this process may have been copied or rolled back, and returns it.
  ///
  /// - Parameter deadline: when the member's timer was due.
  func renewSaltIfNeeded(at now: Now, deadline: Instant?) -> UInt64? {
    guard saltGuard.demandsNewSalt(now: now, deadline: deadline, pauseDetector: reporter.runtime.pauseDetector) else {
      return nil
    }
    let salt = reporter.runtime.randomNumber()
    reporter.count { $0.saltsDrawn += 1 }
    sealed.setSalt(salt)
    reporter.logger.info("process stalled or clock jumped; renewed the encryption salt")
    return salt
  }

  /// Decrypts a datagram, and passes it to `deliver` if it is authentic.
  ///
  /// - Parameter known: finds the member that a datagram names as its sender.
  /// - Returns: false when the datagram is encrypted with a key that this member does not accept.
  func open(
    _ datagram: ByteBuffer, from source: Endpoint, at now: Now, record: (UInt64) -> MemberRecord?,
    known: (UInt64) -> DatagramSenderInfo?,
    deliver: (RawSpan, NodeID) -> Void
  ) -> Bool {
    let unknownKeys = sealed.counters.rejectedUnknownKey
    // Decryption works in place, but on a copy. The transport shares the buffer, so writing to it would copy its whole
    // capacity.
    unsafe withUnsafeTemporaryAllocation(byteCount: datagram.readableBytes, alignment: 1) { bytes in
      unsafe datagram.withUnsafeReadableBytes { unsafe bytes.copyMemory(from: $0) }
      switch unsafe sealed.open(bytes, now: now, record: record, known: known) {
      case .message(let sender, let range):
        if let pairs, let digest = unsafe SealedDatagram.policyDigest(of: UnsafeRawBufferPointer(bytes)) {
          policySync.note(digest, of: sender, own: pairs.trust.policy, now: now.monotonic)
        }
        deliver(unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: bytes[range])), sender)
      case .answered:
        let reply = sealed.reply
        if source.canBeMembers, !reply.isEmpty { send(sealed: reply.rawSpan, to: source) }
      case .proved, .rejected: break
      }
    }
    return sealed.counters.rejectedUnknownKey == unknownKeys
  }

  func send(
    _ plaintext: RawSpan, to receiver: NodeID, at endpoint: Endpoint, over distance: Distance?,
    record: (UInt64) -> MemberRecord?
  ) {
    let size = plaintext.byteCount + SealedDatagram.overhead + SealedDatagram.digestBytes
    unsafe withUnsafeTemporaryAllocation(byteCount: size, alignment: 1) { bytes in
      let count: Int
      if let pairs, pairs.isRequired {
        count = unsafe sealed.seal(
          plaintext, pairedWith: receiver, now: reporter.runtime.now, record: record, into: bytes)
        guard count > 0 else { return }
        if pairs.needsIntroduction(plaintext) {
          let introduction = sealed.introduction(for: receiver)
          send(sealed: introduction.rawSpan, to: endpoint, over: distance)
        }
      } else {
        count = unsafe sealed.seal(plaintext, for: receiver, into: bytes)
      }
      let datagram = unsafe UnsafeRawBufferPointer(rebasing: bytes[..<count])
      send(sealed: unsafe RawSpan(_unsafeBytes: datagram), to: endpoint, over: distance)
    }
  }

  private func send(sealed datagram: RawSpan, to endpoint: Endpoint, over distance: Distance? = nil) {
    guard port?.send(datagram, to: endpoint) == true else { return reporter.count { $0.datagramSendsFailed += 1 } }
    let size = UInt64(datagram.byteCount)
    reporter.count {
      $0.datagramsWritten += 1
      $0.datagramBytesWritten += size
      $0.add(size, over: distance)
    }
  }
}
