package import Shoal
import ShoalStore

/// `GET /v1/recovery` and the requests under it: what stores have lost, and what they wait for.
package struct RecoveryReport: Codable, Sendable, Hashable {
  /// The agent that was asked.
  package var name: String
  /// Number of partitions that cannot be used, since they wait for absent members.
  package var waiting: Int
  /// Names of the members for which they wait.
  package var awaited: [String]
  /// Names of further such members that run, but with other store files than before.
  package var replaced: [String]
  /// Absent voters, while the coordinator has made no partition map. It waits for them if others have lost their disks.
  package var awaitedVoters: [String]
  /// Partitions that have restarted without some of their entries, until an operator acknowledges that.
  package var restarted: [Int]
  /// Paths of the files with entries that this agent has set aside.
  package var setAside: [String]
  /// Names of the other members that have set entries aside.
  package var setAsideElsewhere: [String]

  package init(_ mesh: Mesh) async {
    setAsideElsewhere = await withTaskGroup(of: String?.self) { group in
      for member in mesh.members where member.id != mesh.id {
        group.addTask { await mesh.facts(of: member)?.setAsideFiles ?? 0 > 0 ? member.name : nil }
      }
      return await group.compactMap(\.self).reduce(into: []) { $0.append($1) }.sorted()
    }
    let facts = mesh.placement.keyFacts
    (name, waiting, awaited) = (mesh.myself.name, facts?.lost ?? 0, facts?.formerHolders ?? [])
    replaced = facts?.replacedHolders ?? []
    let hasNoMap = mesh.placement.map.version.epoch < mesh.coordinator?.epoch ?? 0
    awaitedVoters = hasNoMap ? mesh.missingVoters().map(\.description) : []
    (restarted, setAside) = (mesh.placement.map.unacknowledgedLosses, mesh.placement.setAsideFiles)
  }

  /// The report in plain sentences, for operators.
  package var text: String {
    var lines: [String] = []
    if !awaitedVoters.isEmpty {
      lines += [
        "The coordinator has made no partition map yet. If that lasts, it waits for \(awaitedVoters.joined(separator: ", ")).",
        "  Start these voters. If they are gone for good, \"shoal recover --accept-data-loss\" goes on with an older map.",
      ]
    }
    if waiting > 0 {
      let names = awaited + replaced.map { "the former store file of \($0)" }
      lines += [
        "\(waiting) partitions wait for \(names.isEmpty ? "a member to start them" : names.joined(separator: ", ")).",
        "  Bring them back. If they are gone for good, \"shoal recover --accept-data-loss\" restarts the partitions",
        "  with what living members have. Writes that only the absent members have are then lost.",
      ]
    }
    if !restarted.isEmpty {
      lines += [
        "\(restarted.count) partitions have restarted, and may have lost entries: \(restarted.map { "\($0)" }.joined(separator: " "))",
        "  \"shoal placement KEY\" tells the partition of a key. \"shoal recover --acknowledge\" clears this finding.",
      ]
    }
    if !setAside.isEmpty {
      lines += ["\(name) has set aside entries that the cluster does not have:"] + setAside.map { "  \($0)" }
      lines.append(
        "  Each line is an entry in JSON. Write those again that have no newer value, then remove the files.")
    }
    if !setAsideElsewhere.isEmpty {
      lines.append(
        "Entries are set aside at \(setAsideElsewhere.joined(separator: ", ")); run \"shoal recover\" there.")
    }
    return lines.isEmpty
      ? "No partition waits or has lost entries, and none are set aside." : lines.joined(separator: "\n")
  }
}
