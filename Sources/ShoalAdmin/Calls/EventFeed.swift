#if Tools
import Foundation
import Shoal
import ShoalCore
import Synchronization

/// The events of the cluster as one member sees them, for all clients that watch: the page, `shoal monitor`, and
/// programs.
///
/// A reader that is too slow is disconnected. When the reader comes back, it gets all members again.
package final class EventFeed: Sendable {
  private struct State {
    /// The latest events about members and coordinators, oldest first.
    var history: [EventReport] = []
    var day = EventHistory()
    var status: EventReport?
    /// The level of health that readers know.
    var level: String?
    var readers: [Int: AsyncStream<EventReport>.Continuation] = [:]
    var nextReader = 0
    var isOver = false
  }

  private static let historyLimit = 200
  private static let readerLimit = 16
  /// Maximum number of events that wait for one reader. A reader that falls further behind is disconnected.
  private static let bufferLimit = 2_000
  /// The most events that list the members. They must leave room in the reader's buffer.
  private static let pageLimit = bufferLimit / 2

  private let mesh: Mesh
  private let events: MeshEvents.Iterator
  private let state = Mutex(State())
  /// Tells `tellStatus` that a reader has come.
  private let arrivals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  init(_ mesh: Mesh) { (self.mesh, events) = (mesh, mesh.events.makeAsyncIterator()) }

  /// Collects the member's events until it has stopped or the task is cancelled. Then ends the stream of every reader.
  func follow() async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await self.tellStatus() }
      group.addTask { await self.learnHistory() }
      group.addTask { await self.tellRebalancings() }
      var events = events
      while let event = await events.next() {
        guard let report = report(event) else { continue }
        put(report)
      }
      group.cancelAll()
    }
    let readers = state.withLock { state in
      state.isOver = true
      defer { state.readers = [:] }
      return state.readers.values
    }
    for reader in readers { reader.finish() }
  }

  /// Offers the events of the day to other members, and takes over what they have recorded before this member started.
  private func learnHistory() async {
    mesh.shareHistory { [weak self] in self?.state.withLock { $0.day.encoded() } ?? [] }
    let start = EventReport("").time
    guard (try? await mesh.waitUntilAdmitted()) != nil, let bytes = await EventHistory.ask(mesh) else { return }
    state.withLock { $0.day.inherit(bytes, before: start) }
  }

  /// Streams all members with the latest events, and then each new event.
  ///
  /// - Parameter pageSize: the most members in one event, unless that makes more than 1,000 events; nil for no limit.
  /// - Throws: `AdminFailure` when too many clients watch, or when the member has stopped.
  package func open(pageSize: Int? = nil) throws(AdminFailure) -> AsyncStream<EventReport> {
    let (stream, reader) = AsyncStream.makeStream(
      of: EventReport.self, bufferingPolicy: .bufferingOldest(Self.bufferLimit))
    let number = state.withLock { state -> Int? in
      guard !state.isOver, state.readers.count < Self.readerLimit else { return nil }
      if state.readers.isEmpty { state.level = mesh.health.level.name }
      // The living members are those of the events so far, so that the reader's list and its next events fit together.
      let living = events.members
      let ids = Set(living.map(\.id))
      var members = (living + mesh.departed.filter { !ids.contains($0.id) }).map { MemberReport($0, myself: mesh.id) }
      members += state.day.missing(besides: Set(members.map(\.name)))
      for page in Self.pages(of: members, size: pageSize, history: state.history) { reader.yield(page) }
      if let status = state.status { reader.yield(status) }
      state.readers[state.nextReader] = reader
      state.nextReader += 1
      return state.nextReader - 1
    }
    guard let number else {
      throw AdminFailure(.tooMany, "\(Self.readerLimit) clients already stream events, or the agent is stopping.")
    }
    arrivals.continuation.yield()
    reader.onTermination = { [weak self] _ in self?.state.withLock { _ = $0.readers.removeValue(forKey: number) } }
    return stream
  }

  private static func pages(of members: [MemberReport], size: Int?, history: [EventReport]) -> [EventReport] {
    let size = min(max(size ?? .max, (members.count + pageLimit - 1) / pageLimit), max(1, members.count))
    return stride(from: 0, to: max(1, members.count), by: size).map { start in
      var report = EventReport("members")
      report.members = Array(members[start..<min(start + size, members.count)])
      if start + size < members.count { report.more = true } else { report.history = history }
      return report
    }
  }

  /// The events of the last 24 hours that are later than a time, in milliseconds since 1970.
  func history(after time: UInt64) -> HistoryReport {
    state.withLock { $0.day.report(after: time) }
  }

  private func put(_ report: EventReport) {
    let readers = state.withLock { state in
      if report.kind == "status" {
        state.status = report
      } else if report.kind != "health" {
        state.day.append(report)
        state.history.append(report)
        if state.history.count > Self.historyLimit { state.history.removeFirst() }
      }
      return state.readers.values
    }
    for reader in readers {
      if case .dropped = reader.yield(report) { reader.finish() }
    }
  }

  /// Sends the cluster's state and traffic once a second while there are readers, who take this as a heartbeat.
  private func tellStatus() async {
    var before = (time: ContinuousClock.now, sent: mesh.sentTotals)
    for await _ in arrivals.stream {
      while hasReaders {
        let now = (time: ContinuousClock.now, sent: mesh.sentTotals)
        // After a time without readers, the rates are the means of that time.
        let seconds = max(1, UInt64((now.time - before.time).components.seconds))
        var report = EventReport("status")
        report.fingerprint = Hexadecimal.digits(mesh.fingerprint)
        report.converged = mesh.isConverged
        report.isolated = mesh.isIsolated
        report.doubtful = mesh.isViewDoubtful ? true : nil
        report.coordinator = mesh.coordinator.map { TermReport($0) }
        await report.judge(mesh)
        report.packetsPerSecond = (now.sent.packets - before.sent.packets) / seconds
        report.bytesPerSecond = (now.sent.bytes - before.sent.bytes) / seconds
        before = now
        put(report)
        if let health = report.health { tellChange(of: health) }
        guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
      }
    }
  }

  /// Whether the feed has readers. Without readers the last status is dropped, because it would grow stale.
  private var hasReaders: Bool {
    state.withLock { state in
      if state.readers.isEmpty { state.status = nil }
      return !state.readers.isEmpty
    }
  }

  /// Reports a new level of health. The history has no such events, because health is judged only for readers.
  private func tellChange(of health: HealthReport) {
    guard state.withLock({ exchange(&$0.level, with: health.level) }) != health.level else { return }
    var report = EventReport("health")
    (report.health, report.why) = (health, "\(health.level): \(health.summary)")
    put(report)
  }

  private func tellRebalancings() async {
    for await rebalancing in mesh.placement.rebalancings {
      var report = EventReport(rebalancing.duration == nil ? "rebalancing" : "rebalancing ended")
      report.rebalancing = RebalancingReport(rebalancing)
      report.why = rebalancing.description
      put(report)
    }
  }

  private func report(_ event: MeshEvent) -> EventReport? {
    switch event {
    case .snapshot, .stopped: return nil
    case .joined(let member): return about(member, "joined")
    case .updated(let member), .metadataChanged(let member): return about(member, "updated")
    case .suspected(let member): return explained(member, "suspected")
    case .responsivenessChanged(let member): return about(member, member.isResponsive ? "answers" : "silent")
    case .recovered(let member): return about(member, "recovered")
    case .died(let member): return explained(member, "died")
    case .left(let member): return about(member, "left")
    case .reaped(let member): return about(member, "forgotten")
    case .admitted(let member): return about(member, "admitted")
    case .isolated: return EventReport("isolated")
    case .isolationEnded: return EventReport("isolation ended")
    case .joinFailed(let reason):
      var report = EventReport("join failed")
      report.why = reason
      return report
    case .coordinatorChanged(let reign):
      var report = EventReport("coordinator")
      report.coordinator = reign.map { TermReport($0) }
      return report
    }
  }

  private func about(_ member: Member, _ kind: String) -> EventReport {
    var report = EventReport(kind)
    report.member = MemberReport(member, myself: mesh.id)
    report.formerAddress = member.formerEndpoint?.description
    return report
  }

  /// Reports a suspicion or a death, with the accusers and the evidence.
  private func explained(_ member: Member, _ kind: String) -> EventReport {
    var report = about(member, kind)
    let explanations = mesh.readEngine { $0.explanation(member.id) }.map { [$0] } ?? []
    let record = MemberStatusExplanation(
      explanations, names: mesh.names(in: explanations), myself: mesh.id, now: report.time
    )
    .records.first
    report.why = record?.evidence.map { "\($0.sentence) \($0.pathSentence)" }
    report.paths = explanations.first?.evidence?.paths.rawValue
    return report
  }
}
#endif
