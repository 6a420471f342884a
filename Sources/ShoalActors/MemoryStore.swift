import Shoal
import Synchronization

/// Keeps the state of actors in memory, for unit tests.
final class MemoryStore: Sendable {
  private struct State {
    var entries: [String: StoredValue<[UInt8]>] = [:]
    var lastVersion: UInt64 = 0
    var reminders: [ActorIdentity: Task<Void, Never>] = [:]
  }

  let clock = SystemRuntime().clock
  private let state = Mutex(State())

  /// Calls `body` after `span`, in place of an earlier reminder of the actor. If `span` is nil, this only removes the
  /// earlier reminder.
  func remind(_ identity: ActorIdentity, after span: Duration?, _ body: @escaping @Sendable () async -> Void) {
    let reminder = span.map { span in
      clock.runtime.detachedTask { [clock] in
        if (try? await clock.sleep(for: span)) != nil { await body() }
      }
    }
    state.withLock { state in
      state.reminders[identity]?.cancel()
      state.reminders[identity] = reminder
    }
  }

  /// The entries of one store.
  func part(named name: String) -> Part { Part(memory: self, name: name) }

  struct Part: StateStore {
    let memory: MemoryStore
    let name: String

    func get(_ key: String) async throws(StoreError) -> StoredValue<[UInt8]>? {
      memory.state.withLock { $0.entries["\(name)/\(key)"] }
    }

    func set(
      _ key: String, _ value: [UInt8], expiresAfter life: Duration?, if condition: StoreCondition
    ) async throws(StoreError) -> UInt64 {
      try change(key, if: condition) { StoredValue(value: value, version: $0) }
    }

    func remove(_ key: String, if condition: StoreCondition) async throws(StoreError) {
      _ = try change(key, if: condition) { _ in nil }
    }

    func quick(isEvictable: Bool) -> any StateStore { self }

    private func change(
      _ key: String, if condition: StoreCondition, _ next: (UInt64) -> StoredValue<[UInt8]>?
    ) throws(StoreError) -> UInt64 {
      let version = memory.state.withLock { state -> UInt64? in
        let version = state.entries["\(name)/\(key)"]?.version
        switch condition {
        case .isAbsent where version != nil: return nil
        case .hasVersion(let expected) where version != expected: return nil
        default: break
        }
        state.lastVersion += 1
        state.entries["\(name)/\(key)"] = next(state.lastVersion)
        return state.lastVersion
      }
      guard let version else { throw StoreError(.conditionFailed, "\(key) is not as the condition wants it") }
      return version
    }
  }
}
