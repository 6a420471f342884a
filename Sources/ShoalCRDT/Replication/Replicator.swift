import Logging
import ServiceLifecycle
import Shoal
import Synchronization

/// Connects one replica to the cluster and to its file.
///
/// ```
/// update ─▶ replica ── deltas, on a topic ──▶ all members
///              ▲ └──── each second ─────────▶ file
///              └────── repairs ─────────────▶ one member at a time
/// ```
/// Deltas may be lost, repeated or reordered. Repairs alone are enough for all replicas to converge.
final class Replicator<Value: CRDT>: MeshPlugin {
  struct Settings {
    let name: String
    let writer: CRDTWriter
    let sizeLimit: Int?
    var defaultSizeLimit = 1 << 20
    var isOnDisk = false
    /// Drops the state of members that are gone, for a type whose entries belong to members.
    var prune: (@Sendable (inout Value) -> Void)?
  }

  /// Longest wait for the acknowledgements of a delta. Updates meanwhile are merged into the next delta.
  private static var batchTime: Duration { .milliseconds(50) }
  /// The number of members that a starting replica asks in one round, and that a leaving replica asks at once.
  private static var fanout: Int { 8 }

  let replica: Replica<Value>
  let settings: Settings
  let mesh: Mesh
  private let context: PluginContext
  private let file: Result<ReplicaFile<Value>, ReplicationError>
  private let schedule: Mutex<RepairSchedule>
  /// When each kind of trouble was last logged.
  private let complaints = Mutex<[String: MeshClock.Instant]>([:])
  let trouble = Mutex(ReplicaTrouble())

  private var others: [Member] { mesh.members.filter { $0.id != mesh.id } }
  private var stopped: ReplicationError {
    ReplicationError(.stopped, "this member is leaving or has stopped, so \(settings.name) is no longer replicated")
  }

  /// Returns the member's replicator with this name, which the first call starts. After a mistake, the result is a
  /// replicator that refuses everything.
  static func open(_ kind: String, _ settings: Settings, on mesh: Mesh) -> Replicator {
    let (name, context) = (settings.name, mesh.pluginContext(named: "\(kind).\(settings.name)"))
    let mistake: String
    if !(1...64).contains(name.utf8.count) || name.unicodeScalars.contains(where: { !("!"..."~").contains($0) }) {
      mistake = "\(name.debugDescription) cannot name a value; give 1 to 64 printable ASCII characters without spaces"
    } else if let limit = settings.sizeLimit, !(1...context.messageLimit / 4).contains(limit) {
      mistake =
        "sizeLimit of \(name) is \(limit), but must be 1 to \(context.messageLimit / 4), a quarter of messaging.messageLimit"
    } else if settings.isOnDisk, context.file == nil {
      mistake = "\(name) is to be kept on disk, but this member has no stateFile; set one"
    } else {
      let open = context.plugin { Replicator(settings, context, on: mesh).attached() } as? Replicator
      if let open, open.settings.isOnDisk || !settings.isOnDisk { return open }
      mistake = "\(name) is open on this member with another type, or without onDisk; open it in one way"
    }
    let refusing = Replicator(Settings(name: name, writer: settings.writer, sizeLimit: 0), context, on: mesh)
    refusing.replica.finish(ReplicationError(.invalidUse, mistake))
    refusing.complain("a replicated value cannot be opened", mistake)
    return refusing
  }

  private init(_ settings: Settings, _ context: PluginContext, on mesh: Mesh) {
    (self.settings, self.context, self.mesh) = (settings, context, mesh)
    let sizeLimit = settings.sizeLimit ?? min(settings.defaultSizeLimit, context.messageLimit / 4)
    let replica = Replica<Value>(settings.name, writer: settings.writer, sizeLimit: sizeLimit, clock: mesh.clock)
    self.replica = replica
    schedule = Mutex(RepairSchedule(seed: mesh.id.high))
    file = Result { () throws(ReplicationError) in
      guard settings.isOnDisk, let file = context.file else {
        throw ReplicationError(.invalidUse, "\(settings.name) is not kept on disk; open it with onDisk: true")
      }
      return try ReplicaFile(file, into: replica)
    }
  }

