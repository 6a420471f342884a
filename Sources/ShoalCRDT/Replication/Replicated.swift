import ServiceLifecycle
public import Shoal

extension Mesh {
  /// Opens a value that every member can write, also during a network partition, and reads from its own memory.
  ///
  /// ```swift
  /// let flags = mesh.replicated("flags", of: ORMap<String, Bool>.self)
  /// flags.update { $0["new-checkout"] = true }
  /// for await value in flags.changes { print(value) }
  /// ```
  /// Each member that has opened the value keeps a replica until it stops. Later calls with the same name return that
  /// replica, with the options of the first call. A mistake in the arguments is logged, and fails `load` and `update`.
  ///
  /// - Parameters:
  ///   - name: equal on all members; 1 to 64 printable ASCII characters without spaces.
  ///   - type: equal on all members.
  ///   - onDisk: whether to keep the value in a file beside `stateFile`. This call reads the file.
  ///   - sizeLimit: the encoded size in bytes beyond which updates that enlarge the value are refused. Default 1 MiB; at
  ///     most a quarter of `messaging.messageLimit`.
  public func replicated<Value: CRDT>(
    _ name: String, of type: Value.Type, onDisk: Bool = false, sizeLimit: Int? = nil
  ) -> Replicated<Value> {
    let writer = CRDTWriter(myself.name, seed: id.low)
    return Replicated(
      replicator: .open("crdt", .init(name: name, writer: writer, sizeLimit: sizeLimit, isOnDisk: onDisk), on: self))
  }
}

/// This member's replica of a CRDT; see `Mesh.replicated(_:of:onDisk:sizeLimit:)`. Use it from any thread.
public struct Replicated<Value: CRDT>: Sendable {
  let replicator: Replicator<Value>

  /// The value as this member knows it now, with all its own updates.
  public var value: Value { replicator.replica.current.value }

  /// The current value, and then the value after each change. A slow reader skips values, but never the latest one.
  /// The sequence ends when the member stops, or when the reader's service shuts down gracefully.
  public var changes: ReplicatedChanges<Value> { ReplicatedChanges(replica: replicator.replica) }

  /// Changes the value here at once, and sends the change to the other members in the background.
  ///
  /// - Parameter body: changes the value through its methods. It must not update a replicated value itself.
  /// - Returns: a failure if the update was refused, which is also logged. The value is unchanged then. To throw the
  ///   error, write `try flags.update { … }.get()`.
  @discardableResult
  public func update(_ body: (inout Value) -> Void) -> Result<Void, ReplicationError> { replicator.update(body) }

  /// Waits until this member has fetched the value from another member, or has found that no living member has it.
  /// A graceful shutdown of the caller's service ends the wait, with the code `.cancelled`.
  public func load() async throws(ReplicationError) { try await replicator.load() }

  /// Waits until the current value is on this member's disk. Without this call, a change is saved within about a second.
  public func save() async throws(ReplicationError) { try await replicator.save() }

  /// Waits until the value is loaded, and returns it with a checksum, for `restore`. The file of `onDisk` has this
  /// format too.
  public func backup() async throws(ReplicationError) -> [UInt8] { try await replicator.backup() }

  /// Merges a backup into the value, as an update. Repeating the call, also on other members, changes nothing more.
  ///
  /// What this cluster has changed or removed since the backup stays so. To go back, restore under a new name.
  ///
  /// - Throws: as `update` does, and if the backup is damaged, or so old that a compaction would drop writes. The value
  ///   is unchanged then.
  public func restore(_ backup: [UInt8]) async throws(ReplicationError) { try await replicator.restore(backup) }
}

/// The states of a replicated value, as an asynchronous sequence; see `Replicated.changes`.
public struct ReplicatedChanges<Value: CRDT>: AsyncSequence, Sendable {
  let replica: Replica<Value>

  public func makeAsyncIterator() -> Iterator {
    let (signals, signal) = replica.observe()
    return Iterator(replica: replica, signal: signal, signals: signals.makeAsyncIterator())
  }

  /// Reads the states one by one.
  public struct Iterator: AsyncIteratorProtocol {
    let replica: Replica<Value>
    let signal: AsyncStream<Void>.Continuation
    var signals: AsyncStream<Void>.Iterator
    var revision: UInt64?

    public mutating func next() async -> Value? {
      await withGracefulShutdownHandler {
        while await signals.next(isolation: #isolation) != nil {
          let current = replica.current
          guard current.revision != revision else { continue }
          revision = current.revision
          return current.value
        }
        return nil
      } onGracefulShutdown: { [signal] in
        signal.finish()
      }
    }
  }
}
