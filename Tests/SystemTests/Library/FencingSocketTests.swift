import Foundation
import Shoal
import ShoalCore
import Testing

/// Fencing tokens of members with real state files.
@Suite(.timeLimit(.minutes(5))) struct FencingSocketTests {
  private static func folder() throws -> String {
    let url = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
    return url.path
  }

  @Test("epochs and history survive a restart in the state file, which one process has at a time")
  func stateFile() async throws {
    let folder = try Self.folder()
    defer { try? FileManager.default.removeItem(atPath: folder) }
    var configuration = MeshHarness.configuration("a", key: try MeshHarness.key())
    configuration.stateFile = folder + "/a.state"
    let first = try await Mesh.start(configuration)
    #expect(await first.waits { $0.isCoordinator })
    let epoch = try #require(first.coordinator?.epoch)
    let twice = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(twice?.message.contains("in use") == true)
    await first.leave()

    let second = try await Mesh.start(configuration)
    #expect(await second.waits { $0.isCoordinator })
    #expect(try #require(second.coordinator?.epoch) > epoch)
    #expect(second.reignHistory.map(\.reign.epoch).first == epoch)
    #expect(second.reignHistory.first?.end != nil)
    await second.shutdown()

    // A file of another member, a damaged file and a missing folder each have their own error. No file is overwritten.
    var other = configuration
    other.name = "b"
    let foreign = await #expect(throws: MeshError.self) { try await Mesh.start(other) }
    #expect(foreign?.message.contains("belongs to \"a\"") == true)
    try Data("{".utf8).write(to: URL(fileURLWithPath: folder + "/a.state"))
    let damaged = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(damaged?.message.contains("corrupt") == true)
    #expect(try Data(contentsOf: URL(fileURLWithPath: folder + "/a.state")) == Data("{".utf8))
    configuration.stateFile = folder + "/none/a.state"
    let lost = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(lost?.message.contains("folder") == true)
  }
}
