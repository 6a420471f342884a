import AllocationCounter
import Foundation
import Logging
import NIOCore
import NIOPosix
import Shoal
import SlowClock
import Synchronization

/// Repeats one call between real members in this process, for `shoal-bench budget`.
///
/// Usage: `CallWorkload NAME COUNT`. Prints a JSON array of what one call takes: seconds, CPU seconds, allocations and
/// thread wake-ups. The program uses only the API of release 0.4.0, so it can measure that release too.
@main
struct CallWorkload {
  enum Name: String, CaseIterable {
    case message, request, inline, concurrent, write, owner
  }

  private static let payload = [UInt8](repeating: 7, count: 100)
  /// Number of concurrent requests or writes.
  private static let inFlight = 64
  private static let valgrindSlowdown: Int32 = 100

  /// An asynchronous `main` would park its thread in a way that crashes valgrind.
  static func main() {
    Task.detached { await run() }
    DispatchSemaphore(value: 0).wait()
  }

  private static func run() async {
    let arguments = ProcessInfo.processInfo.arguments
    guard arguments.count == 3, let name = Name(rawValue: arguments[1]), let count = Int(arguments[2]),
      (inFlight...1 << 30).contains(count)
    else {
      fail("usage: CallWorkload \(Name.allCases.map(\.rawValue).joined(separator: "|")) COUNT, from 64", status: 64)
    }
    do {
      let repeated = try await prepare(name)
      if ProcessInfo.processInfo.environment["LD_PRELOAD"]?.contains("vgpreload") == true {
        slow_clock_start(valgrindSlowdown)
      }
      try await repeated(max(inFlight, count / 4))
      allocation_counter_start_process()
      let before = usage()
      try await repeated(count)
      print(zip(usage(), before).map { ($0 - $1) / Double(count) })
      exit(0)
    } catch { fail("the workload \(name) has failed: \(error)", status: 1) }
  }

  /// Starts the members. Returns a function that makes a number of calls, and waits for their ends.
  private static func prepare(_ name: Name) async throws -> @Sendable (Int) async throws -> Void {
    switch name {
    case .message: return messages(try await start(2))
    case .request, .inline: return requests(try await start(2), isInline: name == .inline)
    case .concurrent: return concurrentRequests(try await start(2))
    case .write: return writes(try await start(4, copies: 3), confirmation: .allCopies)
    case .owner: return writes(try await start(4, copies: 2), confirmation: .owner)
    }
  }

  private static func messages(_ members: [Mesh]) -> @Sendable (Int) async throws -> Void {
    let (sender, receiver, missing) = (members[0], members[1].myself.id, Countdown())
    members[1].handlers.onMessage { _ in missing.lower() }
    return { count in
      missing.raise(by: count)
      for _ in 0..<count { try await sender.send(payload, to: receiver) }
      for await _ in missing.ends { break }
    }
  }

  private static func requests(_ members: [Mesh], isInline: Bool) -> @Sendable (Int) async throws -> Void {
    let (sender, receiver) = (members[0], members[1].myself.id)
    if isInline { members[1].handlers.onInlineRequest { $0.bytes } } else { members[1].handlers.onRequest { $0.bytes } }
    return { count in
      try await withTaskExecutorPreference(sender.executor) {
        for _ in 0..<count { _ = try await sender.request(payload, to: receiver, timeout: .seconds(60)) }
      }
    }
  }

  private static func writes(_ members: [Mesh], confirmation: ByteStore.Confirmation)
    -> @Sendable (Int) async throws ->
    Void
  {
    var store = members[3].store("bench")
    (store.confirmation, store.timeout) = (confirmation, .seconds(60))
    let keys = (0..<1_000).map { "key-\($0)" }
    return concurrently(at: members[3]) { [store] in try await store.set(keys[$0 % keys.count], payload) }
  }

  private static func concurrentRequests(_ members: [Mesh]) -> @Sendable (Int) async throws -> Void {
    let (sender, receiver) = (members[0], members[1].myself.id)
    members[1].handlers.onInlineRequest { $0.bytes }
    return concurrently(at: sender) { _ in _ = try await sender.request(payload, to: receiver, timeout: .seconds(60)) }
  }

  /// Returns a function that makes a number of calls from `inFlight` tasks. Each call gets its number.
  private static func concurrently(at member: Mesh, _ call: @escaping @Sendable (Int) async throws -> Void)
    -> @Sendable (Int) async throws -> Void
  {
    { count in
      try await withThrowingTaskGroup(of: Void.self) { group in
        for first in 0..<inFlight {
          group.addTask(executorPreference: member.executor) {
            for number in stride(from: first, to: count, by: inFlight) { try await call(number) }
          }
        }
        try await group.waitForAll()
      }
    }
  }

  /// Starts members, each on its own thread. With `copies`, three of them keep the replicas of stores.
  private static func start(_ count: Int, copies: Int? = nil) async throws -> [Mesh] {
    let (key, group) = (try ClusterKey.generate(), MultiThreadedEventLoopGroup(numberOfThreads: count))
    var members: [Mesh] = []
    for number in 0..<count {
      var configuration = MeshConfiguration(
        name: "member-\(number)", key: key, bind: "127.0.0.1:0",
        seeds: members.prefix(1).map { "\($0.myself.endpoint)" })
      configuration.logger = Logger(label: "workload") { _ in SwiftLogNoOpLogHandler() }
      if let copies {
        configuration.tags["weight"] = number < 3 ? "1" : "0"
        configuration.coordination.quorum = .voters(["member-0", "member-1", "member-2"])
        configuration.placement = PlacementConfiguration()
        configuration.placement?.copies = copies
        // Under valgrind, the periodic work on 256 partitions would hide the cost of a write.
        configuration.placement?.partitions = 16
        configuration.placement?.storeMemoryLimit = 1 << 26
      }
      members.append(try await Mesh.start(configuration, on: group.next()))
    }
    func isReady(_ member: Mesh) -> Bool {
      member.members.count == count
        && (copies == nil
          || member.placement.map.partitions.allSatisfy { $0.holders.count == copies && $0.moves.isEmpty })
    }
    for _ in 0..<1_200 where !members.allSatisfy(isReady) { try await Task.sleep(for: .milliseconds(100)) }
    guard members.allSatisfy(isReady) else { fail("the members were not ready within two minutes", status: 1) }
    return members
  }

  /// Seconds, CPU seconds, allocations and wake-ups so far. `shoal-bench budget` lets callgrind cut at `getppid`.
  private static func usage() -> [Double] {
    _ = getppid()
    var (used, time) = (rusage(), timespec())
    unsafe getrusage(0, &used)
    unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return [
      Double(DispatchTime.now().uptimeNanoseconds) / 1e9, Double(time.tv_sec) + Double(time.tv_nsec) / 1e9,
      Double(allocation_counter_process()), Double(used.ru_nvcsw),
    ]
  }

  private static func fail(_ message: String, status: Int32) -> Never {
    FileHandle.standardError.write(Data("\(message)\n".utf8))
    exit(status)
  }
}

/// Counts the messages that have not arrived yet.
private final class Countdown: Sendable {
  private let count = Atomic(0)
  /// Has an element each time that the count reaches zero.
  let ends: AsyncStream<Void>
  private let ender: AsyncStream<Void>.Continuation

  init() { (ends, ender) = AsyncStream.makeStream() }

  func raise(by more: Int) { count.add(more, ordering: .relaxed) }
  func lower() { if count.subtract(1, ordering: .relaxed).newValue == 0 { ender.yield() } }
}
