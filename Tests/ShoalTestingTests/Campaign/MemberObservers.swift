import Shoal
import ShoalCore
import Synchronization

/// Runs the documented loops over members, as fast and as slow readers, and compares what they conclude with the
/// member's own list.
final class MemberObservers: Sendable {
  /// What one reader has concluded from its events.
  private struct Tables {
    var byID: [NodeID: Member] = [:]
    var byName: [String: Member] = [:]
    var byAddress: [Endpoint: Member] = [:]
    /// Filled by a `switch` over four kinds of event.
    var pool: [String: NodeID] = [:]
    var ended: Set<NodeID> = []
    var available: [Member] = []
    var eventCount = 0

    /// Applies an event, and returns the rule that it breaks.
    mutating func apply(_ event: MeshEvent) -> String? {
      var fault: String?
      switch event {
      case .snapshot(let members): for member in members { _ = apply(.joined(member)) }
      case .joined(let member), .recovered(let member):
        if member.supersedes.map({ byID[$0] != nil }) == true { fault = "joins before its predecessor has ended" }
        pool[member.name] = member.id
        ended.remove(member.id)
      case .died(let member), .left(let member):
        if !ended.insert(member.id).inserted, member.leaveReason != .evicted { fault = "ends twice" }
        pool[member.name] = nil
      default: break
      }
      guard let member = event.member else { return nil }
      eventCount += 1
      let entry = member.status.isLiving ? member : nil
      (byID[member.id], byName[member.name], byAddress[member.endpoint]) = (entry, entry, entry)
      return fault.map { "\(member.name) \($0)" }
    }

    /// The names of the tables that differ from a list of living members.
    func differences(from members: [Member]) -> [String] {
      let tables = [
        ("NodeID", Array(byID.values)), ("name", Array(byName.values)), ("address", Array(byAddress.values)),
      ]
      return tables.filter { Set($1) != Set(members) }.map { "the table by \($0.0)" }
        + (Set(pool.values) == Set(members.map(\.id)) ? [] : ["the pool"])
    }
  }

  /// How long each reader works on one event.
  private static let paces = [Duration.zero, .milliseconds(400)]
  /// For how many seconds the members must be unchanged before the tables have to be right.
  private static let quietSeconds = 8

  private let state = Mutex((violations: [String](), comparisons: 0))

  var violations: [String] { state.withLock { $0.violations } }
  var comparisons: Int { state.withLock { $0.comparisons } }

  func observe(_ mesh: Mesh) async {
    await observe(mesh.myself.name, mesh.clock, mesh.events, mesh.availableMembers()) { mesh.members }
  }

  func observe(_ client: MeshClient) async {
    await observe("client", client.clock, client.events, client.availableMembers()) { try? await client.members() }
  }

  private func observe(
    _ name: String, _ clock: MeshClock, _ events: MeshEvents, _ lists: AvailableMembers,
    members: @escaping @Sendable () async -> [Member]?
  ) async {
    let readers = Self.paces.map { Reader(name: "the reader of \(name) with pace \($0)", pace: $0) }
    await withDiscardingTaskGroup { group in
      for reader in readers {
        group.addTask {
          for await event in events {
            if let fault = reader.tables.withLock({ $0.apply(event) }) { self.note("\(reader.name): \(fault)") }
            if reader.pace > .zero { try? await clock.sleep(for: reader.pace) }
          }
        }
        group.addTask {
          for await list in lists {
            reader.tables.withLock { $0.available = list }
            if reader.pace > .zero { try? await clock.sleep(for: reader.pace) }
          }
        }
      }
      await compare(readers, on: clock, with: members)
    }
  }

  private func compare(_ readers: [Reader], on clock: MeshClock, with members: () async -> [Member]?) async {
    var (last, quiet, eventCount) = ([Member]?.none, 0, 0)
    while (try? await clock.sleep(for: .seconds(1))) != nil {
      let now = await members()
      // A member can come and go between two looks at the list. The fast reader has had events then.
      let count = readers[0].tables.withLock { $0.eventCount }
      quiet = last == now && eventCount == count ? quiet + 1 : 0
      (last, eventCount) = (now, count)
      guard let now, quiet >= Self.quietSeconds, Set(now.map(\.name)).count == now.count, !Task.isCancelled else {
        continue
      }
      state.withLock { $0.comparisons += 1 }
      for reader in readers {
        for table in reader.tables.withLock({ $0.differences(from: now) }) {
          note("\(reader.name): \(table) differs from the members \(now.map(\.name))")
        }
      }
      // Members fall silent without a change of the list, so only the fast reader is always up to date.
      if readers[0].tables.withLock({ $0.available }) != now.filter(\.isAvailable) {
        try? await clock.sleep(for: .milliseconds(1))
        guard await members()?.filter(\.isAvailable) == now.filter(\.isAvailable), !Task.isCancelled,
          readers[0].tables.withLock({ $0.available }) != now.filter(\.isAvailable)
        else { continue }
        note("\(readers[0].name): the available members differ from \(now.filter(\.isAvailable).map(\.name))")
      }
    }
  }

  private func note(_ violation: String) { state.withLock { $0.violations.append(violation) } }

  private final class Reader: Sendable {
    let name: String
    let pace: Duration
    let tables = Mutex(Tables())

    init(name: String, pace: Duration) { (self.name, self.pace) = (name, pace) }
  }
}
