#if Tools
import Foundation
import Shoal

/// The server processes, oldest first. The first three are the voters.
final class Servers {
  let key: ClusterKey
  private(set) var seeds: [String] = []
  private var processes: [(name: String, process: Process)] = []
  private var startCount = 0
  /// The folder for the access tokens of the servers' pages.
  private let folder = FileManager.default.temporaryDirectory.appending(path: "shoal-example-\(UUID())")

  init() throws { key = try ClusterKey.generate() }

  /// Starts one more server, and prints the address of its page.
  func add() throws {
    startCount += 1
    let (name, process, output) = ("server-\(startCount)", Process(), Pipe())
    process.executableURL = Bundle.main.executableURL
    process.arguments = ["serve", name] + seeds
    process.environment = ProcessInfo.processInfo.environment.merging([
      "SHOAL_KEY": key.base64, "XDG_STATE_HOME": folder.path,
    ]) { $1 }
    (process.standardInput, process.standardOutput) = (Pipe(), output)
    try process.run()
    let addresses = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self).split(separator: " ")
    guard addresses.count == 2 else { fatalError("\(name) has not started") }
    if seeds.count < 3 { seeds.append(String(addresses[0])) }
    processes.append((name, process))
    print("  \(name) has started: \(addresses[1])")
  }

  /// Kills the oldest server that is not a voter.
  func killOne() {
    let (name, process) = processes.remove(at: 3)
    kill(process.processIdentifier, SIGKILL)
    print("  \(name) is killed")
  }

  /// Waits until the cluster has exactly the running servers, and every key has all its replicas.
  nonisolated(nonsending) func settle(asking client: MeshClient) async throws {
    while true {
      if let first = try? await client.members().first(where: { $0.name == processes[0].name }),
        (try? await client.request(IsSettled(servers: processes.count), to: first.id, expecting: Bool.self)) == true
      {
        return
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  func stop() {
    for (_, process) in processes { kill(process.processIdentifier, SIGKILL) }
    try? FileManager.default.removeItem(at: folder)
  }
}
#endif
