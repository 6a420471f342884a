// A member that shares a Raft group, a CRDT map and a durable topic with two others, named a, b and c.
// `make upgrade` also builds it with the last release, so it uses only that release's API.
//
//     SharingMember NAME FOLDER [SEED]
//
// It prints its address, and then answers each line of its input: "write" with "written", and any other with its state.

import Foundation
import Logging
import Shoal
import ShoalCRDT
import ShoalRaft
import ShoalRecipes

struct Sum: RaftStateMachine, Codable {
  static let name = "sum"
  var total = 0

  mutating func apply(_ amount: Int) -> Int {
    total += amount
    return total
  }
}

@main struct SharingMember {
  let sum: Raft<Sum>
  let scores: Replicated<ORMap<Int, PNCounter>>
  let topic: DurableTopic<String>

  static func main() async throws {
    let arguments = Array(CommandLine.arguments.dropFirst())
    var configuration = MeshConfiguration(
      name: arguments[0], key: nil, bind: "127.0.0.1:0", seeds: Array(arguments.dropFirst(2)))
    (configuration.insecure, configuration.logger.logLevel) = (true, .critical)
    configuration.stateFile = "\(arguments[1])/\(arguments[0])"
    configuration.coordination.quorum = .expectedSize(3)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.partitions = 8
    configuration.placement?.copies = 3
    configuration.placement?.storeMemoryLimit = 64 << 20
    var raft = RaftConfiguration(initialVoters: ["a", "b", "c"])
    raft.snapshotThreshold = 300
    configuration.components = [RaftGroup(Sum(), configuration: raft)]
    DurableTopics.register(in: &configuration.handlers)
    let mesh = try await Mesh.start(configuration)
    let member = SharingMember(
      sum: mesh.raft(Sum.self), scores: mesh.replicated("scores", of: ORMap<Int, PNCounter>.self, onDisk: true),
      topic: DurableTopic("log", on: mesh, of: String.self))
    say("\(mesh.endpoint)")
    let lines = AsyncStream { lines in
      Thread.detachNewThread {
        while let line = readLine() { lines.yield(line) }
        lines.finish()
      }
    }
    for await line in lines {
      do { say(try await line == "write" ? member.write() : member.state()) } catch { say("failed: \(error)") }
    }
    await mesh.leave()
  }

  private static func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }

  /// Adds 10 to each of the three.
  private func write() async throws -> String {
    try await withThrowingDiscardingTaskGroup { group in
      for number in 0..<10 {
        try scores.update { $0[number % 7, default: PNCounter()].increment() }.get()
        group.addTask { try await sum.propose(1, timeout: .seconds(90)) }
        group.addTask {
          while true {
            do throws(StoreError) { return _ = try await topic.publish(String(repeating: "x", count: 5_000)) } catch {
              if error.mayBeApplied { throw error }
            }
            try await Task.sleep(for: .milliseconds(50))
          }
        }
      }
    }
    return "written"
  }

  private func state() async throws -> String {
    let (total, offsets) = (try await sum.read(\.total), try await topic.read(limit: 1_000).map(\.offset))
    return "\(total) \(scores.value.entries.values.reduce(0) { $0 + $1.value }) \(offsets.count)"
  }
}
