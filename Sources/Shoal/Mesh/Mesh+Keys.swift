import NIOCore
import ShoalCore
public import ShoalSecurity

/// The encryption keys that a cluster accepts, and the members that have not acknowledged them.
public struct KeyStatus: Sendable, Hashable {
  /// All accepted keys, at most 4.
  public let accepted: [ClusterKey.ID]
  /// The key that encrypts (seals) packets.
  public let sealing: ClusterKey.ID
  /// Living members that have not acknowledged these keys. They do not answer, or could not store the keys for their
  /// next start. This member can be among them.
  public let unconfirmed: [Member]
}

/// Rotates the encryption key of a running cluster in three steps: `installKey`, `useKey`, `removeKey`. No message and
/// no connection is lost.
///
/// Each step is refused until all living members have acknowledged the previous one. Repeat a step that was
/// interrupted. A member that was away gets the new keys when it connects again, as long as its own key has not been
/// removed.
extension Mesh {
  /// Sends this member's encryption keys to all others, and returns which members have not acknowledged them.
  ///
  /// - Throws: `MeshError` with code `.stopped`, or `.operationRefused` when this member runs without a key.
  public func checkKeys() async throws(MeshError) -> KeyStatus {
    guard phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
    guard !driver.configuration.insecure else {
      throw MeshError(.operationRefused, "\(myself.name) runs without a key, and so does its cluster")
    }
    let keyring = driver.keys.current
    let unconfirmed = await askOthers { [self] member in await confirms(keyring, member) ? nil : member }
    // This member needs the keys on disk as well, for its next start.
    let unkept = driver.keys.keep() == nil ? [myself] : []
    return KeyStatus(
      accepted: keyring.keys.map(\.id), sealing: keyring.sealing.id,
      unconfirmed: (unconfirmed + unkept).sorted { $0.name < $1.name })
  }

  /// Key rotation, step 1: makes all members accept one more key. Does nothing if they already do.
  ///
  /// - Throws: `MeshError` as `checkKeys` does, and with code `.operationRefused` when there are 4 keys, or members
  ///   have not acknowledged the last change.
  public func installKey(_ key: ClusterKey) async throws(MeshError) -> KeyStatus {
    try await changeKeys { keyring, time throws(KeyError) in
      keyring.key(key.id.raw) == nil ? try keyring.installing(key, at: time) : nil
    }
  }

  /// Key rotation, step 2: makes all members encrypt with an installed key. Does nothing if they already do.
  ///
  /// - Throws: `MeshError` as `checkKeys` does, and with code `.operationRefused` for a key that is not installed, or
  ///   when members have not acknowledged the last change.
  public func useKey(_ id: ClusterKey.ID) async throws(MeshError) -> KeyStatus {
    try await changeKeys { keyring, time throws(KeyError) in
      keyring.sealing.id == id ? nil : try keyring.using(id, at: time)
    }
  }

  /// Key rotation, step 3: makes all members reject a key. Does nothing if they already do. Processes that have no
  /// other key are locked out from now on.
  ///
  /// - Throws: `MeshError` as `checkKeys` does, and with code `.operationRefused` for the key in use, or when members
  ///   have not acknowledged the last change.
  public func removeKey(_ id: ClusterKey.ID) async throws(MeshError) -> KeyStatus {
    try await changeKeys { keyring, time throws(KeyError) in
      keyring.key(id.raw) == nil ? nil : try keyring.removing(id, at: time)
    }
  }

  // MARK: Sending new keys to all members

  /// The largest number of members that are asked at the same time to acknowledge new keys or bans.
  private static let keyWindow = 64
  /// How long a member may take to acknowledge the keys. After that it counts as unconfirmed.
  private static let keyPatience = Duration.seconds(5)
  /// Pause before a member that has not acknowledged the keys is asked again.
  private static let keyPause = Duration.milliseconds(100)

  /// Changes this member's encryption keys, and asks all other members to take over the new keys.
  ///
  /// - Parameter change: returns the next keys; nil when there is nothing to change.
  private func changeKeys(
    _ change: (Keyring, _ time: UInt64) throws(KeyError) -> Keyring?
  ) async throws(MeshError) -> KeyStatus {
    let status = try await checkKeys()
    let next: Keyring?
    do { next = try change(driver.keys.current, driver.runtime.now.wallMilliseconds) } catch {
      throw MeshError(.operationRefused, error.message)
    }
    guard let next else { return status }
    guard status.unconfirmed.isEmpty else {
      throw MeshError(
        .operationRefused,
        "the last keyring change was not acknowledged by \(status.unconfirmed.map(\.name).joined(separator: ", ")): "
          + "check their logs, and retry when they respond or are declared dead")
    }
    await adopt(next)
    driver.keys.keep()
    return try await checkKeys()
  }

  private func adopt(_ keyring: Keyring) async {
    try? await driver.eventLoop.submit { [driver] in driver.loop.adopt(keyring) }.get()
  }

  /// Whether a member has stored these keys for its next start, or has gone. If it answers with later keys, this member
  /// takes them over.
  private func confirms(_ keyring: Keyring, _ member: Member) async -> Bool {
    // A member gets all bans before it gets keys, so that it never passes a key to a banned process.
    if driver.keys.trust?.current.policy.isRequired == true, await !confirmsPolicy(member) { return false }
    return await confirmation(of: member) { timeout in
      let draft = MessageGate.Draft(
        kind: .request, peer: member.id, lane: .replies, name: Message.keysName, payload: keyring.encoded)
      guard let answer = try? await driver.gate.ask(draft, timeout: timeout),
        let kept = Keyring(encoded: answer.rawSpan)
      else { return nil }
      await adopt(kept)
      return kept.version == keyring.version
    }
  }

  /// Whether a member has stored this member's bans, and its setting for identities, or has gone.
  func confirmsPolicy(_ member: Member) async -> Bool {
    await confirmation(of: member) { await driver.sharePolicy(with: member.id, timeout: $0) }
  }

  /// Asks a member until it answers. Returns its answer; true when it has gone, and false when it stays silent.
  ///
  /// - Parameter ask: makes one attempt, and returns nil without an answer.
  private func confirmation(of member: Member, ask: (_ timeout: Duration) async -> Bool?) async -> Bool {
    let deadline = clock.now + Self.keyPatience
    while self.member(member.id)?.status.isLiving == true {
      if let answer = await ask(deadline - clock.now) { return answer }
      // The member may have just left, or its connection may have broken. Either is known after a short pause.
      guard deadline > clock.now, (try? await clock.sleep(for: Self.keyPause)) != nil else { return false }
    }
    return true
  }

  /// Runs `body` for all other living members, a limited number at a time, and returns the results that are not nil.
  func askOthers<Value: Sendable>(_ body: @escaping @Sendable (Member) async -> Value?) async -> [Value] {
    let others = members.filter { $0.id != myself.id }
    return await withTaskGroup(of: Value?.self) { group in
      var values: [Value] = []
      for (number, member) in others.enumerated() {
        if number >= Self.keyWindow, let value = await group.next() ?? nil { values.append(value) }
        group.addTask { await body(member) }
      }
      for await case let value? in group { values.append(value) }
      return values
    }
  }
}
