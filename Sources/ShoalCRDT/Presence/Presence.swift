public import Shoal

extension Mesh {
  /// Opens a presence: entries that belong to a member, and vanish when it dies or leaves.
  ///
  /// ```swift
  /// let online = mesh.presence("chat", of: String.self)
  /// try online.track("alice", in: "lobby", "typing")
  /// for await event in online.events(in: "lobby") { print(event) }
  /// ```
  /// - Parameters:
  ///   - name: equal on all members; 1 to 64 printable ASCII characters without spaces.
  ///   - type: the type of the entries' values, equal on all members.
  ///   - sizeLimit: the encoded size in bytes of all members' entries beyond which `track` throws. Default 4 MiB; at most
  ///     a quarter of `messaging.messageLimit`.
  public func presence<Value: Codable & Sendable>(
    _ name: String, of type: Value.Type, sizeLimit: Int? = nil
  ) -> Presence<Value> {
    let settings = Replicator<PresenceTable<Value>>.Settings(
      name: name, writer: PresenceTable<Value>.writer(for: id), sizeLimit: sizeLimit, defaultSizeLimit: 4 << 20
    ) { [self] table in
      table.forgetMembers { $0 != id && ![.alive, .suspect].contains(member($0)?.status) }
    }
    return Presence(table: Replicated(replicator: .open("presence", settings, on: self)), member: id)
  }
}

/// The entries of all living members, by topic; see `Mesh.presence(_:of:sizeLimit:)`. Use it from any thread.
public struct Presence<Value: Codable & Sendable>: Sendable {
  let table: Replicated<PresenceTable<Value>>
  let member: NodeID

  /// The topics that have entries, sorted.
  public var topics: [String] { table.value.topics }

  /// Returns the entries of a topic from memory, sorted by key. A key has one entry for each member that tracks it.
  public func list(_ topic: String) -> [PresenceEntry<Value>] { table.value.entries(in: topic) }

  /// Adds or replaces an entry of this member. Nothing has changed after an error.
  public func track(_ key: String, in topic: String, _ value: Value) throws(ReplicationError) {
    try table.update { $0.set(value, for: key, in: topic, of: member) }.get()
  }

  /// Removes an entry of this member, if there is one.
  public func untrack(_ key: String, in topic: String) {
    guard table.replicator.replica.refusal == nil else { return }
    table.update { $0.set(nil, for: key, in: topic, of: member) }
  }

  /// Returns a join for each present entry of a topic, and then each change. A slow reader skips changes that were
  /// undone meanwhile. The sequence ends when the member stops, or when the reader's service shuts down gracefully.
  public func events(in topic: String) -> PresenceEvents<Value> { PresenceEvents(tables: table.changes, topic: topic) }

  /// Waits until this member has fetched the entries from another member, or has found that no living member has any.
  public func load() async throws(ReplicationError) { try await table.load() }
}

/// A key that one member tracks in a topic.
public struct PresenceEntry<Value: Sendable>: Sendable, Identifiable {
  /// What is present, such as a user or a service.
  public let key: String
  /// The member that tracks the key.
  public let member: NodeID
  /// What the member says about the key.
  public let value: Value

  /// Identifies the entry within its topic.
  public var id: String { "\(member)/\(key)" }
}

extension PresenceEntry: Equatable where Value: Equatable {}

/// A change of the entries in a topic.
public enum PresenceEvent<Value: Sendable>: Sendable {
  /// The entry was tracked, or its member has come back.
  case joined(PresenceEntry<Value>)
  /// The entry was tracked again, with this value.
  case updated(PresenceEntry<Value>)
  /// The entry was untracked, or its member has died or left.
  case left(PresenceEntry<Value>)
}

extension PresenceEvent: Equatable where Value: Equatable {}

/// The changes in a topic, as an asynchronous sequence; see `Presence.events(in:)`.
public struct PresenceEvents<Value: Codable & Sendable>: AsyncSequence, Sendable {
  let tables: ReplicatedChanges<PresenceTable<Value>>
  let topic: String

  public func makeAsyncIterator() -> Iterator { Iterator(topic: topic, tables: tables.makeAsyncIterator()) }

  /// Reads the changes one by one.
  public struct Iterator: AsyncIteratorProtocol {
    let topic: String
    var tables: ReplicatedChanges<PresenceTable<Value>>.Iterator
    var known = PresenceTable<Value>()
    var waiting: ArraySlice<PresenceEvent<Value>> = []

    public mutating func next() async -> PresenceEvent<Value>? {
      while waiting.isEmpty, let table = await tables.next() {
        (waiting, known) = (table.events(in: topic, since: known)[...], table)
      }
      return waiting.popFirst()
    }
  }
}