  private func attached() -> Self {
    if mesh.phase == .stopped { replica.finish(stopped) }
    if settings.isOnDisk, case .failure(let error) = file {
      trouble.withLock { $0.diskFailure = error.description }
      complain("a replicated value is not saved", error)
    }
    var handlers = MessageHandlers()
    handlers.onTopic(Topic(context.messageName)) { [weak self] message in
      _ = try? self?.merge(message.bytes, of: message.publisher)
      self?.schedule.withLock { schedule in
        schedule.note(message.publisher, hasValue: true)
        if message.missed > 0 { schedule.hurry() }
      }
    }
    handlers.onRequest(named: context.messageName) { [weak self] request in
      self?.schedule.withLock { $0.note(request.sender, hasValue: true) }
      return try self?.repair(with: request.sender).answer(request.bytes) ?? []
    }
    mesh.handlers = handlers
    return self
  }

  // MARK: Calls of the application

  func update(_ body: (inout Value) -> Void) -> Result<Void, ReplicationError> {
    do { return .success(try replica.update(body)) } catch {
      trouble.withLock { $0.noteRefusal(error, at: mesh.clock.now) }
      complain("an update of a replicated value was refused", error)
      return .failure(error)
    }
  }

  func load() async throws(ReplicationError) {
    let (signals, source) = replica.observe()
    await withGracefulShutdownHandler {
      for await _ in signals where replica.loading != nil { return }
    } onGracefulShutdown: {
      source.finish()
    }
    if let outcome = replica.loading { return try outcome.get() }
    throw replica.refusal ?? ReplicationError(.cancelled, "the task that waited for \(settings.name) was cancelled")
  }

  func save() async throws(ReplicationError) {
    if let refusal = replica.refusal, refusal.code != .stopped { throw refusal }
    try await file.get().save()
  }

  func backup() async throws(ReplicationError) -> [UInt8] {
    try await load()
    do { return try ReplicaFile.bytes(of: replica.current.value) } catch {
      throw ReplicationError(.notCodable, "\(settings.name) cannot be encoded: \(error)")
    }
  }

  func restore(_ bytes: [UInt8]) async throws(ReplicationError) {
    let saved: Value
    do { saved = try ReplicaFile.value(in: bytes) } catch {
      throw ReplicationError(.notCodable, "these bytes are not a backup of a \(Value.self), or are damaged: \(error)")
    }
    try await load()
    var (one, other) = (saved, replica.current.value)
    let dropped = DroppedWrites.collect {
      one.merge(other)
      other.merge(saved)
    }
    guard dropped.isEmpty else {
      throw ReplicationError(
        .invalidUse,
        "a merge of \(settings.name) with its backup would drop \(dropped.count) old writes; restore it under a new name"
      )
    }
    try update { $0.merge(saved) }.get()
  }

