import ArgumentParser
import Foundation
import ShoalBench
import Testing

/// Small runs of every scenario. The results must hold for all timings of the engine.
@Suite struct ScenarioTests {
  private func figures(_ line: String) throws -> (Metric) -> Figures {
    let report = try Experiment(line).run()
    return { report.figures($0) }
  }

  @Test("a crash is suspected first, then somebody's verdict, then everybody's")
  func detect() throws {
    let figures = try self.figures("detect --nodes 20 --runs 3")
    let suspected = try #require(figures(.firstSuspect).p50)
    let first = try #require(figures(.firstDead).p50)
    let everywhere = try #require(figures(.deadEverywhere).p50)
    #expect(0 < suspected && suspected < first && first <= everywhere)
    #expect(figures(.falseDeaths).max == 0)
  }

  @Test("a matrix from a file is the same network as the options, and a wrong line is named")
  func topologyFile() throws {
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-\(UUID().uuidString).txt")
    defer { try? FileManager.default.removeItem(at: file) }
    // As an editor on Windows saves it.
    try Data("\u{FEFF}# name, members, latencies\r\nregion-0\t6 0 40ms\r\n\r\nregion-1 3 40ms 0 # far\r\n".utf8).write(
      to: file)
    let read = try figures("disseminate --runs 2 --topology \(file.path)")
    let given = try figures("disseminate --runs 2 --regions 6:3 --region-latency 40ms")
    #expect(read(.t100).max == given(.t100).max && (0.040...0.045).contains(read(.t100).max ?? 0))
    #expect((0.01...0.5).contains(try #require(read(.crossRegionShare).max)))
    try "region-0 6 0 40ms\nregion-1 3 40ms 0\n".write(to: file, atomically: true, encoding: .utf16)
    #expect(try figures("disseminate --runs 2 --topology \(file.path)")(.t100).max == given(.t100).max)
    try Data("a 1 0 40ms\nb 1 40 0\n".utf8).write(to: file)
    let error = #expect(throws: (any Error).self) { try Experiment("detect --topology \(file.path)") }
    #expect(error.map { ShoalBench.message(for: $0) }?.contains("line 2") == true)
  }

  @Test("a killed process is suspected no later than it is found dead, also where both are one moment")
  func killed() throws {
    let figures = try self.figures("detect --nodes 20 --runs 3 --crash killed")
    #expect(try #require(figures(.firstSuspect).max) <= #require(figures(.firstDead).max))
    #expect(figures(.firstSuspect).n == 3)
    let hasty = try self.figures("detect --nodes 20 --runs 3 --crash killed --without private-phase")
    #expect(try #require(hasty(.firstDead).max) < 2)
  }

  @Test("an update takes at least one copy for each member")
  func disseminate() throws {
    for line in ["disseminate --nodes 20 --runs 3", "disseminate --nodes 100 --runs 2 --rate 5 --duration 2"] {
      let figures = try self.figures(line)
      #expect(try #require(figures(.transmissionsPerMember).mean) >= 1)
      let half = try #require(figures(.t50).p50)
      let all = try #require(figures(.t100).p50)
      #expect(0 < half && half <= all)
      #expect(try #require(figures(.bytesPerMember).mean) > 0)
    }
  }

  @Test("metadata comes to everybody, and its owner sends it to few unless it is alone in giving it")
  func metadata() throws {
    let shared = try figures("metadata --nodes 40 --runs 2 --bytes 30000")
    #expect(try #require(shared(.t50).max) <= #require(shared(.t100).max))
    #expect(try #require(shared(.ownerBytes).max) < 10 * 30_000)
    #expect(try #require(shared(.totalBytes).mean) > 39 * 30_000)
    let alone = try figures("metadata --nodes 40 --runs 2 --bytes 30000 --without metadata-from-holders")
    #expect(try #require(alone(.ownerBytes).mean) > 39 * 30_000)
  }

  @Test("a cluster that starts formed is at rest like one that has formed")
  func formed() throws {
    let joined = try #require(try figures("steady --nodes 64 --runs 2")(.bytesPerNodeSecond).mean)
    let formed = try #require(try figures("steady --nodes 65 --runs 2")(.bytesPerNodeSecond).mean)
    #expect(abs(joined - formed) < joined / 10)
    #expect(joined > 50)
  }

  @Test("nodes that join reach one view, and the seed sends no more than all")
  func converge() throws {
    let figures = try self.figures("converge --nodes 20 --runs 2")
    #expect(try #require(figures(.timeToOneView).max) > 0)
    #expect(try #require(figures(.seedBytes).mean) < #require(figures(.totalBytes).mean))
    // The first joiner gets the list from the seed, and each other one dials a fellow as well.
    #expect(abs(try #require(figures(.connectionsPerJoiner).max) - 37.0 / 19) < 0.01)
    #expect((3..<4).contains(try #require(figures(.datagramsPerJoiner).max)))
    #expect((1..<1.2).contains(try #require(figures(.copiesPerRecord).max)))
    #expect(figures(.repairsPerJoiner).max == 0)
  }

