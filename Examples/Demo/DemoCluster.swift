import Foundation
import Shoal

/// The processes of the demo, and the latest report of each.
final class DemoCluster {
  private enum Event {
    case line(String, from: String, at: ContinuousClock.Instant)
    case ended(String)
    case timedOut(wait: Int)
  }

  private struct Child {
    let process = Process()
    /// The member leaves when this pipe closes, which also happens when the demo itself is killed.
    let input = Pipe()
    var report: DemoMember.Report?
    var reportedAt = ContinuousClock.now
  }

  /// Maximum time for one step. After it, the demo fails.
  private static let patience = Duration.seconds(60)

  private let key: ClusterKey
  private let events = AsyncStream.makeStream(of: Event.self)
  private var children: [String: Child] = [:]
  private var waitCount = 0

  init(key: ClusterKey) { self.key = key }

  /// The coordinator that one of the members follows; empty if none follows any.
  var coordinator: String { children.values.compactMap(\.report?.coordinator).min() ?? "" }

  func address(of name: String) -> String { children[name]?.report?.address ?? "" }

  func pid(of name: String) -> Int32 { children[name]?.process.processIdentifier ?? 0 }

  func start(_ name: String, seeds: [String]) throws {
    let (child, output) = (Child(), Pipe())
    child.process.executableURL = Bundle.main.executableURL
    child.process.arguments = ["member", name] + seeds
    child.process.environment = ProcessInfo.processInfo.environment.merging(["SHOAL_KEY": key.base64]) { $1 }
    child.process.standardInput = child.input
    child.process.standardOutput = output
    try child.process.run()
    children[name] = child
    Task { [continuation = events.continuation] in
      for await line in output.fileHandleForReading.textLines { continuation.yield(.line(line, from: name, at: .now)) }
      continuation.yield(.ended(name))
    }
  }

  func broadcast(_ text: String, from name: String) throws {
    try children[name]?.input.fileHandleForWriting.write(contentsOf: Data("\(text)\n".utf8))
  }

  func kill(_ name: String) {
    if let child = children.removeValue(forKey: name) { Foundation.kill(child.process.processIdentifier, SIGKILL) }
  }

  /// Lets all members leave, and waits until their processes have ended with status 0.
  func leave() async throws {
    for child in children.values { try child.input.fileHandleForWriting.close() }
    var running = Set(children.keys)
    try await receive(until: "all members leave", { running.isEmpty }, onEnd: { running.remove($0) })
    for (name, child) in children {
      child.process.waitUntilExit()
      guard child.process.terminationStatus == 0 else { throw DemoFailure("member \(name) failed while it left") }
    }
  }

  /// Waits until the reports of all members fulfil a condition. Returns when the last of these reports arrived.
  @discardableResult
  func wait(for goal: String, _ condition: (DemoMember.Report) -> Bool) async throws -> ContinuousClock.Instant {
    try await receive(
      until: goal, { children.values.allSatisfy { $0.report.map(condition) ?? false } },
      onEnd: { throw DemoFailure("member \($0) ended while the demo waited until \(goal)") })
    return children.values.map(\.reportedAt).max() ?? .now
  }

  private func receive(until goal: String, _ isReached: () -> Bool, onEnd: (String) throws -> Void) async throws {
    waitCount += 1
    let timer = Task { [continuation = events.continuation, waitCount] in
      try await Task.sleep(for: DemoCluster.patience)
      continuation.yield(.timedOut(wait: waitCount))
    }
    defer { timer.cancel() }
    var iterator = events.stream.makeAsyncIterator()
    while !isReached(), let event = await iterator.next() {
      switch event {
      case .line(let line, let name, let time):
        children[name]?.report = try JSONDecoder().decode(DemoMember.Report.self, from: Data(line.utf8))
        children[name]?.reportedAt = time
      case .ended(let name):
        if children[name] != nil { try onEnd(name) }
      case .timedOut(let wait):
        if wait == waitCount { throw DemoFailure("waited \(Self.patience) in vain until \(goal)") }
      }
    }
  }
}

extension FileHandle {
  /// The lines of a pipe, read on a thread of their own.
  var textLines: AsyncStream<String> {
    AsyncStream { continuation in
      Thread.detachNewThread {
        var pending = Data()
        while case let data = self.availableData, !data.isEmpty {
          let lines = (pending + data).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
          for line in lines.dropLast() { continuation.yield(String(decoding: line, as: UTF8.self)) }
          pending = Data(lines.last ?? Data())
        }
        continuation.finish()
      }
    }
  }
}
