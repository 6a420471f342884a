import FieldProgram
import Foundation
import Programs
import Testing

extension LoadTests {
  /// What distributed actors promise, while members fail. Each call is logged with its outcome, and a judge compares the log with the actors' state.
  @Suite(.inTheField) struct ActorFaultTests {
    @Test(
      "members that are cut off refuse calls until they are back, and the others go on with all actors",
      arguments: [1, 2])
    func split(count: Int) async throws {
      try await FieldNetwork.run { network in
        let cluster = try await JournalCluster(in: network, callsPerSecond: 400)
        let (few, most) = (Array(cluster.names.prefix(count)), Array(cluster.names.dropFirst(count)))
        try network.separate(few)
        try await cluster.reachAll(most)
        try await cluster.awaitCalls(1, by: few, that: \.isRefused)
        let start = ContinuousClock.now
        try await cluster.awaitCalls(200, by: few, that: \.isRefused)
        try network.reunite(few)
        try await cluster.awaitCalls(1, by: few, that: \.isAdded)
        // The journals are read at once. Later calls would replace instances that have missed a change.
        let findings = try await cluster.judge()
        #expect(findings.prefix(10) == [])
        let calls = try cluster.calls(since: start).filter { few.contains($0.caller) }
        #expect(calls.filter { !$0.isAdded && !$0.isRefused }.prefix(10).isEmpty)
      }
    }

    @Test("no change is lost or made twice when a member is killed, a paused one returns from the dead, and one joins")
    func failures() async throws {
      try await FieldNetwork.run { network in
        let cluster = try await JournalCluster(in: network, callsPerSecond: 100)
        network.signal("n2", SIGKILL)
        _ = try await network.ending(of: "n2")
        try await cluster.reachAll(["n1", "n3", "n4", "n5"])
        try cluster.start("n2")
        try await cluster.reachAll(cluster.names)

        network.signal("n1", SIGSTOP)
        try await cluster.reachAll(["n2", "n3", "n4", "n5"])
        try await network.until("n1 counts as dead") {
          let deaths = network.log(of: "n3").split(separator: "\n").filter { $0.contains("member died") }
          return deaths.contains { $0.contains(" name=n1 ") }
        }
        network.signal("n1", SIGCONT)
        try cluster.add("n6")
        try await cluster.reachAll(cluster.names)
        let findings = try await cluster.judge()
        #expect(findings.prefix(10) == [])
      }
    }

    @Test("in a rolling restart no call fails")
    func rollingRestart() async throws {
      try await FieldNetwork.run { network in
        let cluster = try await JournalCluster(in: network, callsPerSecond: 200)
        let start = ContinuousClock.now
        for name in cluster.names {
          network.signal(name, SIGTERM)
          #expect(try await network.ending(of: name) == .success)
          try cluster.start(name)
          try await cluster.reachAll(cluster.names)
        }
        let findings = try await cluster.judge()
        #expect(findings.prefix(10) == [])
        let calls = try cluster.calls(since: start)
        #expect(calls.filter { !$0.isAdded }.prefix(10).isEmpty)
      }
    }
  }
}
