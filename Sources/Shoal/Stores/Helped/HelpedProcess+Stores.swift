import ShoalCore
import ShoalStore

/// The calls of a client or a worker to stores. Members with placement make these calls for it.
extension HelpedProcess {
  /// How long a member may take to read an entry. Then another member is asked.
  private static var patience: Duration { .seconds(2) }
  /// Shortest time between two polls for changes when the first poll finds none.
  private static var pollInterval: Duration { .seconds(1) }

  /// How many partitions a client lists at once. Each of them costs the member that is asked a page of entries in
  /// memory.
  var listLimit: Int { 16 }

  func call(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration
  ) async throws(StoreError) -> StoreOutcome {
    try await callHelper(operation, on: key, partition: partition, of: store, timeout: timeout)
  }

  func callHelper(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration
  ) async throws(StoreError) -> StoreOutcome {
    let call = ProxiedStoreRequest(operation, on: key, partition: partition, of: store)
    let owner = directOwner(of: key, partition: partition, of: store)
    // The call runs in a task of its own, so that it ends with a known outcome even when the caller is cancelled.
    return try await runtime.task { await self.carryOut(call, at: owner, timeout: timeout) }.value.get()
  }

  private func carryOut(_ call: ProxiedStoreRequest, at owner: NodeID?, timeout: Duration) async -> Result<
    StoreOutcome, StoreError
  > {
    let begun = clock.now
    var (waits, patience) = (false, call.operation.isChange ? nil : Self.patience)
    if case .list(_, let isWaiting) = call.operation {
      // The client fetches the partitions again, because they change when the cluster merges with another one.
      _ = await learnPlacement(until: begun + timeout)
      if isWaiting { (waits, patience) = (true, timeout) }
    }
    var refusal = StoreOutcome.notApplied(.noOwner)
    do throws(MessageError) {
      let request = MessageGate.Draft(
        kind: .request, peer: .unknown, name: ClientRequest.store, payload: call.bytes)
      let answer = try await ask(request, preferring: owner, timeout: timeout - (clock.now - begun), patience: patience)
      {
        answer, member -> Result<StoreOutcome, StoreError>? in
        if member.id == owner { directOwners.note(member.id, hasAnswered: true, at: runtime.monotonic) }
        guard !answer.isEmpty else { return .failure(.noStores(at: member.name)) }
        switch StoreOutcome(answer) {
        case .notApplied(let reason) where reason.isPassing:
          refusal = .notApplied(reason)
          // A member that finds no owner is leaving, or on the minority side of a network partition. The client asks
          // others for a while.
          if reason == .noOwner { failedCalls.avoid(member.id) }
          return nil
        case .unknown where !call.operation.isChange: return nil
        case let outcome: return .success(outcome ?? .unknown)
        }
      }
      // A member that has reached its limit of waiting calls answers at once. The client then pauses before the next
      // call.
      if waits, case .success(.listed(let page)) = answer, page.items.isEmpty, page.isWhole, !page.isReset {
        try? await clock.sleep(for: Self.pollInterval - (clock.now - begun))
      }
      return answer ?? .success(refusal)
    } catch {
      if let owner { directOwners.note(owner, hasAnswered: false, at: runtime.monotonic) }
      switch error.code {
      case .noHandler: return .failure(StoreError(.noStores, error.message))
      case .tooLong: return .failure(StoreError(.invalidInput, error.message))
      case .stopped where !error.mayHaveArrived || !call.operation.isChange:
        return .failure(StoreError(.stopped, stopReason))
      default: return .success(.unknown)
      }
    }
  }

  func learnPartitions() async throws(StoreError) {
    let hasStores: Bool
    do throws(MeshError) { hasStores = try await learnPlacement() } catch {
      switch error.code {
      case .operationRefused: throw StoreError(.noStores, error.message)
      case .stopped: throw StoreError(.stopped, error.message)
      default: throw StoreError(.noOwner, error.message)
      }
    }
    guard hasStores else { throw .noStores(at: "the cluster") }
    guard placements.map.version.epoch > 0 else { throw StoreError(.noOwner, key: "") }
  }
}
