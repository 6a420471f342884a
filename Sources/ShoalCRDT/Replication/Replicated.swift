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
///
/// ## Runs and compaction
///
/// A *run* is the writes of one process within one day. A member begins a new run with its first write after a restart,
/// or when its run is a day old. A run is named after the time at which it began, by the member's clock.
///
/// A value keeps 20 to 40 bytes of metadata for each run. In an `ORMap` of counters, each counter has that metadata,
/// while the counters of a `CounterMap` share it. So a `CounterMap` is also the better choice when member names keep
/// changing.
///
/// *Compaction* replaces the metadata of old runs by one span of time, in which every write counts as seen. A write
/// from that span that arrives later looks like a removed write, and is dropped.
///
/// | member names | metadata that is kept | a write is lost if |
/// |---|---|---|
/// | stay the same | 9 runs for each name that has written; up to 18 if there are 32 or more names | Its member restarts without the write, and then begins 8 more runs without reaching any replica that has it. |
/// | keep changing | the names of the last 16 days, or the last 64 names if these are more | The replicas that have it stay cut off for over a week, while 32 new names write on the other side. |
///
/// **A clock that is far behind can also lose a write.** If a member's clock shows a time that is already compacted,
/// its new run falls into that span, and the other replicas drop its writes. This affects only writes before `load()`
/// has returned. Afterwards the member knows the span, and names its run after a later time.
///
/// The member reports dropped writes in its health, and logs the first 100. Not every report is a real loss. A write
/// that another member overwrote while this one was away looks the same, and is reported too.
///
/// ## Sizes and files
///
/// - `sizeLimit` is by default 1 MiB for a value, and 4 MiB for a presence. It can be at most a quarter of
///   `messaging.messageLimit`.
/// - Beyond the limit, you can still remove elements and keys. But a removal inside a map's value is a write of that
///   value, and can fail with `tooLarge`.
/// - Each member checks only its own updates, so concurrent updates can merge to a value beyond the limit. If it
///   exceeds `messaging.messageLimit`, new members cannot load it.
/// - If the file of `onDisk` is unreadable, the member logs that, and does not overwrite it.
/// - `restore(_:)` refuses a backup that is damaged, that has entries which this release cannot decode, or that is so
///   old that a compaction would drop writes.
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
