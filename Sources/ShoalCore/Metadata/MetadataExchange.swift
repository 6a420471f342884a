/// Spreads metadata: a member's record carries only the version, and members that learn of a newer one pull the bytes
/// over a stream.
///
/// An update of a version goes down a tree of members, and the bytes follow the same way. Each member asks the sender of the
/// update, which answers as soon as it has the bytes. The owner thus serves only the few members that it told itself,
/// whatever the size of the cluster.
struct MetadataExchange {
  /// The metadata that this member holds.
  var store = MetadataStore()
  /// The planned and running pulls of other members' metadata.
  var pulls = MetadataPulls()

  /// - Parameters:
  ///   - own: this member's metadata; empty when there is none, and then `stamp` is nil.
  init(own: [UInt8], stamp: MetadataStamp?, of id: NodeID) {
    if let stamp { store.keep(own, as: stamp, of: id) }
  }

  /// Publishes this member's metadata after admission.
  mutating func begin(at index: SlotIndex, in context: inout EngineContext) {
    guard let stamp = store.stamp(of: context.members.me.id) else { return }
    // Metadata that was set after the request for admission is published right away.
    if context.members.me.metadata == stamp {
      context.outbox.events.append(.metadataChanged(context.members.member(index)))
    } else {
      armMetadata(index, at: context.now, in: &context)
    }
  }

  mutating func stop() { pulls.removeAll() }

  /// Forgets the metadata of a dead or left member that is no longer remembered itself.
  mutating func forget(_ owner: NodeID) { store.remove(owner) }

  /// The newest metadata of a member that has arrived here. Empty when the member has none. Nil when none has arrived
  /// yet, or the member is unknown.
  func bytes(of id: NodeID, in context: borrowing EngineContext) -> [UInt8]? {
    if let bytes = store.bytes(of: id) { return bytes }
    if id == context.members.me.id { return [] }
    guard let index = context.members.find(id), context.members.record(index).metadata == nil else { return nil }
    return []
  }
}
