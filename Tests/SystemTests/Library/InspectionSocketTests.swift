import InMemoryTracing
import Shoal
import MeshTestSupport
import Testing

/// Addresses of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct InspectionSocketTests {
  @Test("two members whose names differ only in case both warn")
  func capitals() async throws {
    var members: [Mesh] = []
    let (key, lines) = (try MeshHarness.key(), LogLines())
    for name in ["db-1", "DB-1"] {
      var configuration = MeshHarness.configuration(name, key: key)
      (configuration.seeds, configuration.logger) = (members.map { "\($0.endpoint)" }, lines.logger)
      members.append(try await Mesh.start(configuration))
    }
    for member in members { #expect(await member.sees(2)) }
    // The log is written in the background.
    #expect(await members[0].waitsFor { lines.count(with: "warning", "only in case") >= 2 })
    await MeshHarness.shutdown(members)
    #expect(lines.count(with: "warning", "only in case") == 2)
  }
}
