import Foundation
import Shoal
import Synchronization

/// One member of the demo. It broadcasts each line of its input, and leaves when the input ends.
enum DemoMember {
  /// What the member knows. Each change is printed as a line of JSON.
  struct Report: Codable {
    var name = ""
    var address = ""
    var alive: [String] = []
    var dead: [String] = []
    var coordinator: String?
    /// The last message from another member.
    var received: String?
    /// The last message of this member that all others have acknowledged.
    var acknowledged: String?
  }

  private static let report = Mutex(Report())

  static func run(name: String, seeds: [String]) async throws {
    let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
    var configuration = MeshConfiguration(name: name, key: key, bind: "127.0.0.1:0", seeds: seeds)
    configuration.logger.logLevel = .error
    configuration.handlers.onMessage(String.self) { text, _ in update { $0.received = text } }
    let mesh = try await Mesh.start(configuration)

    Task {
      for await _ in mesh.events {
        update {
          $0.name = name
          $0.address = "\(mesh.endpoint)"
          $0.alive = mesh.members.map(\.name).sorted()
          $0.dead = mesh.departed.filter { $0.status == .dead }.map(\.name)
          $0.coordinator = mesh.coordinator?.name
        }
      }
    }
    for await text in FileHandle.standardInput.textLines
    where try await mesh.broadcast(text).isComplete {
      update { $0.acknowledged = text }
    }
    await mesh.leave()
  }

  private static func update(_ change: (inout Report) -> Void) {
    report.withLock { report in
      change(&report)
      try? FileHandle.standardOutput.write(contentsOf: JSONEncoder().encode(report) + [UInt8(ascii: "\n")])
    }
  }
}
