import Foundation
import Logging
import NIOCore
import NIOPosix
import Shoal
import ShoalCore
import TestSupport
import Testing

/// This target's only test on real sockets. It is here so that the search for planted bugs can run it, and runs alone,
/// as all suites of this name do.
@Suite(.enabled(if: isOptimised)) struct LoadTests {
  @Test("real members whose thread only runs for moments are never isolated, and keep their coordinator")
  func starved() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let (key, loop) = (try ClusterKey.generate(), group.next())
    var started: [Mesh] = []
    for number in 0..<8 {
      var configuration = MeshConfiguration(
        name: "node-\(number)", key: key, bind: "127.0.0.1:0", seeds: started.prefix(1).map(\.endpoint.description))
      configuration.settings = .local
      configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
      started.append(try await Mesh.start(configuration, on: loop, observer: nil))
    }
    let members = started
    let counters = { @Sendable in members.map { $0.readEngine { $0.counters } } }
    #expect(await waits { members.allSatisfy { $0.members.count == 8 && $0.coordinator != nil } })
    let term = members[0].coordinator
    for _ in 0..<6 {
      // The sleep is the fault: it blocks the members' thread for more than the three periods that make a member isolated.
      try await loop.submit { Thread.sleep(forTimeInterval: 0.8) }.get()
      let before = counters().map(\.datagramsReceived)
      #expect(await waits { zip(counters(), before).allSatisfy { $0.datagramsReceived > $1 } })
    }
    #expect(counters().allSatisfy { $0.isolations == 0 && $0.deathsDeclared == 0 })
    #expect(members.allSatisfy { $0.coordinator == term })
    for member in members { await member.shutdown() }
    try await group.shutdownGracefully()
  }
}
