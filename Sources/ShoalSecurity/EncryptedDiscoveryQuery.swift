import ShoalCore

/// A search by which members of a cluster that do not know each other yet find each other in a network.
///
/// Questions and answers are sealed with the cluster's key like datagrams between members, under random nonces. An
/// answer can be opened only with its question.
package struct EncryptedDiscoveryQuery {
  /// Length of the question of a search, and limit of an answer, in bytes. Longer answers are not sealed. Answers are
  /// no longer than questions, so that a search cannot amplify traffic.
  private static let textLimit = 64

  /// The sealed question of this search, to be sent to all members in reach.
  package let question: [UInt8]
  private let cluster: Cluster

  /// The cluster id and the keys that seal the questions and answers of searches.
  package struct Cluster {
    private let id: String
    private let keyring: Keyring

    package init(id: String, keyring: Keyring) {
      self.id = id
      self.keyring = keyring
    }

    fileprivate func seal(_ text: [UInt8], for receiver: NodeID) -> [UInt8] {
      let key = keyring.sealing
      let envelope = DatagramEnvelope(
        channel: .search, key: key.id.raw, handle: Sodium.randomUInt64(), salt: Sodium.randomUInt64(),
        counter: Sodium.randomUInt64())
      var cipher = DatagramCipher(clusterID: id)
      var sealed = [UInt8](repeating: 0, count: text.count + SealedDatagram.overhead)
      let isSealed = unsafe text.withUnsafeBytes { text in
        unsafe sealed.withUnsafeMutableBytes { output in
          unsafe cipher.seal(text, envelope, key: DatagramKey(cluster: key), receiver: receiver, into: output)
        }
      }
      return isSealed ? sealed : []
    }

    fileprivate func open(_ datagram: [UInt8], for receiver: NodeID) -> [UInt8]? {
      var datagram = datagram
      var cipher = DatagramCipher(clusterID: id)
      let text = unsafe datagram.withUnsafeMutableBytes { bytes -> Range<Int>? in
        guard let envelope = unsafe EncryptedDiscoveryQuery.envelope(of: UnsafeRawBufferPointer(bytes)),
          let key = keyring.key(envelope.key)
        else { return nil }
        return unsafe cipher.open(bytes, key: DatagramKey(cluster: key), receiver: receiver)
      }
      return text.map { Array(datagram[$0]) }
    }
  }

  package init(_ cluster: Cluster) {
    self.cluster = cluster
    question = cluster.seal([UInt8](repeating: 0, count: Self.textLimit), for: NodeID(high: 0, low: 0))
  }

  /// Opens a member's answer to this search. Nil for anything else.
  package func open(_ answer: [UInt8]) -> [UInt8]? {
    Self.asker(of: question).flatMap { cluster.open(answer, for: $0) }
  }

  /// Seals a member's answer to a search. Nil when the question does not come from a member of this cluster, or when
  /// the text is too long.
  package static func answer(_ text: [UInt8], to question: [UInt8], in cluster: Cluster) -> [UInt8]? {
    guard text.count <= textLimit, let asker = asker(of: question),
      cluster.open(question, for: NodeID(high: 0, low: 0))?.count == textLimit
    else { return nil }
    return cluster.seal(text, for: asker)
  }

  /// 16 random bytes of a question. Its answers are sealed with these bytes in place of a receiver's NodeID.
  private static func asker(of question: [UInt8]) -> NodeID? {
    unsafe question.withUnsafeBytes { unsafe envelope(of: $0) }.map { NodeID(high: $0.handle, low: $0.salt) }
  }

  private static func envelope(of datagram: UnsafeRawBufferPointer) -> DatagramEnvelope? {
    guard datagram.count >= SealedDatagram.overhead, let envelope = unsafe DatagramEnvelope(datagram),
      envelope.channel == .search
    else { return nil }
    return envelope
  }
}
