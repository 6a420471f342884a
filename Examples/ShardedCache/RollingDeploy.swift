#if Tools
import Foundation
#if canImport(FoundationNetworking)
import FoundationNetworking
#endif
import Shoal
import Synchronization

/// Starts three servers, and reads from them without any retry while they are restarted one after the other.
final class RollingDeploy: Sendable {
  private static let servers = ["a", "b", "c"]
  private static let (readerCount, keyCount) = (4, 100)

  private let counts = Mutex((hits: 0, misses: 0, failures: 0))

  func play() async throws {
    if ProcessInfo.processInfo.environment["SHOAL_KEY"] == nil {
      setenv("SHOAL_KEY", try ClusterKey.generate().base64, 1)
    }
    let mesh = try await Mesh.start(try configuration("shop", seeds: []))
    var processes = try Self.servers.map { try start($0, seed: mesh.endpoint) }
    await waitForServers(mesh)
    print("three servers are up; reading \(Self.keyCount) keys")

    let readers = (0..<Self.readerCount).map { _ in Task { await self.readKeys(on: mesh) } }
    for (position, name) in Self.servers.enumerated() {
      try await Task.sleep(for: .seconds(1))
      await stop(processes[position])
      processes[position] = try start(name, seed: mesh.endpoint)
      await waitForServers(mesh)
      print("\(name) was restarted")
    }
    for reader in readers { reader.cancel() }
    for reader in readers { await reader.value }
    await withDiscardingTaskGroup { group in for process in processes { group.addTask { await self.stop(process) } } }
    await mesh.leave()

    let (hits, misses, failures) = counts.withLock { $0 }
    print("\(hits + misses + failures) calls: \(hits) hits, \(misses) misses, \(failures) failed")
    exit(failures == 0 && hits > 0 ? 0 : 1)
  }

  private func readKeys(on mesh: Mesh) async {
    repeat {
      let key = "item-\(Int.random(in: 0..<Self.keyCount))"
      // The task of its own lets a call finish although the reader is cancelled.
      let answer = await Task { try? await self.read(key, on: mesh) }.value
      counts.withLock { counts in
        switch answer {
        case "hit \(key.uppercased())": counts.hits += 1
        case "miss \(key.uppercased())": counts.misses += 1
        default: counts.failures += 1
        }
      }
    } while (try? await Task.sleep(for: .milliseconds(10))) != nil
  }

  /// Asks the first owner of a key that responds.
  private func read(_ key: String, on mesh: Mesh) async throws -> String? {
    let owner = mesh.pool(tagged: cacheTags).owners(of: key).first(where: \.isResponsive)
    guard let service = owner?.tags["service"], let url = URL(string: "http://\(service)/items/\(key)") else {
      return nil
    }
    return String(decoding: try await URLSession.shared.data(from: url).0, as: UTF8.self)
  }

  private func start(_ name: String, seed: Endpoint) throws -> Process {
    let process = Process()
    process.executableURL = Bundle.main.executableURL
    process.arguments = ["serve", name, "\(seed)"]
    process.standardInput = Pipe()  // closes when this process ends, which tells the server to end as well
    try process.run()
    return process
  }

  private func stop(_ process: Process) async {
    process.terminate()
    await withCheckedContinuation { continuation in
      Thread.detachNewThread {
        process.waitUntilExit()
        continuation.resume()
      }
    }
  }

  private func waitForServers(_ mesh: Mesh) async {
    for await pool in mesh.pools(tagged: cacheTags) where pool.members.count(where: \.isAvailable) == Self.servers.count
    {
      return
    }
  }
}
#endif
