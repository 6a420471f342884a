import ShoalCore

/// Backups of all stores, while the cluster runs. `docs/operations/RECOVERY.md` describes them.
extension Mesh {
  /// Writes the entries of all stores into one file, without stopping writes.
  ///
  /// The file has every write that was acknowledged before the call, and may have later ones. It is no snapshot of one
  /// instant across keys. The file gets its name when it is complete, and only then replaces an older backup. Any
  /// other file at `path` is refused, and so is an older backup while a loss of entries is not acknowledged.
  /// The backup is not encrypted, and only this user can read it.
  ///
  /// - Parameter progress: called after each part.
  /// - Throws: `BackupError` when the file cannot be written, or a partition cannot be read, or changes faster than it is read, for 30 s.
  @discardableResult
  public func backup(
    to path: String, progress: (BackupProgress) -> Void = { _ in }
  ) async throws(BackupError) -> BackupSummary {
    let writer = try BackupWriter(path: path)
    var source = try await beginBackup()
    while let bytes = try await source.next() { progress(try writer.write(bytes)) }
    return try writer.finish(isAfterLoss: !placement.map.unacknowledgedLosses.isEmpty)
  }

  /// Loads a backup into a cluster with empty stores. The cluster may have any number of members and partitions.
  ///
  /// Entries expire, and jobs are due, at their original times. Entries get new versions. These versions, and so the
  /// fencing tokens of locks and jobs, are higher than all in the backup. So is the epoch of the coordinator, which
  /// begins a new term. After an error or a cancellation, call this again with the same file to complete the restore.
  ///
  /// - Parameter progress: called after each part.
  /// - Returns: the number of restored entries, which leaves out those that have expired.
  /// - Throws: `BackupError`. If the file is damaged or a store has entries, nothing has changed.
  @discardableResult
  public func restore(
    from path: String, progress: (BackupProgress) -> Void = { _ in }
  ) async throws(BackupError) -> Int {
    let reader = try BackupReader(path: path)
    let (mark, next) = (reader.summary.mark, try reader.blocks())
    try await beginRestore(of: mark)
    var count = 0
    while let (contents, done) = try next() {
      for content in contents { count += try await restorer.load(content, of: mark.id) }
      progress(done)
    }
    try await restorer.end(mark.id)
    return count
  }

  package var restorer: StoreRestore { StoreRestore(stores: stores) }

  package func beginBackup() async throws(BackupError) -> BackupStreamProducer {
    try await BackupStreamProducer(stores)
  }

  /// Checks that the stores are empty, and raises the cluster's epoch and versions above those of a backup.
  package func beginRestore(of mark: BackupMark) async throws(BackupError) {
    // A new owner begins its versions at its coordinator's epoch times 1,024, also if its partition has restarted.
    let epoch = max(mark.epoch, mark.version >> 10)
    guard epoch <= Reign.highestClockEpoch else {
      throw BackupError(.invalidFile, "the backup has an implausibly high epoch or version")
    }
    try await restorer.requireNoEntries(besides: mark.id)
    // The old cluster may have begun later terms after the backup, so a new term is needed for a higher epoch.
    let (events, before) = (events.makeAsyncIterator(), max(epoch, coordinator?.epoch ?? 0))
    do { try await perform(.electAbove(epoch)) } catch { throw BackupError(.clusterFailed, error.message) }
    guard await reign(above: before, timeout: .seconds(15), in: events) != nil else {
      throw BackupError(.clusterFailed, "no coordinator has begun a new term; run \"shoal status\"")
    }
    try await restorer.raiseVersions(above: mark.version)
    try await restorer.claim(for: mark.id)
  }
}
