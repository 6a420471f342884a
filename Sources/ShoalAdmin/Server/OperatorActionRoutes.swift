#if Tools
import Foundation
import Hummingbird
import Shoal

/// Routes for operators: drain, abdicate, elect, trace, reload, change tags, evict, join, select log topics.
struct OperatorActionRoutes: Sendable {
  let mesh: Mesh
  /// Nil for a member in another program.
  let agent: (any AgentControl)?

  /// How long an answer may wait for the next coordinator.
  static let patience = Duration.seconds(10)

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/drain") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(DrainReport(mesh))
    }
    router.post("v1/drain") { request, _ in
      try await drain(mesh.myself, as: request)
      return try AdminRoutes.answer(DrainReport(mesh))
    }
    router.post("v1/undrain") { request, _ in
      try QueryParameters(of: request)
      try await orRefuse { () async throws(MeshError) in try await mesh.undrain() }
      return try AdminRoutes.answer(DrainReport(mesh))
    }
    for isDrain in [true, false] {
      router.post("v1/members/:name/\(isDrain ? "drain" : "undrain")") { request, context in
        try QueryParameters(
          of: request, flags: isDrain ? ["persist"] : [], texts: isDrain ? ["timeout", "reason"] : [])
        let member = try mesh.livingMember(try AdminRoutes.name(in: context))
        if isDrain {
          try await drain(member, as: request)
        } else {
          try await orRefuse { () async throws(MeshError) in
            if member.id == mesh.id { try await mesh.undrain() } else { try await mesh.undrain(member) }
          }
        }
        return try AdminRoutes.answer(report(on: member, isDraining: isDrain))
      }
    }
    router.get("v1/members/:name/drain") { request, context in
      try QueryParameters(of: request)
      let member = try mesh.livingMember(try AdminRoutes.name(in: context))
      try requirePartitions(of: member)
      return try AdminRoutes.answer(report(on: member, isDraining: member.isDrained))
    }
    router.post("v1/abdicate") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(await abdicate())
    }
    router.post("v1/elect") { request, _ in
      try QueryParameters(of: request)
      let reign = try await orRefuse { () async throws(MeshError) in try await mesh.elect(timeout: Self.patience) }
      return try AdminRoutes.answer(ElectionReport(reign: TermReport(reign)))
    }
    router.post("v1/trace") { request, _ in
      let query = try QueryParameters(of: request, texts: ["sample", "timeout"])
      let timeout =
        try query.seconds("timeout", in: GossipTraceReport.timeouts) ?? .seconds(GossipTraceReport.standardTimeout)
      let text = query.text("sample") ?? "\(GossipTraceReport.standardSample)"
      guard let sample = Int(text), GossipTraceReport.samples.contains(sample) else {
        throw AdminFailure(
          .invalid, "sample is \(text.debugDescription), but must be 1 to \(GossipTraceReport.samples.upperBound).")
      }
      let others = mesh.members.count { $0.id != mesh.id }
      let members = try await orRefuse { () async throws(MeshError) in
        try await mesh.trace(sample: sample, timeout: timeout)
      }
      return try AdminRoutes.answer(
        GossipTraceReport(origin: mesh.myself.name, others: max(others, members.count), members: members))
    }
    router.post("v1/reload") { request, _ in
      try QueryParameters(of: request)
      guard let agent else {
        throw AdminFailure(
          .refused, "\(mesh.myself.name) was not started by \"shoal agent\": it has no settings to read.")
      }
      do { return try AdminRoutes.answer(await agent.reload()) } catch { throw AdminFailure(.refused, "\(error)") }
    }
    router.post("v1/tags") { request, _ in
      let query = try QueryParameters(of: request, flags: ["persist"], lists: ["set"])
      let changes = Dictionary(try query.pairs("set").map { ($0.key, $0.value) }) { $1 }
      guard !changes.isEmpty else { throw AdminFailure(.invalid, "There is no change; write ?set=KEY=VALUE.") }
      let changed = try await setTags(changes, persists: query.flag("persist"))
      return try AdminRoutes.answer(TagsReport(name: mesh.myself.name, tags: changed))
    }
    router.post("v1/join") { request, _ in
      guard let seed = try QueryParameters(of: request, texts: ["seed"]).text("seed") else {
        throw AdminFailure(.invalid, "There is no address; write ?seed=HOST:PORT.")
      }
      let member: Member
      do throws(MeshError) { member = try await mesh.join(seed) } catch {
        throw AdminFailure(error.code == .invalidConfiguration ? .invalid : .refused, "\(error).")
      }
      return try AdminRoutes.answer(JoinReport(name: mesh.myself.name, seed: MemberReport(member, myself: mesh.id)))
    }
    router.get("v1/log") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(DebugLogTopicsReport(mesh))
    }
    router.post("v1/log") { request, _ in
      mesh.logTopics = Set(try QueryParameters(of: request, lists: ["topic"]).list("topic").map(Self.topic))
      return try AdminRoutes.answer(DebugLogTopicsReport(mesh))
    }
    router.post("v1/members/:name/evict") { request, context in
      try QueryParameters(of: request)
      let name = try AdminRoutes.name(in: context)
      let evicted = try await orRefuse { () async throws(MeshError) -> Member? in
        guard let member = mesh.latestMember(named: name) else { return try await mesh.evictElsewhere(name) }
        try await mesh.evict(member.id)
        return member
      }
      guard let evicted else {
        throw AdminFailure(.notFound, "\(mesh.myself.name) knows no member \"\(name)\", nor do its peers.")
      }
      return try AdminRoutes.answer(EvictionReport(evicted))
    }
  }

  private static func topic(named name: String) throws -> LogTopic {
    guard let topic = LogTopic(rawValue: name) else {
      throw AdminFailure(
        .invalid, "\(name.debugDescription) is not a log topic; there are \(DebugLogTopicsReport.allTopics).")
    }
    return topic
  }

  /// Throws when this agent cannot tell whether a member has handed over its partitions.
  private func requirePartitions(of member: Member) throws(AdminFailure) {
    guard member.runsPlacement, !mesh.placement.isEnabled else { return }
    throw AdminFailure(.refused, "\(member.name) cannot be drained from here: \(Placement.unknownPartitions).")
  }

  private func report(on member: Member, isDraining: Bool) -> RemoteDrainReport {
    RemoteDrainReport(
      name: member.name, draining: isDraining, handover: isDraining ? HandoverReport(of: member, in: mesh) : nil)
  }

  private func abdicate() async throws -> StepDownReport {
    let before = mesh.coordinator?.epoch ?? 0
    let events = mesh.engineEvents.makeAsyncIterator()
    try await orRefuse { () async throws(MeshError) in try await mesh.abdicate() }
    let next = await mesh.reign(above: before, timeout: Self.patience, in: events)
    return StepDownReport(name: mesh.myself.name, coordinator: next.map { TermReport($0) })
  }

  private func drain(_ member: Member, as request: Request) async throws {
    let query = try QueryParameters(of: request, flags: ["persist"], texts: ["timeout", "reason"])
    let timeout = try query.seconds("timeout", in: 0...3_600) ?? DrainReport.standardTimeout
    let (reason, persists) = (query.text("reason"), query.flag("persist"))
    guard reason?.utf8.count ?? 0 <= DrainNote.reasonLimit else {
      throw AdminFailure(.invalid, "reason is too long; it may have \(DrainNote.reasonLimit) bytes.")
    }
    try requirePartitions(of: member)
    try await orRefuse { () async throws(MeshError) in
      guard member.id != mesh.id else {
        return try await mesh.drain(timeout: timeout, reason: reason, persists: persists)
      }
      try await mesh.drain(member, timeout: timeout, reason: reason, persists: persists)
    }
  }

  /// Returns all tags after the changes.
  private func setTags(_ changes: [String: String], persists: Bool) async throws(AdminFailure) -> [String: String] {
    try mesh.requireJoined()
    guard agent != nil || !persists else {
      throw AdminFailure(.refused, "\(mesh.myself.name) was not started by \"shoal agent\": its tags cannot persist.")
    }
    do {
      if let agent { return try await agent.setTags(changes, persists: persists) }
      return try await mesh.updateTags { $0 = PersistentTags.applying(changes, to: $0) }
    } catch { throw AdminFailure(.refused, "\(error).") }
  }

  @discardableResult
  private func orRefuse<Result: Sendable>(
    _ body: () async throws(MeshError) -> Result
  ) async throws(AdminFailure) -> Result {
    try mesh.requireJoined()
    do { return try await body() } catch { throw AdminFailure(.refused, "\(error).") }
  }
}
#endif
