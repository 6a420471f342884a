import ShoalCore
import ShoalStore

/// Makes the bytes of a backup from the entries of a running cluster, one page of one partition at a time.
///
/// Each page is a linearizable read at the partition's owner, so it has all writes that were acknowledged before. An
/// entry that changes while its partition is read comes again, and only its first value is kept.
///
/// The entries of a durable topic refer to each other: a consumer's position to the head, and the head to segments. So
/// all positions are read first, then all heads, then the segments before the retention drops them, and then all other
/// entries.
package struct BackupStreamProducer: Sendable {
  private static let earlyStores = ["shoal.topics.consumers", "shoal.topics", "shoal.topics.segments"]

  /// The stores that have yet to be read before all others.
  private var early = BackupStreamProducer.earlyStores[...]
  private let stores: StoreDriver
  private let map: PlacementMap
  /// The partition to read next; nil before the first block.
  private var partition: Int?
  private var position: StoreChangeCursor?
  /// The keys of the present partition that the backup has.
  private var keys: Set<EntryKey> = []
  /// Since when the pages of the present partition have only had changes from after its first page.
  private var catchesUpSince: MeshClock.Instant?
  private var entryCount: UInt64 = 0
  private var highestVersion: UInt64 = 0
  private var checksum = [UInt8](repeating: 0, count: BackupBlock.checksumBytes)
  private let began: UInt64

  init(_ stores: StoreDriver) async throws(BackupError) {
    (self.stores, began) = (stores, stores.reporter.runtime.now.wallMilliseconds)
    // The number of partitions is certain only when an owner has answered.
    _ = try await stores.page(in: 0, after: nil)
    map = stores.placements.map
    guard try await !StoreRestore(stores: stores).isUnfinished else {
      throw BackupError(.clusterFailed, "a restore of this cluster is unfinished; run \"shoal restore\" again first")
    }
  }

  /// Returns the next bytes; nil after the last block.
  package mutating func next() async throws(BackupError) -> [UInt8]? {
    try BackupError.checkCancellation()
    let count = map.partitions.count
    guard let partition else {
      self.partition = 0
      let block = BackupBlock.begin(
        id: stores.reporter.runtime.randomNumber(), time: began, partitions: UInt64(count),
        cluster: stores.member.configuration.clusterID)
      return BackupBlock.fileMark + [BackupBlock.formatVersion] + encode(block)
    }
    guard partition <= count else { return nil }
    guard stores.placements.map.dividesKeys(as: map) else {
      throw BackupError(.clusterFailed, "the cluster merged with another one during the backup; try again")
    }
    if partition == count, early.popFirst() != nil {
      self.partition = 0
      return try await next()
    }
    guard partition == count else { return encode(try await read(from: partition)) }
    self.partition = count + 1
    return encode(.end(entries: entryCount, version: highestVersion, epoch: stores.member.read { $0.highestEpoch }))
  }

  /// Returns the bytes that end a failed backup, so that its reader learns the reason.
  package mutating func end(with error: BackupError) -> [UInt8] { encode(.failure(error.message)) }

  /// Reads the next page. Of an early store, most pages are empty, so up to 31 of those are skipped.
  private mutating func read(from first: Int) async throws(BackupError) -> BackupBlock {
    var entries = try await read(first)
    while !early.isEmpty, entries.isEmpty, let next = partition, next < min(first + 32, map.partitions.count) {
      entries = try await read(next)
    }
    return .entries(entries, partitionsDone: UInt64(early.isEmpty ? partition ?? 0 : 0))
  }

  private mutating func read(_ partition: Int) async throws(BackupError) -> [ExportedStoreEntry] {
    let page = try await stores.page(of: early.first, in: partition, after: position)
    let now = stores.reporter.runtime.now.wallMilliseconds
    var entries: [ExportedStoreEntry] = []
    // Release 0.4 accepted some store names with "/". No call can reach an entry whose key has become too long by that.
    for item in page.items where item.key.name.utf8.count <= ByteStore.keyLimit {
      guard !early.isEmpty || !Self.earlyStores.contains(item.key.store) else { continue }
      guard let value = item.entry.value, keys.insert(item.key).inserted else { continue }
      entries.append(
        ExportedStoreEntry(
          store: item.key.store, key: item.key.name, value: value,
          end: item.entry.end.map { max(1, now + Nanoseconds($0) / .milliseconds(1)) },
          traits: item.entry.traits.intersection(BackupBlock.savedTraits)))
    }
    entryCount += UInt64(entries.count)
    highestVersion = max(highestVersion, page.position.version)
    position = page.isWhole ? nil : page.position
    if page.isWhole { (self.partition, keys, catchesUpSince) = (partition + 1, [], nil) }
    if !page.isWhole, page.position.version >= page.position.start {
      let (now, since) = (stores.reporter.runtime.clock.now, catchesUpSince)
      catchesUpSince = since ?? now
      guard now < (since ?? now) + StoreDriver.bulkTimeout else {
        throw BackupError(
          .clusterFailed, "partition \(partition) changes faster than it is read; back up under fewer writes")
      }
    }
    return entries
  }

  private mutating func encode(_ block: BackupBlock) -> [UInt8] {
    let content = block.content
    checksum = BackupBlock.checksum(of: content, after: checksum)
    var bytes: [UInt8] = []
    bytes.write(UInt32(content.count))
    return bytes + content + checksum
  }
}
