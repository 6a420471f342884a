import Dispatch
import Foundation
import Logging
import Shoal
import ShoalCore

/// A seed node that knows 100,000 members, which exist only as records.
package enum CrowdProcess {
  /// The command that starts the seed node at an address. It runs until it is killed.
  package static func command(at address: String) -> [String] { FieldProgram.command("crowd", address) }

  static func run(at address: String) async throws {
    var configuration = MeshConfiguration(name: "seed", key: nil, bind: address, seeds: [])
    configuration.insecure = true
    // The stand-ins would not answer probes.
    configuration.detection.probeInterval = .seconds(3_600)
    configuration.logger.logLevel = .error
    let mesh = try await Mesh.start(configuration)
    try await mesh.waitUntilAdmitted()
    await mesh.addStandIns(
      (0..<UInt64(100_000)).map { number in
        // The test's network has no route to these addresses.
        MemberRecord(
          id: NodeID(high: StableHash.finalize(number + 1), low: number), incarnation: 1, seniority: number + 2,
          role: .member, versions: .current, salt: 1, endpoint: Endpoint(v4: 0x0A80_0001 + UInt32(number), port: 7946),
          name: "member-\(number)", tags: ["service": "web"], supersedes: nil, release: ShoalVersion.current)
      })
    FileHandle.standardError.write(Data("the crowd is here\n".utf8))
    // An agent that hears from no member for 30 s would declare all of them dead.
    let (ticks, ticking) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let timer = DispatchSource.makeTimerSource()
    timer.schedule(deadline: .now(), repeating: .seconds(1))
    timer.setEventHandler { ticking.yield() }
    timer.activate()
    for await _ in ticks {
      if let agent = mesh.member(named: "n2") { _ = try? await mesh.ping(agent.id) }
    }
    withExtendedLifetime(timer) {}
  }
}
