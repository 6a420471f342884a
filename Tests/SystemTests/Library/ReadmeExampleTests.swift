import Shoal
import Testing

/// The program that README shows, compiled and run as it stands there.
@Suite(.timeLimit(.minutes(5))) struct ReadmeExampleTests {
  @Test("README's first cluster forms, and fails over")
  func firstCluster() async throws {
    var printed: [String] = []
    func print(_ text: String, _ names: [String]) { printed.append("\(text) \(names)") }
    // docs: begin
    let key = try ClusterKey.generate()
    let alice = try await Mesh.start(MeshConfiguration(name: "alice", key: key, bind: "127.0.0.1:0"))
    let bob = try await Mesh.start(
      MeshConfiguration(name: "bob", key: key, bind: "127.0.0.1:0", seeds: ["\(alice.endpoint)"]))
    print("members:", bob.members.map(\.name).sorted())

    await alice.shutdown()  // no graceful leave, so to bob this looks like a crash
    for await _ in bob.events where bob.isCoordinator { break }
    print("bob is the coordinator of", bob.members.map(\.name))
    await bob.leave()
    // docs: end
    #expect(printed == [#"members: ["alice", "bob"]"#, #"bob is the coordinator of ["bob"]"#])
  }
}
