import ShoalStore
import Testing

/// The messages between a client and the member that makes its calls to stores. Members and clients of other releases
/// read these bytes.
struct ClientCallTests {
  private static let key: [UInt8] = [3, 0x73, 0x2F, 0x6B]

  @Test("a call and its outcome keep their bytes")
  func golden() throws {
    let read = ProxiedStoreRequest(.get, on: "k", partition: 9, of: "s")
    #expect(read.bytes == [1, 0, 0, 0, 0, 0, 9] + Self.key + [0, 0])
    let change = ProxiedStoreRequest(.set([7], life: nil, condition: .isAbsent), on: "k", partition: nil, of: "s")
    #expect(change.bytes == [0, 0, 0, 0, 0, 0, 0] + Self.key + [1, 1, 7, 0, 0, 1, 0])
    // Owners of earlier releases do not read the last byte. They answer when all copies have the change.
    let majority = StoreOperation.set([7], life: nil, traits: .isAnsweredByMajority, condition: .isAbsent)
    let quickChange = ProxiedStoreRequest(majority, on: "k", partition: nil, of: "s")
    #expect(quickChange.bytes == change.bytes + [1])
    for call in [read, change, quickChange] {
      let received = try #require(ProxiedStoreRequest(call.bytes))
      #expect(received.operation == call.operation && received.partition == call.partition)
      #expect(received.store == "s" && received.key == "k")
    }
    #expect(StoreOutcome.done(version: 300).bytes == [17, 0, 2, 0xAC, 2, 0])
    for outcome in [.done(version: 300), .found(nil), .notApplied(.full), .unknown, .replied([1])] as [StoreOutcome] {
      #expect(StoreOutcome(outcome.bytes) == outcome)
    }
  }

  @Test("calls beyond the limits of stores are refused, since copies would refuse the entry for ever")
  func limits() {
    func isRead(
      _ value: Int, _ key: Int = 1, of store: String = "s", partition: Int? = nil, traits: EntryFlags = []
    ) -> Bool {
      let change = StoreOperation.set(
        Array(repeating: 7, count: value), life: nil, traits: traits, condition: .always)
      let call = ProxiedStoreRequest(change, on: String(repeating: "k", count: key), partition: partition, of: store)
      return ProxiedStoreRequest(call.bytes) != nil
    }
    #expect(isRead(1 << 20, 512, of: String(repeating: "s", count: 128), traits: .isEvictable))
    #expect(!isRead(1 << 20 + 1) && !isRead(1, 513) && !isRead(1, of: String(repeating: "s", count: 129)))
    #expect(!isRead(1, of: "") && !isRead(1, partition: 3) && !isRead(1, traits: .hasExpired))
  }

  @Test("damaged calls and outcomes, and operations that only members need, are refused")
  func damaged() {
    let change = StoreOperation.set([7, 8], life: .seconds(1), condition: .hasVersion(3))
    let bytes = ProxiedStoreRequest(change, on: "k", partition: nil, of: "s").bytes
    #expect(ProxiedStoreRequest(bytes) != nil)
    for count in 0..<(bytes.count - 1) { #expect(ProxiedStoreRequest(Array(bytes.prefix(count))) == nil) }
    for place in bytes.indices {
      for value in UInt8.min...UInt8.max {
        var damaged = bytes
        damaged[place] = value
        // Whatever is read can be written again.
        if let call = ProxiedStoreRequest(damaged) { #expect(ProxiedStoreRequest(call.bytes) != nil) }
        _ = StoreOutcome(damaged)
      }
    }
    // Kinds 5 and 6 compare and merge what two members have.
    #expect(ProxiedStoreRequest([0, 0, 0, 0, 0, 0, 0] + Self.key + [5, 0, 0]) == nil)
    #expect(ProxiedStoreRequest([]) == nil)
    #expect(StoreOutcome([]) == nil)
  }
}
