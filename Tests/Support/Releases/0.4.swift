// A program for Shoal 0.4. It must compile with every later release; `make upgrade` tries.
// Built with 0.4.0, it wrote the folder 0.4-files, which ReleasedFileTests opens.
import Foundation
import ShoalCRDT
import ShoalRaft

struct Journal: RaftStateMachine, Codable {
  static let name = "journal"
  var lines: [String] = []

  mutating func apply(_ line: String) -> Int {
    lines.append(line)
    return lines.count
  }
}

struct HighScore: CRDT {
  var points = 0
  mutating func merge(_ other: HighScore) { points = max(points, other.points) }
}

@main struct WriteFiles {
  /// Starts a member that keeps its files in the working directory.
  static func start(_ name: String, key: ClusterKey, seeds: [Mesh]) async throws -> Mesh {
    var configuration = MeshConfiguration(
      name: name, key: key, bind: "127.0.0.1:0", seeds: seeds.map(\.endpoint.description), preset: .local)
    var raft = RaftConfiguration(initialVoters: ["a", "b"])
    raft.snapshotThreshold = 1_000
    (configuration.stateFile, configuration.components) = (name, [RaftGroup(Journal(), configuration: raft)])
    return try await Mesh.start(configuration)
  }

  static func write(_ number: Int, at mesh: Mesh) async throws {
    func change<Value: CRDT>(_ name: String, _ body: (inout Value) -> Void) async throws {
      let value = mesh.replicated(name, of: Value.self, onDisk: true)
      try await value.load()
      try value.update(body).get()
      try await value.save()
    }
    try await change("counter") { (counter: inout PNCounter) in
      counter.increment(by: 10 * number)
      counter.decrement(by: number)
    }
    try await change("set") { (set: inout ORSet<String>) in
      set.insert("kept-\(number)")
      set.insert("last-\(number)")
      set.remove("last-\(number - 1)")
    }
    try await change("register") { (register: inout LWWRegister<String>) in register.value = "write \(number)" }
    try await change("flags") { (flags: inout ORMap<String, Bool>) in
      flags["flag-\(number)"] = number.isMultiple(of: 2)
      if number == 3 { flags["flag-1"] = nil }
    }
    try await change("scores") { (scores: inout ORMap<String, PNCounter>) in
      scores[number.isMultiple(of: 2) ? "even" : "odd", default: PNCounter()].increment(by: number)
    }
    try await change("best") { (best: inout HighScore) in best.points = max(best.points, 100 * number) }
  }

  static func main() async throws {
    let key = try ClusterKey.generate()
    var members: [Mesh] = []
    for name in ["a", "b", "c"] { members.append(try await start(name, key: key, seeds: members)) }
    let journal = members[0].raft(Journal.self)
    try await journal.perform(.addVoter("c"))
    let id = try await journal.openSession()
    try await journal.propose("line 1", id: id)
    for number in 2...40 { try await journal.propose("line \(number)") }
    for (place, mesh) in members.enumerated() { try await write(place + 1, at: mesh) }
    // The files of c hold the writes of all members, and of two processes of c.
    await members[2].leave()
    members[2] = try await start("c", key: key, seeds: [members[0]])
    try await write(4, at: members[2])
    for mesh in members { _ = try await mesh.raft(Journal.self).read(\.lines) }
    for mesh in members { await mesh.shutdown() }
    try JSONEncoder().encode(id).write(to: URL(fileURLWithPath: "first-command.json"))
  }
}
