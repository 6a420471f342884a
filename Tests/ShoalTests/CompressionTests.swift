import Shoal
import ShoalCompression
import ShoalCore
import ShoalTesting
import MeshTestSupport
import Testing

/// Compression of what members and clients send each other.
@Suite(.timeLimit(.minutes(20))) struct CompressionTests {
  private static let text = String(repeating: "All work and no play. ", count: 10_000)

  private func run(compressing names: Set<String>, test: @escaping @Sendable (TestCluster) async throws -> Void)
    async throws
  {
    try await withCluster(2) { configuration in
      if names.contains(configuration.name) { configuration.compression = .zlib }
      configuration.handlers.onRequest(String.self) { text, _ in text }
    } test: {
      try await test($0)
    }
  }

  @Test(
    "a request and its answer are compressed if both members have the setting, and arrive whole in any case",
    arguments: [["node-0", "node-1"], ["node-0"], ["node-1"]] as [Set<String>])
  func members(compressing names: Set<String>) async throws {
    try await run(compressing: names) { cluster in
      for text in ["first", Self.text] {
        let answer: String = try await cluster[1].request(text, to: cluster[0].id)
        #expect(answer == text)
      }
      for node in cluster.members {
        if names.count == 2 {
          try await cluster.wait { node.counter("stream_bytes_saved") >= 200_000 }
          #expect(node.counter("stream_bytes_written") < 20_000)
        } else {
          try await cluster.wait { node.counter("stream_bytes_written") >= 220_000 }
          #expect(node.counter("stream_bytes_saved") == 0)
        }
        for name in ["channel_fault_unknown_kind", "channel_fault_malformed"] {
          #expect(node.counters.first { $0.name == name }?.value == 0, "\(name)")
        }
      }
    }
  }

  @Test("a member compresses its answers only for a client that has the setting", arguments: [true, false])
  func client(compresses: Bool) async throws {
    try await run(compressing: ["node-0"]) { cluster in
      let client = try await cluster.connectClient { if compresses { $0.compression = .zlib } }
      let answer: String = try await client.request(Self.text, to: cluster[0].id)
      #expect(answer == Self.text)
      try await cluster.wait {
        cluster[0].counter(compresses ? "stream_bytes_saved" : "stream_bytes_written") >= 200_000
      }
    }
  }

  @Test("entries are compressed on their way to their copies")
  func entries() async throws {
    try await withStores(2) {
      $0.compression = .zlib
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "home") })
      let other = try #require(cluster.members.first { $0.id != owner.id })
      try await owner.store("pages", of: String.self).set("home", Self.text)
      try await cluster.wait { owner.counter("stream_bytes_saved") >= 200_000 }
      await cluster.crash(owner)
      #expect(try await other.store("pages", of: String.self).get("home")?.value == Self.text)
    }
  }

  @Test("frames above 1 KiB are compressed, unless that makes them no shorter")
  func frames() throws {
    let compressor = FrameCompressor(.zlib)
    var random = PRNG(seed: 1)
    let noise = (0..<StreamLimits.frameBytes).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    for frame in [[], [UInt8](repeating: 4, count: 1_024), noise] {
      #expect(compressor.compress(frame) == nil)
    }
    for count in [1_025, StreamLimits.frameBytes] {
      let frame = [UInt8](repeating: 4, count: count)
      let compressed = try #require(compressor.compress(frame))
      #expect(compressed.count < count / 10)
      #expect(compressor.expand(compressed) == frame)
      #expect(compressor.expand(frame) == nil)
    }
  }

  @Test("a frame in zlib's format is expanded, unless it is cut off or longer than frames may be")
  func format() throws {
    let compressor = FrameCompressor(.zlib)
    // Python's zlib.compress(b"\x04" * 1025), behind the tag and the length.
    let golden: [UInt8] = [127, 0x81, 0x08] + [120, 156, 99, 97, 25, 5, 163, 96, 20, 140, 88, 0, 0, 29, 229, 16, 5]
    #expect(compressor.expand(golden) == [UInt8](repeating: 4, count: 1_025))
    for count in golden.indices { #expect(compressor.expand(Array(golden.prefix(count))) == nil) }
    let long = [UInt8](repeating: 4, count: StreamLimits.frameBytes + 1)
    let compressed = try #require(compressor.compress(long))
    #expect(compressor.expand(compressed) == nil)
  }

  @Test("at most 1 MiB is compressed at once, and 16 MiB in a second")
  func budget() {
    let compressor = FrameCompressor(.zlib)
    let frame = [UInt8](repeating: 4, count: 60 << 10)
    func count(atMillisecond time: UInt64) -> Int {
      (0..<100).count { _ in compressor.compress(frame, atMillisecond: time) != nil }
    }
    // Each frame counts as 64 KiB.
    #expect(count(atMillisecond: 0) == 16)
    #expect((1...1_000).reduce(0) { $0 + count(atMillisecond: $1) } == 256)
    #expect(count(atMillisecond: 60_000) == 16)
  }
}

/// The macros of tests cannot take spans.
extension FrameCompressor {
  fileprivate func compress(_ frame: [UInt8], atMillisecond time: UInt64 = 0) -> [UInt8]? {
    compress(frame.rawSpan, at: Instant(nanoseconds: time * 1_000_000))
  }

  fileprivate func expand(_ frame: [UInt8]) -> [UInt8]? { expand(frame.rawSpan) }
}
