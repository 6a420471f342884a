import Foundation
import Programs
import ShoalAdmin
import Testing

extension FieldTests {
  /// Five agents with a key, three voters and state files, on two switches.
  struct NetworkSplitTests {
    private static let minority = ["host-0", "host-1"]
    private static let majority = ["host-2", "host-3", "host-4"]
    private static let all = minority + majority

    @Test(
      "cut off with one voter of three the coordinator stops, the others elect one under a higher epoch, and all follow one after healing"
    )
    func split() async throws {
      try await FieldNetwork.run { network in
        try await startAgents(in: network)
        let before = try await commonTerm(in: network, at: Self.all)
        #expect(before.name == "host-0")
        // A voter that has missed the first election makes up no majority until the coordinator has accepted its vote.
        try await network.until("all are healthy") { Self.all.allSatisfy(network.isHealthy) }

        try network.separate(Self.minority)
        let meanwhile = try await commonTerm(in: network, at: Self.majority) { $0.epoch > before.epoch }
        #expect(Self.majority.contains(meanwhile.name))
        // The majority's term has begun, so the old coordinator must have stopped, even if it has yet to say why.
        #expect(reports(in: network, at: Self.minority).map(\.isSelf) == [false, false])
        try await network.until("the minority has no quorum") {
          let reports = reports(in: network, at: Self.minority)
          return reports.allSatisfy { $0.coordinator == nil && !$0.isSelf }
            && reports.contains { $0.state == "noQuorum" }
        }

        try network.reunite(Self.minority)
        let after = try await commonTerm(in: network, at: Self.all) { $0.epoch >= meanwhile.epoch }
        // All agents have answered, and none of them was restarted. So their histories are complete.
        try expectUniqueEpochs(in: network, with: [before, meanwhile, after])
      }
    }

    private func startAgents(in network: FieldNetwork) async throws {
      let (key, keyFile) = (
        try await FinishedProgram.run([BuiltPrograms.shoal, "keygen"]), network.folder + "/cluster.key"
      )
      try #require(
        FileManager.default.createFile(atPath: keyFile, contents: key.output, attributes: [.posixPermissions: 0o600]))
      let common =
        ["--key-file", keyFile, "--lease", "1"] + ["host-0", "host-2", "host-3"].flatMap { ["--voter", $0] }
      for (number, name) in Self.all.enumerated() {
        try network.addMachine(name, "10.77.0.\(number + 1)")
        let own = ["--state", "\(network.folder)/\(name).state"] + (number == 0 ? [] : ["--seed", FieldNetwork.seed])
        try network.startAgent(on: name, common + own)
      }
    }

    private func reports(in network: FieldNetwork, at names: [String]) -> [CoordinatorReport] {
      names.compactMap(network.election)
    }

    /// Waits until all these agents follow one term, and one of them coordinates.
    private func commonTerm(
      in network: FieldNetwork, at names: [String], where isWanted: (TermReport) -> Bool = { _ in true }
    ) async throws -> TermReport {
      var term: TermReport?
      try await network.until("\(names) follow one coordinator") {
        let reports = reports(in: network, at: names)
        term = reports.first?.coordinator
        return reports.count == names.count && Set(reports.map(\.coordinator)).count == 1
          && reports.filter(\.isSelf).map(\.node) == term.map { [$0.name] } && term.map(isWanted) == true
      }
      return try #require(term)
    }

    /// Checks that epochs only rise at each agent, and that each epoch has one coordinator.
    private func expectUniqueEpochs(in network: FieldNetwork, with seen: [TermReport]) throws {
      var all = seen
      for name in Self.all {
        let text = try network.shoal(name, "coordinator", "--history", "--json").text
        let terms = try ReportCoding.decode(CoordinatorHistoryReport.self, from: Data(text.utf8)).reigns.map(\.reign)
        #expect(zip(terms, terms.dropFirst()).allSatisfy { $0.epoch < $1.epoch })
        all += terms
      }
      #expect(Dictionary(grouping: all, by: \.epoch).values.allSatisfy { Set($0.map(\.id)).count == 1 })
    }
  }
}
