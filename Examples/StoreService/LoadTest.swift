#if Tools
import Foundation
import Shoal

/// Writes as a client in three modes. In each mode, one server is added and one is killed while the writes go on.
struct LoadTest {
  private struct Mode {
    let name: String
    /// Whether the client sends each write straight to the key's owner. Otherwise any server passes it on.
    let callsOwners: Bool
    let confirmation: ByteStore.Confirmation
  }

  private struct Write { let key: String, latency: Duration, isAcknowledged: Bool }

  private static let writerCount = 16
  private let modes = [
    Mode(name: "majority", callsOwners: true, confirmation: .majority),
    Mode(name: "owner only", callsOwners: true, confirmation: .owner),
    Mode(name: "any node", callsOwners: false, confirmation: .allCopies),
  ]

  func run() async throws {
    let servers = try Servers()
    for _ in 1...10 { try servers.add() }
    var isIntact = true
    for mode in modes {
      // Only writes that the owner alone has acknowledged may be lost with it.
      if try await measure(mode, on: servers) > 0, mode.confirmation != .owner { isIntact = false }
    }
    if isatty(STDIN_FILENO) == 1 {
      print("The pages stay live until you press Enter.")
      _ = readLine()
    }
    servers.stop()
    exit(isIntact ? 0 : 1)
  }

  /// Prints the figures of one mode, and returns the number of acknowledged writes that are lost.
  nonisolated(nonsending) private func measure(_ mode: Mode, on servers: Servers) async throws -> Int {
    var configuration = MeshClientConfiguration()
    configuration.client.callsOwners = mode.callsOwners
    configuration.logger.logLevel = .error
    let client = try await MeshClient.connect(to: servers.seeds, key: servers.key, configuration: configuration)
    var store = client.store(mode.name)
    store.confirmation = mode.confirmation
    try await servers.settle(asking: client)

    let start = ContinuousClock.now
    let writers = (0..<Self.writerCount).map { [store] number in Task { await Self.write(to: store, as: number) } }
    try servers.add()
    try await servers.settle(asking: client)
    servers.killOne()
    try await servers.settle(asking: client)
    for writer in writers { writer.cancel() }
    var writes: [Write] = []
    for writer in writers { writes += await writer.value }
    let seconds = (ContinuousClock.now - start) / .seconds(1)

    let (acknowledged, found) = (writes.filter(\.isAcknowledged), try await store.entries())
    let median = writes.map(\.latency).sorted()[writes.count / 2] / .milliseconds(1)
    let lost = acknowledged.count { found[$0.key] == nil }
    print(
      "\(mode.name): \(acknowledged.count) writes, \(Int(Double(acknowledged.count) / seconds)) a second, "
        + "median \(String(format: "%.1f", median)) ms, \(writes.count - acknowledged.count) failed, \(lost) lost")
    await client.close()
    return lost
  }

  /// Writes new keys, one after the other, until the task is cancelled.
  private static func write(to store: ByteStore, as writer: Int) async -> [Write] {
    var writes: [Write] = []
    repeat {
      let (key, start) = ("\(writer):\(writes.count)", ContinuousClock.now)
      let version = try? await store.set(key, Array(key.utf8))
      writes.append(Write(key: key, latency: .now - start, isAcknowledged: version != nil))
    } while !Task.isCancelled
    return writes
  }
}
#endif
