#if Tools
import Foundation
import Shoal
import ShoalCore

/// The events of the last day about members, coordinators and partitions, oldest first. Updates of a member's record
/// are kept only where they begin or end a drain or an impairment.
struct EventHistory: Sendable {
  /// Longest time for which an event is kept, in milliseconds.
  private static let span: UInt64 = 86_400_000
  /// Maximum number of events. Beyond it, the oldest are dropped.
  static let limit = 2_000

  private var events: [EventReport] = []
  /// The JSON of the first events. A seed node answers every joiner, and so encodes each event only once.
  private var encodings: [Data] = []
  /// Another member's events as JSON, and the start of this member. They are decoded when they are first needed.
  private var inherited: (bytes: [UInt8], start: UInt64)?
  /// The time from which on events are known, in milliseconds since 1970.
  private var since = EventReport("").time
  /// Living members that are drained or impaired.
  private var conditions: [NodeID: Condition] = [:]

  private struct Condition: Equatable {
    var isDrained = false
    var impairments: Impairments = []
  }

  mutating func append(_ event: EventReport) {
    let isNewCondition = event.member.map { noteCondition(of: $0) } ?? false
    guard event.kind == "updated" ? isNewCondition : event.kind != "admitted" else { return }
    events.append(event)
    trim(now: event.time)
  }

  /// Notes whether a member is drained or impaired. Returns whether that has changed.
  private mutating func noteCondition(of member: MemberReport) -> Bool {
    let condition = Condition(isDrained: member.isDrained, impairments: member.impairments)
    let kept = member.status.isLiving && condition != Condition() ? condition : nil
    return exchange(&conditions[member.id], with: kept) != kept
  }

  /// Takes over the events that another member has recorded before this member started.
  mutating func inherit(_ bytes: [UInt8], before start: UInt64) { inherited = (bytes, start) }

  private mutating func mergeInherited() {
    guard let (bytes, start) = inherited.take(),
      let others = try? ReportCoding.decode([EventReport].self, from: Data(bytes))
    else { return }
    (events, encodings) = (others.filter { $0.time < start } + events.filter { $0.time >= start }, [])
    since = min(since, events.first?.time ?? since)
    trim(now: max(start, events.last?.time ?? 0))
  }

  private mutating func trim(now: UInt64) {
    let oldest = now > Self.span ? now - Self.span : 0
    let expired = events.firstIndex { $0.time >= oldest } ?? events.count
    let dropped = max(expired, events.count - Self.limit)
    events.removeFirst(dropped)
    encodings.removeFirst(min(dropped, encodings.count))
    since = max(since, oldest, events.count == Self.limit ? events[0].time : 0)
  }

  mutating func report(after time: UInt64) -> HistoryReport {
    mergeInherited()
    return HistoryReport(since: since, events: events.filter { $0.time > time })
  }

  /// All events as a JSON list, for a member that has just started.
  mutating func encoded() -> [UInt8] {
    mergeInherited()
    guard let more = try? events[encodings.count...].map({ try ReportCoding.encode($0) }) else { return [] }
    encodings += more
    var bytes = [UInt8(ascii: "[")]
    for encoding in encodings {
      if bytes.count > 1 { bytes.append(UInt8(ascii: ",")) }
      bytes += encoding
    }
    return bytes + [UInt8(ascii: "]")]
  }

  /// Members that died within the last 24 hours and have not returned, without those in `known`. A member that started
  /// after a death knows of the dead member only from this history.
  mutating func missing(besides known: Set<String>) -> [MemberReport] {
    mergeInherited()
    var dead: [String: MemberReport] = [:]
    for event in events {
      guard let member = event.member else { continue }
      dead[member.name] = event.kind == "died" ? member : nil
    }
    return dead.values.filter { !known.contains($0.name) }.sorted { $0.name < $1.name }
  }
}

extension EventHistory {
  /// Asks other members for the events from before this member started: the coordinator first, then the members that
  /// joined first.
  static func ask(_ mesh: Mesh) async -> [UInt8]? {
    let (myself, coordinator) = (mesh.id, mesh.coordinator?.coordinator)
    let others = mesh.members.filter { $0.id != myself }.sorted { one, other in
      (one.id == coordinator ? 0 : one.seniority) < (other.id == coordinator ? 0 : other.seniority)
    }
    for member in others.prefix(3) {
      if let bytes = await mesh.history(of: member), !bytes.isEmpty { return bytes }
    }
    return nil
  }
}

/// `GET /v1/history`: the events of the last 24 hours, oldest first.
package struct HistoryReport: Codable, Sendable, Hashable {
  /// The time from which on events are known, in milliseconds since 1970.
  package var since: UInt64
  package var events: [EventReport]
}
#endif
