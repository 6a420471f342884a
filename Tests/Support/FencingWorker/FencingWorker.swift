import Dispatch
import Foundation
import Logging
import Shoal

/// A member that acts while it coordinates, in steps that a test controls. It draws a fencing token and reports it.
/// When it reads the next line of its standard input, it acts under this token and reports that.
///
/// ```
/// FencingWorker NAME STATE-FILE [SEED], with the key in SHOAL_KEY
/// worker ── listening HOST:PORT ──▶ test
/// worker ── follows EPOCH ────────▶ test
/// worker ── drawn TOKEN ──────────▶ test
/// worker ◀──────────── (any line) ─ test    even if its reign has ended or its task was cancelled
/// worker ── acts TOKEN ───────────▶ test    and so on
/// ```
@main
struct FencingWorker {
  static func main() async throws {
    guard CommandLine.arguments.count > 2 else {
      print("usage: FencingWorker NAME STATE-FILE [SEED], with the key in SHOAL_KEY")
      exit(64)
    }
    let steps = Steps()
    let mesh = try await Mesh.start(configuration())
    say("listening", "\(mesh.boundEndpoint)")
    Task {
      for await event in mesh.events {
        if case .coordinatorChanged(let reign?) = event { say("follows", "\(reign.epoch)") }
      }
    }
    try await mesh.whileCoordinating { _ in
      // Ignores cancellation. The loop ends when `fencingToken` throws, because this member no longer coordinates.
      while true {
        let token = String(decoding: try JSONEncoder().encode(try mesh.fencingToken()), as: UTF8.self)
        say("drawn", token)
        await steps.next()
        say("acts", token)
      }
    }
  }

  private static func configuration() throws -> MeshConfiguration {
    let arguments = CommandLine.arguments
    let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
    var configuration = MeshConfiguration(
      name: arguments[1], key: key, bind: "127.0.0.1:0", seeds: Array(arguments.dropFirst(3)))
    configuration.stateFile = arguments[2]
    configuration.settings = .local
    configuration.coordination.quorum = .voters(["worker-0", "worker-1", "worker-2"])
    configuration.coordination.leaseTime = .seconds(1)
    configuration.logger = Logger(label: "worker") { StreamLogHandler.standardError(label: $0) }
    return configuration
  }

  /// Writes without a buffer, so that the lines appear in the order of the events.
  private static func say(_ word: String, _ rest: String) {
    try? FileHandle.standardOutput.write(contentsOf: Data("\(word) \(rest)\n".utf8))
  }
}

/// The lines of standard input, one for each step. The process ends at the end of the input.
private final class Steps: Sendable {
  private let waiting = DispatchSemaphore(value: 0)

  init() {
    let waiting = waiting
    Thread.detachNewThread {
      while readLine() != nil { waiting.signal() }
      exit(0)
    }
  }

  /// Waits for the next line, even if the task is cancelled. A real process can also be paused at any point, and then
  /// go on although its reign has ended.
  func next() async {
    let waiting = waiting
    await withCheckedContinuation { continuation in
      DispatchQueue.global().async {
        waiting.wait()
        continuation.resume()
      }
    }
  }
}
