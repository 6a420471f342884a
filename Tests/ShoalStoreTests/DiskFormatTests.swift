import ShoalCore
import ShoalStore
import Testing

/// Bytes that members have on their disks. Every later release reads them: a new form gets a new version, and these tests stay.
struct DiskFormatTests {
  private static let id = NodeID(high: 1, low: 2)
  /// Epoch 5; a map of version 5.1.3 with one partition in one copy, at the member called "a".
  private static let mapRecord: [UInt8] =
    [5, 5, 1, 3, 1, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 1, 0x61, 1, 1, 1, 0, 0]
  private static let mark = Array("SHOAL".utf8)

  private static var context: ComponentContext {
    var context = ComponentContext(nodeID: id, randomSeed: 1, firstNumber: 1, stride: 1)
    context.time = Instant(nanoseconds: .seconds(100))
    context.wallMilliseconds = 1_700_000_000_000
    return context
  }

  @Test("a map on disk keeps its bytes, and is read with its version and without, as Shoal 0.2 wrote it")
  func mapRecord() throws {
    let record = try PartitionMapRecord(Self.mapRecord)
    #expect(record.epoch == 5 && record.map.partitions[0].holders == [Self.id] && record.map.names[Self.id] == "a")
    #expect(record.bytes == Self.mapRecord + Self.mark + [1])
    #expect(try PartitionMapRecord(record.bytes).map == record.map)
  }

  @Test("a map with homes of stores keeps its bytes, under a version that Shoal 0.3 refuses")
  func homes() throws {
    var configuration = PlacementConfiguration()
    (configuration.partitions, configuration.storeHomes) = (1, ["o*": .bound(to: "eu")])
    let bytes = PartitionMapRecord(epoch: 5, map: PlacementMap(configuration)).bytes
    let homes: [UInt8] = [2, 1, 1, 2, 0x65, 0x75, 1, 1, 2, 0x6F, 0x2A]
    #expect(bytes == [5, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0] + homes + Self.mark + [2])
    let map = try PartitionMapRecord(bytes).map
    #expect(map.partition(of: "7", inStore: "orders") == 1 && map.partition(of: "7", inStore: "carts") == 0)
    // The home would have all partitions.
    #expect(throws: UnreadableDisk.damaged) { try PartitionMapRecord([5, 0, 0, 0, 0, 0, 1, 0, 0, 0] + homes) }
  }

  @Test("a map of a later version and a damaged map are never taken for an empty one")
  func unreadableMap() {
    #expect(throws: UnreadableDisk.laterVersion) { try PartitionMapRecord([9, 9, 9] + Self.mark + [3]) }
    for bytes in [[], [1], Array(Self.mapRecord.dropLast()), [7] + Self.mapRecord] as [[UInt8]] {
      #expect(throws: UnreadableDisk.damaged) { try PartitionMapRecord(bytes) }
    }
  }

  @Test("an entry on disk keeps its bytes")
  func entry() {
    let lasting = StoredEntry(value: [7, 8], version: 300, end: nil)
    #expect(lasting.record(in: Self.context) == [0xAC, 2, 0, 0x80, 2, 7, 8, 0])
    let removed = StoredEntry(value: nil, version: 1, end: .seconds(101), traits: .hasExpired)
    // It ends at 1,700,000,001,000 by the machine's clock, in 1,000 ms.
    #expect(removed.record(in: Self.context) == [1, 0xE9, 0xD7, 0x95, 0xFF, 0xBC, 0x31, 8, 0xE9, 7])
  }

  @Test("records of a kind that only a later version knows stop a start")
  func laterRecords() throws {
    #expect(!PackedRecords([[0, 0]: [], [0, 1, 0x61]: [], []: []]).hasUnknownKind)
    #expect(PackedRecords([[0, 0]: [], [0, 2, 0x61]: []]).hasUnknownKind)
  }

  @Test("a call that a member cannot read is answered, and so is a message of an unknown kind")
  func unreadableMessages() {
    var component = PlacementComponent(PlacementConfiguration())
    var context = Self.context
    // A call has kind 16, and its number comes next.
    for message in [[16, 77, 1, 2], [200, 1], [25, 1]] as [[UInt8]] {
      component.receive(message, from: NodeID(high: 3, low: 4), in: &context)
    }
    #expect(context.messages.map(\.payload) == [[17, 77, 5, 6], [25, 200]])
  }
}
