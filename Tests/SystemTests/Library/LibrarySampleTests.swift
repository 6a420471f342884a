import Foundation
import Programs
import ShoalCRDT
import ShoalRaft
import TestSupport
import Testing

/// The folder of the samples that earlier releases have written, which is not part of the repository.
private let samples = ProcessInfo.processInfo.environment["SHOAL_SAMPLES"] ?? ""

/// The CRDT files, their backups and the Raft logs that three members of release 0.5.0 wrote open whole.
@Suite(.enabled(if: !samples.isEmpty, "SHOAL_SAMPLES names no folder of samples"), .timeLimit(.minutes(5)))
struct LibrarySampleTests {
  private struct Ledger: RaftStateMachine, Codable {
    enum Command: Codable {
      case deposit(String, Int)
      case note(String)
    }

    static let name = "ledger"
    static let machineVersion = 2
    var balances: [String: Int] = [:]
    var note: String?

    static func machineVersion(for command: Command) -> Int { if case .note = command { 2 } else { 0 } }

    /// Returns the sum of all balances.
    mutating func apply(_ command: Command) -> Int {
      switch command {
      case .deposit(let account, let amount): balances[account, default: 0] += amount
      case .note(let text): note = text
      }
      return balances.values.reduce(0, +)
    }
  }

  private struct Flag: Codable, Equatable {
    var isOn: Bool
    var onlyFor: String?
  }

  @Test("a member that is alone finds all CRDTs and its Raft snapshot in its own files", arguments: ["a", "b", "c"])
  func alone(name: String) async throws {
    try await withMembers([name]) { members, _ in
      try await expectValues(at: members[0])
      let note = try await members[0].raft(Ledger.self).readLocal { $0.note }
      #expect(note == "kept")
    }
  }

  @Test("a member without files restores each CRDT from its backup")
  func backups() async throws {
    try await withMembers([]) { _, files in
      let mesh = try await Mesh.start(MeshHarness.configuration("new", key: MeshHarness.key()))
      try await expectValues(at: mesh, restoringFrom: files)
      await mesh.shutdown()
    }
  }

  @Test("the Raft group has its state and its session, and takes further commands")
  func raft() async throws {
    try await withMembers(["a", "b", "c"]) { members, files in
      let id = try JSONDecoder().decode(
        RaftCommandID.self, from: Data(contentsOf: URL(fileURLWithPath: "\(files)/command-id.json")))
      var expected = ["founder": 1_000, "once": 7]
      for number in 0..<10 { expected["account-\(number)"] = 10 }
      for ledger in members.map({ $0.raft(Ledger.self) }) {
        // A repeated command returns its first output, and changes nothing.
        let output = try await ledger.propose(.deposit("once", 7), id: id, timeout: .seconds(120))
        let balances = try await ledger.read(timeout: .seconds(120)) { $0.balances }
        #expect(output == 1_007)
        #expect(balances == expected)
      }
      let sum = try await members[1].raft(Ledger.self).propose(.deposit("new", 1), timeout: .seconds(120))
      #expect(sum == 1_108)
    }
  }

  @Test("further writes of all members add to the counts in the files")
  func furtherWrites() async throws {
    try await withMembers(["a", "b", "c"]) { members, _ in
      let replicas = members.map { $0.replicated("views", of: CounterMap.self, onDisk: true) }
      for views in replicas { try views.update { $0.increment("home") }.get() }
      let hasConverged = await waits { replicas.allSatisfy { $0.value["home"] == 33 } }
      #expect(hasConverged)
    }
  }

  /// Runs a test with members on a copy of the files. The test also gets the folder of that copy.
  private func withMembers(_ names: [String], test: ([Mesh], _ files: String) async throws -> Void) async throws {
    try await withFolder { folder in
      let unpacking = try await FinishedProgram.run(
        ["/usr/bin/env", "tar", "-xzf", "\(samples)/fixtures-e31c1dc5/library/data.tar.gz", "-C", folder],
        environment: ProcessInfo.processInfo.environment)
      try #require(unpacking.isSuccess, "\(unpacking.errors)")
      let key = try ClusterKey.generate()
      var members: [Mesh] = []
      for name in names {
        var configuration = MeshHarness.configuration(
          name, key: key, seeds: members.map(\.endpoint), clusterID: "shoal")
        configuration.stateFile = "\(folder)/data/\(name).state"
        configuration.components = [RaftGroup(Ledger(), initialVoters: ["a", "b", "c"])]
        members.append(try await Mesh.start(configuration))
      }
      try await test(members, "\(folder)/data")
      await MeshHarness.shutdown(members)
    }
  }

  /// Checks the five CRDTs, which the member reads from its own files, or restores from the backups in a folder.
  private func expectValues(at mesh: Mesh, restoringFrom folder: String? = nil) async throws {
    func read<Value: CRDT>(_ name: String, _ type: Value.Type) async throws -> Value {
      let replica = mesh.replicated(name, of: type, onDisk: folder == nil)
      if let folder {
        let backup = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name).backup"))
        try await replica.restore(Array(backup))
      }
      return replica.value
    }
    let views = try await read("views", CounterMap.self).entries
    #expect(views == ["home": 30, "Grüße": -6, "reset": 1])
    let hits = try await read("hits", PNCounter.self).value
    #expect(hits == 15)
    let hosts = try await read("hosts", ORSet<String>.self).elements
    #expect(hosts == ["a", "c"])
    let motto = try await read("motto", LWWRegister<String>.self).value
    #expect(motto == "last")
    let flags = try await read("flags", ORMap<String, Flag>.self).entries
    #expect(flags == ["a": Flag(isOn: true, onlyFor: "staff"), "b": Flag(isOn: false)])
  }
}
