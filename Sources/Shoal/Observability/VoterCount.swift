import ShoalCore

/// The voters of a quorum, counted by what they can do. The margin of health, its findings and `shoal safe` all use
/// this count.
package struct VoterCount: Sendable {
  /// The number of votes, free ones included.
  package var size: Int
  /// The number of voters in the cluster's settings. `size` is lower after `shoal recover`, and while servers that have
  /// left for good have no successors.
  package var wantedSize = 0
  /// The votes whose voters are absent or silent, by name if it is known.
  package var missing: [String]
  /// The number of votes among `missing` that have no voter, and wait for a server.
  var vacancies = 0
  /// Present voters that are new or have lost their state files, and have not been accepted by a coordinator since.
  package var blank: [String] = []
  /// Present voters that run without placement, in a cluster that has it. They keep no partition map.
  package var withoutPlacement: [String] = []
  /// Whether an operator has evicted all absent voters.
  var areEvicted = false
  /// Whether another member can replace a voter that is gone.
  package var isOpen = false
  /// Whether this process has been a member before its restart, and knows the voters from then.
  package var isRemembered = false

  package init(size: Int, missing: [String]) { (self.size, self.missing) = (size, missing) }

  var majority: Int { size / 2 + 1 }
  package var present: Int { size - missing.count }

  /// Whether the present voters can elect a coordinator.
  package var canElect: Bool {
    Turnout(voters: size, majority: majority, present: present, blank: blank.count).mayDecide
  }

  /// Whether the present voters can change the partition map.
  var canChangeMap: Bool { present - withoutPlacement.count >= majority }

  /// How many more voters may fail, whichever they are; negative if too few are left already.
  var margin: Int { present - Set(blank + withoutPlacement).count - majority }

  /// Why the quorum cannot do without a voter; nil if it can. With a setting of one or two voters, every restart costs
  /// the majority, so it is allowed while all are there.
  ///
  /// - Parameter name: the voter; nil for any.
  package func risk(ofLosing name: String?) -> String? {
    if max(size, wantedSize) <= 2, missing.isEmpty { return nil }
    if present - blank.count <= majority { return shortage }
    let keepsMap = name.map { !withoutPlacement.contains($0) } ?? true
    // Stores that lack their majority already get no worse, and restarts with placement are what mends them.
    guard keepsMap, canChangeMap, margin <= 0 else { return nil }
    return
      "the partition map needs a majority of the \(size) voters, and \(Self.sentence(withoutPlacement, "runs", "run")) without placement; add a server with --copies, or restart anyway, which stops the stores meanwhile"
  }

  private var shortage: String {
    if !missing.isEmpty {
      let names = missing.joined(separator: ", ")
      return "\(missing.count) of \(size) voters \(missing.count == 1 ? "is" : "are") down: \(names)"
    }
    return blank.isEmpty
      ? "the quorum has only \(size) of \(wantedSize) voters"
      : blankness
  }

  private var blankness: String {
    Self.sentence(blank, "has an empty disk or a new vote", "have empty disks or new votes")
  }

  private static func sentence(_ names: [String], _ singular: String, _ plural: String) -> String {
    "\(ClusterHealthInputs.list(names)) \(names.count == 1 ? singular : plural)"
  }
}

extension VoterCount {
  private typealias Finding = ClusterHealth.Finding

  static let recoveryHint = "If they are gone for good, run \"shoal recover\"."

  static func failures(_ count: Int) -> String {
    count == 0 ? "no failure" : count == 1 ? "1 more failure" : "\(count) more failures"
  }

  /// What is wrong with the voters, the worst first.
  ///
  /// - Parameter doubt: a sentence to add to the remedy for a lost quorum.
  func findings(hasStores: Bool, doubt: String?) -> [ClusterHealth.Finding] {
    guard canElect else { return [lostQuorum(hasStores: hasStores, doubt: doubt)] }
    let all = [missingFinding, placementFinding, blankFinding, sizeFinding].compactMap(\.self)
    return all.filter { $0.level == .failing } + all.filter { $0.level != .failing }
  }

  private var absence: String {
    let areDown = missing.count == 1 ? "voters is down" : "voters are down"
    return "\(missing.count) of \(size) \(areDown): \(ClusterHealthInputs.list(missing))."
  }

  private func lostQuorum(hasStores: Bool, doubt: String?) -> Finding {
    let needed = present < majority ? majority - present : 1
    let remedy =
      if missing.count == vacancies {
        "If the former disks are gone for good, run \"shoal recover\"."
      } else if missing.count == 1 {
        "Start \(blank.isEmpty ? "it" : missing[0]). If it is gone for good, run \"shoal recover\"."
      } else {
        "Start \(needed == 1 ? "one" : "\(needed)") of them. \(Self.recoveryHint)"
      }
    let loss = blank.isEmpty ? "" : " \(blankness), and cannot make up the majority."
    return Finding(
      level: .failing, cause: "Quorum lost. \(absence)\(loss)",
      effect: hasStores ? "There is no coordinator, and stores are unavailable." : "There is no coordinator.",
      remedy: remedy + (doubt.map { " \($0)" } ?? ""))
  }

  private var missingFinding: Finding? {
    guard !missing.isEmpty else { return nil }
    let remedy =
      switch (areEvicted, isOpen) {
      case (true, true): "Start another server for each evicted voter."
      case (true, false): "Start a server under the name of each evicted voter."
      case (false, true):
        "Start it again, or start another server, which replaces it as a voter after --voter-timeout."
      case (false, false): "Start \(missing.count == 1 ? "it" : "them") again."
      }
    let effect =
      if !canChangeMap { "Partitions get no new owners, and stores are unavailable." } else if margin > 0 {
        "The quorum tolerates \(Self.failures(margin))."
      } else { "One more failure loses the quorum." }
    // Until the vote has moved, the partition map has no majority. So the voter's return is the quickest remedy.
    let isNeeded = !canChangeMap && size - withoutPlacement.count >= majority
    return Finding(level: isNeeded ? .failing : .degraded, cause: absence, effect: effect, remedy: remedy)
  }

  private var placementFinding: Finding? {
    guard !withoutPlacement.isEmpty else { return nil }
    return Finding(
      level: canChangeMap ? .degraded : .failing,
      cause:
        "\(withoutPlacement.count) of \(size) voters run without placement: \(ClusterHealthInputs.list(withoutPlacement)).",
      effect: "Stores work only while a majority of the voters has placement (--copies) enabled.",
      remedy: isOpen
        ? "Start more agents with --copies; they then replace these voters."
        : "Start them with --copies, or name other voters.")
  }

  private var blankFinding: Finding? {
    guard !blank.isEmpty else { return nil }
    return Finding(
      level: .degraded,
      cause: "The \(blank.count == 1 ? "voter" : "voters") \(blankness).",
      effect: "Such a vote counts only once a coordinator has accepted it.",
      remedy: "That takes a few seconds. Stop no other voter until then.")
  }

  private var sizeFinding: Finding? {
    guard size < wantedSize else { return nil }
    return Finding(
      level: .degraded, cause: "The quorum has \(size) of \(wantedSize) voters.",
      effect: "It tolerates fewer failures than configured.",
      remedy: isOpen ? "Start more agents. They must be servers." : "Start the agents that --voter names.")
  }
}
