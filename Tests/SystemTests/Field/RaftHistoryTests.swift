import Foundation
import Programs
import Shoal
import Testing

extension FieldTests {
  /// Five processes of the example `Registers`. `SHOAL_RAFT_ROUNDS` repeats the faults, and `SHOAL_RAFT_HISTORY` names a
  /// file for the calls, which other checkers can read.
  @Suite struct RaftHistoryTests {
    private struct Call: Decodable {
      var key, f, outcome: String
      var value, expect: String?
      var version: Int?
      var start, end: Double
    }

    private static let names = (1...5).map { "n\($0)" }
    private static let environment = ProcessInfo.processInfo.environment

    @Test("calls are linearizable through killed, paused and cut-off leaders, a lost disk and a crash of all")
    func history() async throws {
      try await FieldNetwork.run { network in
        try ClusterKey.generate().base64.write(
          toFile: "\(network.folder)/cluster.key", atomically: true, encoding: .utf8)
        let clients = ["python3", "\(FieldNetwork.project)/Tests/SystemTests/Field/registers.py"]
        for name in Self.names { try network.addMachine(name, "10.77.0.\(name.dropFirst())") }
        for name in Self.names {
          try Self.start(name, in: network)
          try network.start(clients + [name, "\(network.folder)/stop"], on: name, as: "\(name)-calls")
        }
        for _ in 0..<(Self.environment["SHOAL_RAFT_ROUNDS"].flatMap(Int.init) ?? 1) {
          try await Self.playFaults(in: network)
        }
        try await Self.awaitCalls(at: Self.names, in: network)
        try network.onSwitch("touch \(network.folder)/stop")
        for name in Self.names { _ = try await network.ending(of: "\(name)-calls") }

        let lines = Self.names.map { network.log(of: "\($0)-calls") }.joined()
        if let path = Self.environment["SHOAL_RAFT_HISTORY"] {
          try lines.write(toFile: path, atomically: true, encoding: .utf8)
        }
        let calls = try lines.utf8.split(separator: 10).map { try JSONDecoder().decode(Call.self, from: Data($0)) }
        for var calls in Dictionary(grouping: calls, by: \.key).values {
          #expect(Self.violation(in: calls) == nil)
          let read = try #require(calls.lastIndex { $0.f == "get" && $0.outcome == "ok" })
          (calls[read].value, calls[read].version) = (nil, 0)
          #expect(Self.violation(in: calls) != nil, "a planted stale read is found")
        }
      }
    }

    private static func playFaults(in network: FieldNetwork) async throws {
      func leader() async throws -> (name: String, others: [String]) {
        try await awaitCalls(at: names, in: network)
        var found = ""
        try await network.until("a member leads") {
          let ask = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/7011; echo leader >&3; head -n 1 <&3'"
          found = names.first { network.succeeds("\(ask) | grep -q 'ok \($0)'", on: $0) } ?? ""
          return !found.isEmpty
        }
        return (found, names.filter { $0 != found })
      }
      func kill(_ victims: [String]) async throws {
        for name in victims { network.signal(name, SIGKILL) }
        for name in victims { _ = try await network.ending(of: name) }
      }
      var (name, others) = try await leader()
      try await kill([name, others[0]])
      try await awaitCalls(at: Array(others[1...]), in: network)
      try network.onSwitch("rm \(network.folder)/\(name).state*")
      for name in [name, others[0]] { try start(name, in: network) }

      (name, others) = try await leader()
      network.signal(name, SIGSTOP)
      try await awaitCalls(at: others, in: network)
      network.signal(name, SIGCONT)

      (name, others) = try await leader()
      try network.separate([name, others[0]])
      try await awaitCalls(at: Array(others[1...]), in: network)
      try network.reunite([name, others[0]])

      try await awaitCalls(at: names, in: network)
      try await kill(names)
      for name in names { try start(name, in: network) }
    }

    private static func start(_ name: String, in network: FieldNetwork) throws {
      let voters = names.map { "\($0)=10.77.0.\($0.dropFirst()):7010" }
      try network.start(
        ["env", "--chdir=\(network.folder)", BuiltPrograms.path(of: "Registers"), name] + voters, on: name, as: name)
    }

    /// Waits until 40 more calls have succeeded at each of these members.
    private static func awaitCalls(at members: [String], in network: FieldNetwork) async throws {
      let before = members.map { network.log(of: "\($0)-calls").utf8.count }
      try await network.until("calls succeed at \(members)") {
        zip(members, before).allSatisfy { name, length in
          Substring(network.log(of: "\(name)-calls").utf8.dropFirst(length)).ranges(of: "\"ok\"").count >= 40
        }
      }
    }

    /// Checks the calls of one key. Its versions give the order of the writes, so no search is needed.
    private static func violation(in calls: [Call]) -> String? {
      let done = calls.filter { $0.outcome == "ok" }
      let writes = Dictionary(uniqueKeysWithValues: calls.filter { $0.f != "get" }.map { ($0.value, $0) })
      var (values, versions): ([Int?: String?], [String?: Int?]) = ([0: nil], [:])
      for call in done {
        guard values.updateValue(call.value, forKey: call.version) ?? call.value == call.value,
          versions.updateValue(call.version, forKey: call.value) ?? call.version == call.version
        else { return "a write was lost or applied twice: \(call)" }
        guard
          call.value == nil
            || writes[call.value].map({ ["ok", "unknown"].contains($0.outcome) && $0.start < call.end }) == true
        else { return "a write that has failed is seen: \(call)" }
      }
      var (ended, highest) = (done.sorted { $0.end < $1.end }[...], 0)
      for call in done.sorted(by: { $0.start < $1.start }) {
        while let earlier = ended.first, earlier.end < call.start {
          highest = max(highest, ended.removeFirst().version ?? 0)
        }
        let found = (call.version ?? 0) - (call.f == "get" ? 0 : 1)
        if found < highest { return "an earlier call had version \(highest): \(call)" }
        if call.f == "cas", let old = values[found], old != call.expect { return "the condition was false: \(call)" }
      }
      return nil
    }
  }
}
