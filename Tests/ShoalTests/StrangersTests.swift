import Shoal
import ShoalCore
import Testing

@Suite("Strangers")
struct StrangersTests {
  private func filled(_ count: Int, from host: String, _ strangers: inout Strangers, first: UInt64) throws {
    let endpoint = try #require(Endpoint("\(host):4000"))
    for number in 0..<count {
      strangers.add(StreamID(first + UInt64(number)), from: endpoint)
    }
  }

  @Test("who fills the table from one address displaces only himself")
  func oneAddress() throws {
    var random = PRNG(seed: 3)
    var strangers = Strangers()
    try filled(8, from: "10.0.0.1", &strangers, first: 0)
    try filled(Strangers.limit - 8, from: "10.0.0.2", &strangers, first: 1_000)
    #expect(strangers.isFull)
    for round in 0..<2_000 {
      let displaced = strangers.displace { random.below($0) }
      #expect(try #require(displaced).raw >= 1_000)
      #expect(!strangers.isFull)
      try filled(1, from: "10.0.0.2", &strangers, first: 10_000 + UInt64(round))
    }
  }

  @Test("among many addresses none is spared, and nobody is displaced who has gone")
  func manyAddresses() throws {
    var random = PRNG(seed: 4)
    var strangers = Strangers()
    for host in 0..<16 { try filled(1, from: "10.0.0.\(host)", &strangers, first: UInt64(host)) }
    strangers.remove(StreamID(3))
    var displaced: Set<UInt64> = []
    while let id = strangers.displace(draw: { random.below($0) }) { displaced.insert(id.raw) }
    #expect(displaced == Set(0..<16).subtracting([3]))
  }
}

@Suite("Descriptor reserve")
struct DescriptorReserveTests {
  @Test("the reserve is reached exactly when what it holds back is more than what is left")
  func reached() {
    #expect(!DescriptorReserve.isReached(limit: 1 << 20))
    #expect(DescriptorReserve.isReached(limit: 4))
  }
}
