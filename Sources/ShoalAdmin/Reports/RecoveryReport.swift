#if Tools
package import Shoal
import ShoalStore

/// `GET /v1/recovery` and the requests under it: what the cluster has lost, and what it waits for.
package struct RecoveryReport: Codable, Sendable, Hashable {
  /// The agent that was asked.
  package var name: String
  /// Number of partitions that cannot be used, since they wait for absent members.
  package var waiting: Int
  /// Names of the members for which they wait.
  package var awaited: [String]
  /// Names of further such members that run, but with other store files than before.
  package var replaced: [String]
  /// Voters that are absent or lack placement, while the coordinator has made no partition map. The coordinator waits
  /// for them if other voters have lost their disks.
  package var awaitedVoters: [String]
  /// Partitions that have restarted without some of their entries, until an operator acknowledges that.
  package var restarted: [Int]
  /// Paths of the files with entries that this agent has set aside.
  package var setAside: [String]
  /// Names of the other members that have set entries aside.
  package var setAsideElsewhere: [String]
  /// The path of this agent's file of rolled-back writes, if it has one.
  package var rollbackFile: String?
  /// The voters that are absent, if they leave no majority.
  package var lostVoters: [String]?
  /// The present voters with empty disks or new votes, if the quorum is lost.
  package var blankVoters: [String]?
  /// True when the agent has restarted, remembers a quorum, and finds no other member.
  package var alone: Bool?
  /// A member to ask about partitions, if this agent runs no placement.
  package var placedAt: String?

  package init(_ mesh: Mesh) async {
    setAsideElsewhere = await mesh.membersWithSetAsideEntries().map(\.name)
    (lostVoters, alone) = (mesh.lostVoters?.map(\.description), mesh.mayFoundAgain ? true : nil)
    if lostVoters != nil, let blank = mesh.voterCount()?.blank, !blank.isEmpty { blankVoters = blank }
    (placedAt, rollbackFile) = (mesh.otherMemberWithPlacement, mesh.placement.rollbackFile)
    let facts = mesh.placement.keyFacts
    (name, waiting, awaited) = (mesh.myself.name, facts?.lost ?? 0, facts?.formerHolders ?? [])
    replaced = facts?.replacedHolders ?? []
    let hasNoMap = mesh.placement.isEnabled && mesh.placement.map.version.epoch < mesh.coordinator?.epoch ?? 0
    awaitedVoters = hasNoMap ? mesh.voterCount().map { $0.missing + $0.withoutPlacement } ?? [] : []
    (restarted, setAside) = (mesh.placement.map.unacknowledgedLosses, mesh.placement.setAsideFiles)
  }

  /// The report in plain sentences, for operators.
  package var text: String {
    var lines: [String] = []
    if alone == true {
      return """
        \(name) has restarted, and finds no other member of its cluster.
          Start the others, or name one with "shoal join". If all are gone for good, "shoal recover --accept-data-loss"
          starts the cluster with \(name) as its only voter. Writes that only the others have are then lost.
          \(Self.splitWarning)
        """
    }
    if let lostVoters {
      lines += [
        "The quorum is lost: it lacks \(lostVoters.joined(separator: ", ")).",
        "  Bring them back. If they are gone for good, \"shoal recover --accept-data-loss\" evicts them, and gives the",
        "  votes to live servers; start one if none is left. Writes, locks and jobs that only the absent members have",
        "  are then lost.",
        "  \(Self.splitWarning)",
      ]
      if let blankVoters {
        lines.append(
          "  The vote of \(blankVoters.joined(separator: ", ")) does not count yet, because it is new or its disk was empty."
        )
      }
    }
    if !awaitedVoters.isEmpty {
      lines += [
        "The coordinator has not built a partition map yet. If this persists, it waits for \(awaitedVoters.joined(separator: ", ")).",
        "  Start these voters. If they are gone for good, \"shoal recover --accept-data-loss\" continues with an older map.",
      ]
    }
    if waiting > 0 {
      let names = awaited + replaced.map { "the former store file of \($0)" }
      lines += [
        "\(waiting) partitions wait for \(names.isEmpty ? "their absent replicas" : names.joined(separator: ", ")).",
        "  Start those members. If they are gone for good, \"shoal recover --accept-data-loss\" restarts the partitions",
        "  with the data of live members. Writes that only the absent members have are then lost.",
      ]
    }
    if let last = restarted.last {
      let isRange = restarted.count > 8 && restarted.count == last + 1
      let numbers = isRange ? "0 to \(last)" : restarted.map { "\($0)" }.joined(separator: " ")
      lines += [
        "\(restarted.count) partitions have restarted, and may have lost entries: \(numbers)",
        "  Keys that had been deleted in these partitions may be back.",
        "  \"shoal placement KEY\" tells the partition of a key. \"shoal recover --acknowledge\" clears this warning.",
      ]
    }
    if !setAside.isEmpty {
      lines += ["\(name) has recovery files with entries that the cluster does not have:"] + setAside.map { "  \($0)" }
    }
    if !setAsideElsewhere.isEmpty {
      lines.append("There are recovery files on \(setAsideElsewhere.joined(separator: ", ")).")
    }
    if !setAside.isEmpty || !setAsideElsewhere.isEmpty {
      lines += [
        "  \"shoal recover --accept-data-loss\" restores the entries whose keys are absent, so deleted keys may return.",
        "  To choose by hand, edit or remove the files first; each line is an entry in JSON.",
      ]
    }
    if let placedAt { lines.append("\(name) knows no partitions; run \"shoal recover\" at \(placedAt), too.") }
    if lines.isEmpty { lines = ["No partition is unavailable or has lost entries, and there are no recovery files."] }
    if let rollbackFile {
      lines += [
        "\(name) has rolled back the writes in \(rollbackFile). They were never acknowledged,",
        "  unless store files were restored. To restore them too, move their lines to a recovery file.",
      ]
    }
    return lines.joined(separator: "\n")
  }

  /// What accepting the loss does, as sentences for the time afterwards.
  package var steps: [String] {
    var steps: [String] = []
    if alone == true { steps.append("\(name) has started the cluster as its only voter.") }
    if let voters = lostVoters ?? (awaitedVoters.isEmpty ? nil : awaitedVoters) {
      steps.append("The cluster continues without \(voters.joined(separator: ", ")).")
    }
    if waiting > 0 { steps.append("\(waiting) partitions no longer wait for absent members.") }
    let writers = (setAside.isEmpty ? [] : [name]) + setAsideElsewhere
    if !writers.isEmpty {
      steps.append("Restored the entries in the recovery files of \(writers.joined(separator: ", ")).")
      steps.append(
        "Keys that had been deleted meanwhile may be back; the logs of these agents name the written and the skipped keys."
      )
    }
    return steps.isEmpty ? ["There was nothing to recover."] : steps
  }

  private static let splitWarning = "Make sure that they do not run elsewhere, or there will be two clusters."
}
#endif