  // MARK: Work in the background

  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { for await _ in self.replica.observe().signals { await self.publish() } }
      group.addTask { try? await self.keepRepaired() }
      if case .success = file { group.addTask { try? await self.keepSaved() } }
      for await event in mesh.events {
        schedule.withLock { $0.follow(event) }
        if let prune = settings.prune, event.member?.status != .alive { replica.apply(prune) }
      }
      replica.finish(stopped)
    }
  }

  func prepareToLeave() async {
    replica.refuseUpdates(stopped)
    // State that belongs to this member ends with it.
    guard settings.prune == nil else { return }
    if case .success = file { await saveOrComplain() }
    await publish()
    if replica.current.value != Value() { await handOver() }
  }

  /// Repairs with a member that stays, because members that have just opened the value may not have fetched it yet.
  private func handOver() async {
    let others = others
    await withTaskGroup(of: Bool.self) { group in
      defer { group.cancelAll() }
      for (place, member) in schedule.withLock({ $0.successors(among: others) }).enumerated() {
        if place >= Self.fanout, await group.next() == true || Task.isCancelled { return }
        group.addTask { (try? await self.runRepair(with: member))?.contains(.leaving) == false }
      }
      _ = await group.contains(true)
    }
  }

  private func publish() async {
    guard let delta = replica.takeUnsent() else { return }
    let receipt = try? await mesh.publish(delta.encoded(), to: Topic(context.messageName), timeout: Self.batchTime)
    if receipt == nil { schedule.withLock { $0.hurry() } }
  }

  private func merge(_ bytes: [UInt8], of member: NodeID) throws(ReplicationError) -> Bool {
    do {
      let (other, error): (Value, (any Error)?) = try UnreadableEntries.keep(in: bytes)
      if let error {
        complain("entries of a replicated value cannot be decoded here, and are passed on unchanged", error)
      }
      var isChanged = false
      let dropped = DroppedWrites.collect {
        isChanged = replica.apply(growth: bytes.count) { value in
          var other = other
          settings.prune?(&other)
          value.merge(other)
        }
      }
      if !dropped.isEmpty { report(dropped) }
      return isChanged
    } catch {
      let member = mesh.member(member)?.name ?? "\(member)"
      let error = ReplicationError(
        .notCodable, "\(settings.name) of \(member) is not a \(Value.self); use one type on all members: \(error)")
      complain("a replicated value cannot be merged", error)
      throw error
    }
  }

  private func report(_ dropped: [String]) {
    trouble.withLock { $0.noteDropped(dropped.count, at: mesh.clock.now) }
    context.logger.error(
      "a compaction has dropped writes of a replicated value; repeat them, unless another member has replaced them",
      metadata: ["count": "\(dropped.count)", "first": "\(dropped.prefix(100).map { String($0.prefix(200)) })"])
  }

  private func keepRepaired() async throws {
    try await mesh.waitUntilAdmitted()
    while true {
      if replica.loading == nil { schedule.withLock { $0.hurry() } }
      if schedule.withLock({ $0.tick() }) { await repairOnce() }
      try await mesh.clock.sleep(for: .seconds(1))
    }
  }

  private func repair(with member: NodeID) -> Repair<Value> {
    Repair(replica: replica) { [self] in try merge($0, of: member) }
  }

  private func runRepair(with member: NodeID) async throws -> RepairOutcome {
    var options = SendOptions.bulk
    options.name = context.messageName
    return try await repair(with: member).run { request in
      // Only the first request and its answer are certain to be short.
      try await mesh.request(request, to: member, timeout: .seconds(request.count > 1 ? 30 : 3), options: options)
    }
  }

  /// Repairs with one member that has the value.
  ///
  /// A starting replica is loaded when it has merged with a loaded replica, or with all members. When many start at
  /// once, they leave asking all members to the replica with the lowest ID, and try again.
  private func repairOnce() async {
    let others = others
    let choice = Hash.mix(mesh.id.low ^ UInt64(clamping: mesh.clock.timeSince1970.components.seconds / 32))
    var (asked, isLowest, hasFailed, mismatch) = (0, true, false, ReplicationError?.none)
    defer { if let mismatch { replica.note(loading: .failure(mismatch)) } }
    for partner in schedule.withLock({ $0.partners(among: others, idleChoice: choice) }) {
      guard asked < Self.fanout || isLowest && !hasFailed, !Task.isCancelled else { return }
      do {
        let outcome = try await runRepair(with: partner)
        if outcome.contains(.changed) { schedule.withLock { $0.hurry() } }
        if outcome.contains(.loaded) || replica.isLoaded { return replica.note(loading: .success(())) }
        if partner < mesh.id { isLowest = false }
      } catch let error as ReplicationError {
        (mismatch, hasFailed) = (error, true)
      } catch {
        let code = (error as? MessageError)?.code
        if code == .noHandler {
          schedule.withLock { $0.note(partner, hasValue: false) }
          continue
        }
        if [nil, .remoteFailure, .tooLong, .notDecodable].contains(code) {
          trouble.withLock { $0.hasFailedRepair = true }
          complain("a replicated value cannot be merged", error)
        }
        hasFailed = true
      }
      asked += 1
    }
    if !hasFailed, !Task.isCancelled { replica.note(loading: .success(())) }
  }

  private func keepSaved() async throws {
    var saved: UInt64 = 0
    for await _ in replica.observe().signals {
      while case let revision = replica.current.revision, revision != saved {
        if await saveOrComplain() { saved = revision }
        try await mesh.clock.sleep(for: .seconds(1))
      }
    }
  }

  @discardableResult
  private func saveOrComplain() async -> Bool {
    do { try await save() } catch {
      guard error.code == .diskFailed else { return false }
      trouble.withLock { $0.diskFailure = error.description }
      complain("a replicated value is not saved", error)
      return false
    }
    trouble.withLock { $0.diskFailure = nil }
    return true
  }

  /// Logs an error, at most once a minute for each sentence.
  private func complain(_ sentence: String, _ reason: Any) {
    let now = mesh.clock.now
    let isDue = complaints.withLock { times in
      if let last = times[sentence], now - last < .seconds(60) { return false }
      times[sentence] = now
      return true
    }
    if isDue { context.logger.error("\(sentence)", metadata: ["reason": "\(reason)"]) }
  }
}
