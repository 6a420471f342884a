import Foundation
import Programs
import Shoal
import TestSupport
import Testing

/// Gossip between agents of the last release and of this one.
extension FieldTests.UpgradeTests {
  @Test("a busy cluster of both releases converges, and no member is declared dead")
  func busy() async throws {
    let former = try #require(BuiltPrograms.lastRelease)
    try await FieldNetwork.run { network in
      let names = (1...12).map { "n\($0)" }
      for (number, name) in names.enumerated() {
        try network.addMachine(name, "10.77.0.\(number + 1)")
        let program = number % 2 == 1 ? former : BuiltPrograms.shoal
        try network.startAgent(on: name, ["--seed", FieldNetwork.seed], program: program, preset: "lan")
      }
      try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == names.count } }
      // Goes on for longer than one member gathers the updates.
      let end = ContinuousClock.now + .seconds(12)
      var round = 0
      repeat {
        round += 1
        for name in names { #expect(try network.shoal(name, "tags", "round=\(round)").isSuccess) }
      } while ContinuousClock.now < end
      for name in names { #expect(try network.shoal(name, "tags", "round=last").isSuccess) }
      try await network.until("all have the last tags") {
        try names.allSatisfy { try network.shoal($0, "members").text.ranges(of: "round=last").count == names.count }
      }
      #expect(names.allSatisfy { !network.log(of: $0).contains("member died") })
    }
  }
}