  @Test("many members may crash at once, but one must survive")
  func victims() throws {
    let figures = try self.figures("detect --nodes 20 --victims 18 --crash killed --runs 2")
    let (first, everywhere) = (try #require(figures(.firstDead).max), try #require(figures(.deadEverywhere).max))
    #expect(0 < first && first <= everywhere)
    #expect(figures(.falseDeaths).max == 0)
    #expect(throws: (any Error).self) { try self.figures("detect --nodes 20 --victims 20") }
  }

  @Test("nodes may start over a while, and the time counts from the last one's start")
  func convergeOver() throws {
    let figures = try self.figures("converge --nodes 10 --runs 2 --over 60")
    let time = try #require(figures(.timeToOneView).max)
    #expect(time > 0 && time < 10)
  }

  @Test("a short pause is survived, and a very long one is not")
  func pause() throws {
    #expect(try figures("pause --nodes 20 --runs 2 --duration 0.2")(.survived).mean == 1)
    #expect(try figures("pause --nodes 20 --runs 2 --duration 200")(.survived).mean == 0)
    #expect(try figures("pause --nodes 20 --runs 2 --duration 200 --kind freeze")(.survived).mean == 0)
  }

  @Test("after a split, an outage and churn there is one view again")
  func healing() throws {
    for line in [
      "split --nodes 20 --runs 2", "outage --nodes 20 --runs 2 --duration 2",
      "churn --nodes 20 --runs 2 --duration 20",
    ] {
      #expect(try figures(line)(.timeToOneView).max != nil)
    }
  }

  @Test("a goodbye is heard everywhere at once, and nobody takes it for a death")
  func leave() throws {
    for line in ["leave --nodes 20 --runs 3", "leave --nodes 100 --runs 1 --loss 0.1"] {
      let figures = try self.figures(line)
      let heard = try #require(figures(.leftEverywhere).max)
      #expect(0 < heard && heard < 5)
      #expect(figures(.falseDeaths).max == 0)
    }
  }

  @Test("when the coordinator crashes another one reigns, alone, soon after everybody knows", arguments: [3, 20, 100])
  func coordinator(nodes: Int) throws {
    let figures = try self.figures("coordinator --nodes \(nodes) --runs 3")
    let dead = try #require(figures(.firstDead).p50)
    let reign = try #require(figures(.timeToNextReign).p50)
    let one = try #require(figures(.timeToOneCoordinator).p50)
    #expect(dead < reign && reign <= one)
    #expect(try #require(figures(.takeover).max) <= 0.5)
    #expect(figures(.overlap).max == 0)
  }

  @Test("with voters the next one reigns after the lease of the one that crashed, and never beside it")
  func voters() throws {
    let figures = try self.figures("coordinator --nodes 5 --runs 2 --quorum 5 --lease 10")
    #expect(try #require(figures(.timeToNextReign).p50) > 7)
    #expect(figures(.overlap).max == 0)
  }

  @Test("while members come and go, most of the time most of them follow one that coordinates")
  func followed() throws {
    let share = try figures("churn --nodes 20 --runs 4 --duration 60")(.coordinatorShare)
    #expect(try #require(share.mean) > 0.8 && #require(share.max) <= 1)
  }

  @Test("a real crash is found out while others stand still")
  func anomaly() throws {
    let figures = try self.figures("anomaly --nodes 20 --runs 2 --blocked 2 --duration 1 --interval 0")
    #expect(figures(.deadEverywhere).max != nil)
    #expect(figures(.falseDeathsAtHealthyPerNodeHour).max == 0)
  }

  @Test("members that crash are removed, and nobody else")
  func rapid() throws {
    let figures = try self.figures("rapid --nodes 100 --case crash --duration 60")
    #expect(figures(.removed).mean == 1 && figures(.wronglyRemoved).max == 0 && figures(.viewChanges).max == 1)
  }

  @Test("a member that hears nothing every other twenty seconds returns only once, and suspicions change no view")
  func flapping() throws {
    let figures = try self.figures("rapid --nodes 100 --case flap --duration 100")
    #expect(figures(.removed).mean == 1 && figures(.wronglyRemoved).max == 0 && figures(.viewChanges).max == 3)
  }

  @Test("a paused coordinator of a large cluster is replaced within 4 s with a quorum, and after its death without")
  func pausedCoordinator() throws {
    let times = try ["--quorum 5", ""].map { try figures("coordinator --paused --nodes 70 --runs 1 \($0)") }
      .map { try #require($0(.timeToOneCoordinator).max) }
    #expect(times[0] < 4 && times[1] > 10)
  }

  @Test("members whose input and output are blocked for long make up deaths, and no healthy member believes them")
  func madeUp() throws {
    let figures = try self.figures("anomaly --nodes 20 --runs 1 --blocked 2 --duration 45 --interval 0")
    #expect(try #require(figures(.falseDeathsPerNodeHour).mean) > 0)
    #expect(figures(.falseDeathsAtHealthyPerNodeHour).mean == 0)
  }

  @Test("a longer timeout spares members that are cut off")
  func isolate() throws {
    let deaths = try ["2s", "12s"].map {
      try Experiment(
        "isolate --nodes 30 --runs 1 --set detection.toleratedFreeze=\($0) --set detection.toleratedPause=12s"
      ).run().figures(.falseDeaths).max
    }
    #expect((6...9).contains(deaths[0] ?? 0) && deaths[1] == 0, "\(deaths)")
  }
}
