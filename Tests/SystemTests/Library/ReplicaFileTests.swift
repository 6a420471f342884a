import Foundation
import Logging
import ShoalCRDT
import Testing

/// CRDTs of a member with real files.
@Suite(.timeLimit(.minutes(5))) struct ReplicaFileTests {
  @Test("a member on sockets reads its real file after a restart")
  func realFile() async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    var configuration = MeshConfiguration(name: "a", key: try .generate(), bind: "127.0.0.1:0")
    (configuration.stateFile, configuration.logger.logLevel) = (folder.path + "/state", .error)
    for number in 0..<2 {
      let mesh = try await Mesh.start(configuration)
      let saved = mesh.replicated("saved", of: ORSet<Int>.self, onDisk: true)
      #expect(saved.value.count == number)
      saved.update { $0.insert(number) }
      await mesh.leave()
    }
    #expect(FileManager.default.fileExists(atPath: folder.path + "/state+plugin.crdt.saved"))
  }
}
