import ShoalCore

/// A call to a store that a member makes for a client, which is a process outside of the cluster.
///
/// ```
/// client ── ProxiedStoreRequest ───▶ member ── call ───▶ owner of the key
/// client ◀── StoreOutcome ─ member ◀─ answer ── owner
/// ```
/// Clients and members exchange calls and answers in the wire format that members use between each other.
package struct ProxiedStoreRequest: Sendable {
  package let operation: StoreOperation
  package let store: String
  /// The entry's key in its store, or the beginning of the keys to list.
  package let key: String
  /// The partition to call; nil for the partition in which the key lies.
  package let partition: Int?

  package init(_ operation: StoreOperation, on key: String, partition: Int?, of store: String) {
    (self.operation, self.key, self.partition, self.store) = (operation, key, partition, store)
  }

  package var bytes: [UInt8] {
    let call = StoreCall(
      number: 0, answeredBelow: 0, map: PlacementMap.Version(epoch: 0, coordinator: 0, revision: 0),
      partition: partition ?? 0, key: EntryKey("\(store)/\(key)"), operation: operation, isRepeated: false, sending: 0)
    var bytes: [UInt8] = [partition == nil ? 0 : 1]
    call.write(to: &bytes)
    return bytes
  }

  /// Reads a client's call. Returns nil for invalid bytes, for operations that only members may use, and for keys or
  /// values that are too long: other members would refuse such an entry for ever.
  package init?(_ bytes: [UInt8]) {
    var reader = ByteReader(bytes.rawSpan)
    guard let hasPartition = try? reader.readUInt8(), let call = try? StoreCall(from: &reader) else { return nil }
    let (store, key) = (call.key.store.utf8.count, call.key.name.utf8.count)
    // Text without a "/" is refused here: it would count as the store's name and also as the key.
    guard store <= 128, key <= 512, store + 1 + key == call.key.text.utf8.count else { return nil }
    // A list without a store's name has the entries of all stores.
    let isList = if case .list = call.operation { true } else { false }
    guard store > 0 || isList else { return nil }
    switch call.operation {
    case .set(let value, _, let traits, _):
      let isValid = traits.isSubset(of: [.wakesOwner, .isEvictable, .isAnsweredAtOnce, .isAnsweredByMajority])
      guard hasPartition == 0, isValid, value?.count ?? 0 <= 1 << 20 else { return nil }
    case .update: guard hasPartition == 0 else { return nil }
    case .get, .getNearest, .getByMajority, .list: break
    case .compare, .merge, .raise: return nil
    }
    self.init(
      call.operation, on: call.key.name, partition: hasPartition == 0 ? nil : call.partition, of: call.key.store)
  }
}

extension StoreOutcome {
  /// The outcome as a client gets it from the member that has made the call.
  package var bytes: [UInt8] { StoreMessage.answer(number: 0, self, .ofAllAttempts).bytes }

  /// Reads an outcome; nil for other bytes.
  package init?(_ bytes: [UInt8]) {
    guard case .answer(_, let outcome, _) = try? StoreMessage(bytes.rawSpan) else { return nil }
    self = outcome
  }
}
