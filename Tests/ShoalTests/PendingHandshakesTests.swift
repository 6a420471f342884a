import Shoal
import ShoalCore
import Testing

@Suite("Pending handshakes")
struct PendingHandshakesTests {
  private func filled(_ count: Int, from host: String, _ handshakes: inout PendingHandshakes, first: UInt64) throws {
    let endpoint = try #require(Endpoint("\(host):4000"))
    for number in 0..<count {
      handshakes.add(StreamID(first + UInt64(number)), from: endpoint)
    }
  }

  @Test("who fills the table from one address displaces only himself")
  func oneAddress() throws {
    var random = PRNG(seed: 3)
    var handshakes = PendingHandshakes()
    try filled(8, from: "10.0.0.1", &handshakes, first: 0)
    try filled(PendingHandshakes.limit - 8, from: "10.0.0.2", &handshakes, first: 1_000)
    #expect(handshakes.isFull)
    for round in 0..<2_000 {
      let displaced = handshakes.displace { random.below($0) }
      #expect(try #require(displaced).raw >= 1_000)
      #expect(!handshakes.isFull)
      try filled(1, from: "10.0.0.2", &handshakes, first: 10_000 + UInt64(round))
    }
  }

  @Test("among many addresses none is spared, and nobody is displaced who has gone")
  func manyAddresses() throws {
    var random = PRNG(seed: 4)
    var handshakes = PendingHandshakes()
    for host in 0..<16 { try filled(1, from: "10.0.0.\(host)", &handshakes, first: UInt64(host)) }
    handshakes.remove(StreamID(3))
    var displaced: Set<UInt64> = []
    while let id = handshakes.displace(draw: { random.below($0) }) { displaced.insert(id.raw) }
    #expect(displaced == Set(0..<16).subtracting([3]))
  }
}

@Suite("Descriptor reserve")
struct DescriptorReserveTests {
  @Test("the reserve is reached exactly when what it holds back is more than what is left")
  func reached() {
    #expect(!DescriptorReserve.isReached(limit: 1 << 20))
    // Only the three standard streams are certain to be open, because this test may run alone.
    #expect(DescriptorReserve.isReached(limit: 3))
  }
}
