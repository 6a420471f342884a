import Foundation
import Logging
import Programs
import ShoalCRDT
import ShoalRaft
import TestSupport
import Testing

/// The files that Tests/Support/Releases/0.4.swift wrote with release 0.4.0 open whole.
@Suite(.timeLimit(.minutes(5))) struct ReleasedFileTests {
  private struct Journal: RaftStateMachine, Codable {
    static let name = "journal"
    var lines: [String] = []

    mutating func apply(_ line: String) -> Int {
      lines.append(line)
      return lines.count
    }
  }

  private struct HighScore: CRDT {
    var points = 0
    mutating func merge(_ other: HighScore) { points = max(points, other.points) }
  }

  /// Runs a test with members on a copy of the files, twice, so that it also opens what this release has added to them.
  private func withMembers(_ names: [String], test: ([Mesh], _ isSecond: Bool) async throws -> Void) async throws {
    try await withFolder { folder in
      try FileManager.default.copyItem(
        atPath: "\(ProjectFile.root)/Tests/Support/Releases/0.4-files", toPath: "\(folder)/files")
      let key = try ClusterKey.generate()
      for isSecond in [false, true] {
        var members: [Mesh] = []
        for name in names {
          var configuration = MeshHarness.configuration(
            name, key: key, seeds: members.map(\.endpoint), clusterID: "shoal")
          configuration.stateFile = "\(folder)/files/\(name)"
          configuration.components = [RaftGroup(Journal(), initialVoters: ["a", "b"])]
          members.append(try await Mesh.start(configuration))
        }
        try await test(members, isSecond)
        await MeshHarness.shutdown(members)
      }
    }
  }

  @Test(
    "any two Raft logs give the snapshot, the later entries, the voters and the sessions",
    arguments: [["a", "b"], ["b", "c"], ["c", "a"]])
  func raft(names: [String]) async throws {
    let id = try JSONDecoder().decode(
      RaftCommandID.self, from: Data(ProjectFile.text("Tests/Support/Releases/0.4-files/first-command.json").utf8))
    try await withMembers(names) { members, isSecond in
      let lines = (1...40).map { "line \($0)" } + (isSecond ? ["new"] : [])
      for journal in members.map({ $0.raft(Journal.self) }) {
        #expect(try await journal.read(timeout: .seconds(120), \.lines) == lines)
        let status = try await journal.status()
        #expect(status.voters.sorted() == ["a", "b", "c"] && status.isVoter && status.snapshotIndex > 0)
      }
      let journal = members[0].raft(Journal.self)
      #expect(try await journal.propose("line 1", id: id, timeout: .seconds(120)) == 1)
      #expect(try await journal.propose("new", timeout: .seconds(120)) == lines.count + 1)
    }
  }

  /// A log of format 1, with a snapshot and later entries.
  private static let firstFormat = """
    c2hvYWwgbG9nIDEKAAAAAAAAAMWazwMCENaNpgAAAAAAAABcC3DlfjriFkPCzjzlmzYLjxQByLPZzvXK4rAByLPZzvXK4rABYUYDAwHD31PWFN
    loSgEBYciz2c71yuKwAAAtAAGEFo0sB7IPr70Y3AasEszBAAMCAQIBMhN7ImxpbmVzIjpbImEiLCJiIl19AAAAAAAAAB0SxICudG3O9+WcwKLH
    xZ3THAIEAQEXhBaNLAeyD6+9GNwGrBLMwQMDAwMiYyIAAAAAAAAAAw8Ki3XaLWQsnxVdKK+Ra/QCBAQ=
    """

  @Test("the Raft log of a single voter opens whole")
  func singleVoter() async throws {
    try await withFolder { folder in
      var configuration = MeshHarness.configuration("a", key: try ClusterKey.generate())
      configuration.stateFile = "\(folder)/state"
      try Data(base64Encoded: Self.firstFormat, options: .ignoreUnknownCharacters)?
        .write(to: URL(fileURLWithPath: "\(folder)/state+log.raft.journal"))
      configuration.components = [RaftGroup(Journal(), initialVoters: ["a"])]
      let mesh = try await Mesh.start(configuration)
      let lines = try? await mesh.raft(Journal.self).read(timeout: .seconds(120), \.lines)
      await mesh.shutdown()
      #expect(lines == ["a", "b", "c"])
    }
  }

  @Test("the file of each CRDT has the writes and removals of all members, and takes further writes")
  func crdts() async throws {
    try await withMembers(["c"]) { members, isSecond in
      func open<Value: CRDT>(_ name: String, _ type: Value.Type) -> Replicated<Value> {
        members[0].replicated(name, of: type, onDisk: true)
      }
      #expect(open("set", ORSet<String>.self).value.elements == ["kept-1", "kept-2", "kept-3", "kept-4", "last-4"])
      #expect(open("register", LWWRegister<String>.self).value.value == "write 4")
      #expect(
        open("flags", ORMap<String, Bool>.self).value.entries == ["flag-2": true, "flag-3": false, "flag-4": true])
      #expect(open("scores", ORMap<String, PNCounter>.self).value.entries.mapValues(\.value) == ["even": 6, "odd": 4])
      #expect(open("best", HighScore.self).value.points == 400)
      let counter = open("counter", PNCounter.self)
      #expect(counter.value.value == (isSecond ? 91 : 90))
      try counter.update { $0.increment() }.get()
      try await counter.save()
    }
  }
}
