import Foundation
import Shoal
import ShoalCore
import ShoalRaft
import ShoalSimulator
import TestSupport
import Testing

@Suite("Raft's files and messages") struct RaftFormatTests {
  private func withPath(_ body: (URL) async throws -> Void) async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    try await body(folder.appendingPathComponent("state+log.raft.journal"))
  }

  @Test("a torn last write of a log is dropped, and damage before it is an error that leaves the file alone")
  func damage() async throws {
    try await withPath { url in
      func open() -> WriteAheadLogFile { WriteAheadLogFile(path: url.path, on: SystemDisk()) }
      let log = open()
      for records: [[UInt8]] in [[[1], []], [[2]]] {
        try log.write(ComponentLogAppend(records: records, replacesLog: false))
      }
      let lastStart = try Data(contentsOf: url).count
      try log.write(ComponentLogAppend(records: [[3], [4]], replacesLog: false))
      let whole = try Data(contentsOf: url)
      #expect(try open().load() == [[1], [], [2], [3], [4]])
      for place in whole.indices {
        var damaged = whole
        damaged[place] ^= 0x40
        for content in [damaged, whole[..<place], whole[..<place] + Data(repeating: 0xAA, count: 99)] {
          try content.write(to: url)
          let log = open()
          guard place >= lastStart else {
            #expect(throws: MeshError.self) { try log.load() }
            #expect(try Data(contentsOf: url) == content)
            continue
          }
          #expect(try log.load() == [[1], [], [2]])
          try log.write(ComponentLogAppend(records: [[5]], replacesLog: false))
          #expect(try open().load() == [[1], [], [2], [5]])
        }
      }
    }
  }

  @Test("a log that was copied from another member gets its own ID")
  func copied() throws {
    // The record of a ballot: disk 7, term 1, no vote, and the owner's name.
    var group = RaftGroup(Journal(), initialVoters: ["node-0", "node-1"])
    try group.restore(log: [[1, 7, 1, 0, 6] + "node-0".utf8])
    let world = World(seed: 1)
    world.components = [Disks(group: group)]
    world.start(2)
    world.run(for: .seconds(5))
    #expect(world.withComponent(Disks.self, at: "node-1") { disks, _ in disks.heard } == 7)
    #expect(world.withComponent(Disks.self, at: "node-0") { disks, _ in disks.heard } ?? 0 > 7)
  }

  /// A replica that only notes the first byte of the disk ID in its peer's messages.
  private struct Disks: Component {
    static let name = "disks"
    var group: RaftGroup<Journal>
    var heard: UInt8 = 0

    mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) { group.follow(event, in: &context) }
    mutating func wake(in context: inout ComponentContext) { group.wake(in: &context) }
    mutating func finishStep(in context: inout ComponentContext) { group.finishStep(in: &context) }
    mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
      heard = message[1]
    }
  }

  /// A replica that also gets a damaged copy of some messages.
  private struct Garbled: Component {
    static let name = "garbled"
    var group: RaftGroup<Journal>
    var count = 0

    mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) { group.follow(event, in: &context) }
    mutating func wake(in context: inout ComponentContext) { group.wake(in: &context) }
    mutating func finishStep(in context: inout ComponentContext) { group.finishStep(in: &context) }

    mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
      if context.next() % 8 == 0 {
        var damaged = message
        damaged[Int.random(in: message.indices, using: &context)] = UInt8.random(in: 0...255, using: &context)
        group.receive(context.next() % 4 == 0 ? damaged.dropLast(3) : damaged, from: sender, in: &context)
        count += 1
      }
      group.receive(message, from: sender, in: &context)
    }
  }

  @Test("damaged messages never make a replica trap or loop", .enabled(if: isOptimised))
  func garbled() {
    var count = 0
    for seed: UInt64 in 1...200 {
      var raft = RaftConfiguration(initialVoters: threeVoters)
      raft.snapshotThreshold = 200
      let world = World(seed: seed, checks: .off)
      world.components = [Garbled(group: RaftGroup(Journal(), configuration: raft))]
      let names = world.start(4)
      for step in 0..<60 {
        world.run(for: .milliseconds(50))
        world.withComponent(Garbled.self, at: names[step % 4]) { garbled, context in
          _ = try? garbled.group.propose("a", timeout: .seconds(1), in: &context)
          _ = try? garbled.group.read(timeout: .seconds(1), in: &context)
          count += exchange(&garbled.count, with: 0)
        }
      }
    }
    #expect(count > 5_000)
  }
}
