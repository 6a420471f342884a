import Shoal
import Synchronization

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Appends the publications that wait at one member or client for a topic with a full tail, many in each write.
///
/// One task works for all of them, so the head is written once for each group, and not for each publication.
struct GroupCommit: Sendable {
  private struct Queue: Hashable {
    let node: ObjectIdentifier
    let topic: [UInt8]
  }

  private struct Publication {
    let payload: Data
    /// Moves on with each round that the stores have answered, so a publication waits for its turn.
    var deadline: MeshClock.Instant
    let interest: Interest
    let caller: CheckedContinuation<Result<UInt64, StoreError>, Never>
  }

  private final class Interest: Sendable {
    let isCancelled = Atomic(false)
  }

  /// Size of a group in bytes, beyond which publications wait for the next one. The groups of four members fit a tail.
  private static let sizeLimit = DurableTopics.payloadLimit / 4
  /// Successive rounds in which other members may fill the tail first. After them, waiting publications time out.
  private static let lostRoundLimit = 100
  /// A queue exists while its task runs.
  private static let queues = Mutex<[Queue: [Publication]]>([:])

  let log: DurableTopicLog

  private var queue: Queue { Queue(node: ObjectIdentifier(log.node), topic: Array(log.name.utf8)) }
  var isRunning: Bool { Self.queues.withLock { $0[queue] != nil } }

  /// Appends a record, and returns its offset.
  func append(_ payload: Data, until deadline: MeshClock.Instant) async throws(StoreError) -> UInt64 {
    let interest = Interest()
    return try await withTaskCancellationHandler {
      await withCheckedContinuation { (caller: CheckedContinuation<Result<UInt64, StoreError>, Never>) in
        let publication = Publication(payload: payload, deadline: deadline, interest: interest, caller: caller)
        let isFirst = Self.queues.withLock { queues in
          defer { queues[queue, default: []].append(publication) }
          return queues[queue] == nil
        }
        if isFirst { _ = log.clock.runtime.detachedTask { await run() } }
      }
    } onCancel: {
      interest.isCancelled.store(true, ordering: .relaxed)
    }.get()
  }

  private func run() async {
    var (waiting, writer, lostRounds) = ([Publication](), TailWriter(log: log), 0)
    while takeQueued(into: &waiting, orEnd: !writer.isUnfinished) {
      var count = waiting.count
      do throws(StoreError) {
        try await writer.makeRoom()
        // Publications that have arrived meanwhile join the group.
        takeQueued(into: &waiting, orEnd: false)
        let group = Self.group(of: waiting)
        count = group.count
        let offsets = try await writer.append(group)
        for (publication, offset) in zip(waiting, offsets) { publication.caller.resume(returning: .success(offset)) }
        count = offsets.count
        let deadline = log.clock.now + log.heads.bytes.timeout
        lostRounds = offsets.isEmpty ? lostRounds + 1 : 0
        for place in waiting.indices
        where lostRounds < Self.lostRoundLimit && !waiting[place].interest.isCancelled.load(ordering: .relaxed) {
          waiting[place].deadline = deadline
        }
      } catch { for publication in waiting.prefix(count) { publication.caller.resume(returning: .failure(error)) } }
      waiting.removeFirst(count)
      failOverdue(&waiting)
    }
  }

  /// The payloads of the first publication, and of further ones up to the size limit.
  private static func group(of waiting: [Publication]) -> [Data] {
    var size = 0
    return waiting.prefix { publication in
      let isFirst = size == 0
      size += publication.payload.count + DurableTopicRecord.headerSize
      return isFirst || size <= sizeLimit
    }.map(\.payload)
  }

  /// Moves the queued publications to `waiting`. Returns false if none waits, and the queue has ended.
  @discardableResult
  private func takeQueued(into waiting: inout [Publication], orEnd mayEnd: Bool) -> Bool {
    Self.queues.withLock { queues in
      waiting += queues[queue] ?? []
      queues[queue] = waiting.isEmpty && mayEnd ? nil : []
      return queues[queue] != nil
    }
  }

  private func failOverdue(_ waiting: inout [Publication]) {
    let now = log.clock.now
    for publication in waiting where publication.deadline <= now {
      let message = "the topic \(log.name) has not taken the publication in time, and nothing was published; try again"
      publication.caller.resume(returning: .failure(StoreError(.noOwner, message)))
    }
    waiting.removeAll { $0.deadline <= now }
  }
}
