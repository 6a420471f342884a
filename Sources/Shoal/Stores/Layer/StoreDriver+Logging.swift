import Logging
import NIOCore
import ShoalCore
import ShoalStore

extension StoreDriver {
  /// Returns a function that writes a call's line of the log topic `stores`, and then passes the outcome to `body`.
  func logging(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String,
    _ body: @escaping @Sendable (StoreOutcome) -> Void
  ) -> @Sendable (StoreOutcome) -> Void {
    let (map, clock) = (placements.map, reporter.runtime.clock)
    let number = min(partition ?? map.partition(of: key, inStore: store), map.partitions.count - 1)
    let (owner, begun, trace) = (map.partitions[number].owner, clock.now, member.messages.tracing.currentTraceID)
    return { [self] outcome in
      let milliseconds = ((clock.now - begun) / .microseconds(1)).rounded() / 1_000
      // An outcome may come while the state machine is locked, and the owner's name is read from it.
      eventLoop.execute { [self] in
        reporter.debug.write(
          .stores, "store call ended",
          [
            "call": operation.title, "store": store, "key": key, "partition": "\(number)", "trace": trace,
            "owner": owner.map(member.name), "outcome": outcome.title, "ms": "\(milliseconds)",
          ])
      }
      body(outcome)
    }
  }

  /// Logs the begin or the end of a rebalancing.
  func note(_ rebalancing: PlacementMap.Rebalancing) {
    var metadata: Logger.Metadata = ["partitions": "\(rebalancing.partitions)"]
    if let reason = rebalancing.reason { metadata["reason"] = "\(reason)" }
    guard let time = rebalancing.time else {
      return reporter.logger.info("partition rebalancing started", metadata: metadata)
    }
    metadata["after"] = "\(time)"
    reporter.logger.info("partition rebalancing finished", metadata: metadata)
  }

  /// Logs a problem of placement or stores. Call it on the event loop.
  func log(_ failure: PlacementFailure) {
    func name(_ id: NodeID?) -> String { id.map { member.member($0)?.name ?? $0.short } ?? "nobody" }
    func complain(_ message: Logger.Message, _ key: PartitionMoveID) {
      reporter.complain(
        message,
        [
          "partition": "\(key.partition)", "member": "\(name(key.move.target))", "from": "\(name(key.move.source))",
        ], cause: "partitions \(key.move.target.short)")
    }
    switch failure {
    case .silent(let key):
      complain("replicating a partition to a member timed out; using other members for a while", key)
    case .failed(let key): complain("replicating a partition to a member failed; trying another member", key)
    case .damagedRecords:
      reporter.complain(
        "some store entries on disk are corrupt; fetching them from other replicas")
    case .incompleteDisk:
      reporter.complain(
        "the store file lacks its -wal file, and so its latest writes; fetching them from other replicas")
    case .emptyDisk:
      reporter.complain("the store file is new, but the state file is not; fetching all entries from other replicas")
    case .rolledBack:
      reporter.complain(
        "rolled back writes that no other replica has; they were never acknowledged, unless a store file was restored",
        ["file": "\(setAsideFiles?.rollbackPath ?? "none")"])
    case .olderDisk(let member):
      reporter.complain(
        "store entries on this node's disk are stale; fetching newer ones from another replica",
        ["member": "\(name(member))"])
    case .unread(let member):
      reporter.complain(
        "a member cannot decode this node's store messages; run the same Shoal version on both",
        ["member": "\(name(member))"])
    case .setAside(let partition, let entries):
      reporter.complain(
        "moved store entries that no other member has into a recovery file; run shoal recover",
        [
          "partition": "\(partition)", "entries": "\(entries)",
          "files":
            "\(member.configuration.stateFile.map { "\($0).set-aside-*" } ?? "none, since this node has no state file")",
        ])
    case .lostEntries(let partitions):
      // Each loss is logged, however soon it follows another one.
      reporter.logger.error(
        "partitions restarted without an in-sync replica, and may have lost entries; run shoal recover",
        metadata: [
          "count": "\(partitions.count)",
          "partitions": "\(partitions.prefix(32).map { "\($0)" }.joined(separator: " "))",
        ])
    case .awaitsVoters:
      reporter.complain(
        "stores wait for absent voters or voters without placement, which may have the latest partition map; start them with --copies, or run shoal recover --accept-data-loss"
      )
    case .hotKey(let key):
      reporter.complain(
        "hot key: most store requests on this member are for one key; cache its value, or spread it over several keys",
        ["key": "\(key)"])
    case .otherPartitions(let count):
      reporter.complain(
        "ignoring this node's partition count, which was fixed when the cluster was created",
        ["partitions": "\(count)", "configured": "\(configuration.partitions)"])
    case .otherHomes:
      reporter.complain(
        "ignoring this node's store homes (--store-home), which were fixed when the cluster was created")
    case .noMap(let coordinator):
      reporter.complain(
        "keys have no owners, because placement is disabled on the coordinator; set MeshConfiguration.placement (--copies) on all eligible members",
        ["coordinator": "\(name(coordinator))"])
    }
  }
}

extension StoreOperation {
  fileprivate var title: String {
    switch self {
    case .get, .getNearest, .getByMajority: "get"
    case .set(let value, _, _, _): value == nil ? "remove" : "set"
    case .update(let update): "update \(update.name)"
    case .list(_, let waits): waits ? "watch" : "list"
    case .compare, .merge, .raise: "internal"
    }
  }
}

extension StoreOutcome {
  fileprivate var title: String {
    switch self {
    case .found(let entry): entry.map { "version \($0.version)" } ?? "absent"
    case .done(let version): "version \(version)"
    case .replied: "applied"
    case .listed(let page): "\(page.items.count) entries"
    case .notApplied(let refusal): "\(refusal)"
    case .unknown: "unknown"
    }
  }
}
