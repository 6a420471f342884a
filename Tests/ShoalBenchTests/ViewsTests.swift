import ArgumentParser
import Foundation
import ShoalBench
import TestSupport
import Testing

@Suite struct ViewsTests {
  @Test(
    "the seconds of wrong views add up to the faults, and to the time until a crash is known", .enabled(if: isOptimised)
  )
  func simulated() async throws {
    let path = FileManager.default.temporaryDirectory.appending(path: "views-\(UUID()).json").path
    defer { try? FileManager.default.removeItem(atPath: path) }
    try await onOwnThread {
      var command = try ShoalBench.parseAsRoot(["views", "--nodes", "20", "--runs", "1", "--json", path])
      try command.run()
    }
    let metrics = try Report(path: path).metrics
    // No view notices the six pauses of 2 s, apart from those of a few probers.
    #expect((10.0...12.1).contains(try #require(metrics["stalls_wrong_views"]?.p50)))
    #expect((1.5...4).contains(try #require(metrics["crashes_wrong_views"]?.p50)))
    #expect(try #require(metrics["cuts_wrong_views_over_classic"]?.p50) < 0.5)
  }
}
