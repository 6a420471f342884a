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
      return reporter.logger.info("partitions begin to move between members", metadata: metadata)
    }
    metadata["after"] = "\(time)"
    reporter.logger.info("partitions have moved between members", metadata: metadata)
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
    case .silent(let key): complain("a member did not copy a partition in time; others are asked for a while", key)
    case .failed(let key): complain("a member could not copy a partition; another one is asked", key)
    case .damagedRecords:
      reporter.complain(
        "some entries of stores that this node had kept on disk are damaged; it gets them from other members")
    case .olderDisk(let member):
      reporter.complain(
        "this node's disk has older entries of stores than another member's, and takes over the later ones",
        ["member": "\(name(member))"])
    case .unread(let member):
      reporter.complain(
        "a member cannot read what this node says about stores; bring both to one version of Shoal",
        ["member": "\(name(member))"])
    case .setAside(let partition, let entries):
      reporter.complain(
        "this node had entries of stores that the other members do not have, and has set them aside; run shoal recover",
        [
          "partition": "\(partition)", "entries": "\(entries)",
          "files":
            "\(member.configuration.stateFile.map { "\($0).set-aside-*" } ?? "none, since this node has no state file")",
        ])
    case .lostEntries(let partitions):
      // Each loss is logged, however soon it follows another one.
      reporter.logger.error(
        "partitions restart without their complete replicas, and may have lost entries; run shoal recover",
        metadata: [
          "count": "\(partitions.count)",
          "partitions": "\(partitions.prefix(32).map { "\($0)" }.joined(separator: " "))",
        ])
    case .awaitsVoters:
      reporter.complain(
        "stores wait for absent voters, since other voters have lost their disks; start them, or run shoal recover --accept-data-loss"
      )
    case .hotKey(let key):
      reporter.complain(
        "most calls to this member's entries are about one key, which one member alone serves; keep its value at hand, or spread it over several keys",
        ["key": "\(key)"])
    case .otherPartitions(let count):
      reporter.complain(
        "this cluster has another number of partitions than this node's settings, and keeps it permanently",
        ["partitions": "\(count)", "configured": "\(configuration.partitions)"])
    case .otherHomes:
      reporter.complain(
        "this cluster has other homes of stores than this node's settings, and keeps them permanently")
    case .noMap(let coordinator):
      reporter.complain(
        "keys have no places, since the coordinator does not place them; set MeshConfiguration.placement (--copies) on all members that may coordinate",
        ["coordinator": "\(name(coordinator))"])
    }
  }
}

extension StoreOperation {
  fileprivate var title: String {
    switch self {
    case .get, .getNearest: "get"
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
