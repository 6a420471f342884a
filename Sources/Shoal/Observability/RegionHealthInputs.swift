import ShoalCore

/// What a member knows about problems with regions, for the health of its cluster.
struct RegionHealthInputs: Sendable {
  /// Regions that do not answer. Their members are not listed as silent.
  var unreachableRegions: [UnreachableRegion] = []
  /// Regions whose members were declared dead together. They are not listed as dead.
  var lost: [UnreachableRegion] = []

  /// The members without the tag `region`, if others have it.
  private var untagged: [String] = []
  /// Two names of regions that probably mean the same one.
  private var similar: (String, String)?

  /// Checks the members' tags `region` for gaps and for misspellings.
  mutating func checkTags(of members: [Member]) {
    let voting = members.filter { $0.role == .member }
    var seen: Set<UInt32> = [0]
    let names = voting.filter { seen.insert($0.location.region).inserted }.compactMap(\.region).sorted()
    guard !names.isEmpty else { return }
    untagged = voting.filter { $0.location.region == 0 }.map(\.name)
    for (place, name) in names.prefix(Self.comparedLimit).enumerated() where similar == nil {
      similar = names[..<place].first { Self.isTypo($0, of: name) }.map { ($0, name) }
    }
  }

  /// Most regions whose names are compared with each other.
  private static let comparedLimit = 64

  /// Whether two names differ only in case and signs, or in one letter that is left out or has changed places. A
  /// replaced letter or a digit does not count, as in `zone-a` and `zone-b`. Nor do short codes, as `aps1` and `apse1`.
  private static func isTypo(_ one: String, of other: String) -> Bool {
    let names = [one, other].map { Array($0.lowercased().filter { $0.isLetter || $0.isNumber }) }.sorted {
      $0.count < $1.count
    }
    let (short, long) = (names[0], names[1])
    guard short != long else { return !short.isEmpty }
    guard short.count >= 5, let place = short.indices.first(where: { short[$0] != long[$0] }), long[place].isLetter
    else { return false }
    var changed = long
    if short.count < long.count {
      changed.remove(at: place)
    } else if place + 1 < long.count {
      changed.swapAt(place, place + 1)
    }
    return changed == short
  }

  var tagFindings: [ClusterHealth.Finding] {
    let effect = "Votes and replicas may share a region, and fail together."
    let missing = ClusterHealth.Finding(
      level: .degraded,
      cause: "The tag \"region\" is missing at \(ClusterHealthInputs.list(untagged)), but other members have it.",
      effect: effect, remedy: "Set --tag region=NAME there.")
    let misspelt = similar.map {
      ClusterHealth.Finding(
        level: .degraded,
        cause: "The regions \"\($0)\" and \"\($1)\" have nearly equal names, but count as two regions.",
        effect: effect, remedy: "Spell the tag \"region\" in one way; \"shoal members\" shows it.")
    }
    return (untagged.isEmpty ? [] : [missing]) + [misspelt].compactMap(\.self)
  }

  /// One finding for each region that does not answer, or was declared dead.
  var findings: [ClusterHealth.Finding] {
    func members(_ cut: UnreachableRegion, _ one: String, _ several: String) -> String {
      cut.memberCount == 1 ? "The only member there \(one)" : "The \(cut.memberCount) members there \(several)"
    }
    let remedy = "Check the network between the regions; \"shoal rtt\" shows which links work."
    return unreachableRegions.map { cut in
      let effect =
        cut.isBypassed
        ? "Members of other regions still reach it, and relay messages."
        : "\(members(cut, "gets no new work, and is", "get no new work, and are")) declared dead if it lasts."
      return ClusterHealth.Finding(level: .degraded, cause: "\(cut).", effect: effect, remedy: remedy)
    }
      + lost.map { cut in
        ClusterHealth.Finding(
          level: .degraded, cause: "\(cut).",
          effect:
            "\(members(cut, "was", "were")) declared dead, and may have stopped, or run on as a separate cluster.",
          remedy: "Start them, or repair the network to that region; they then rejoin by themselves. "
            + "Run \"shoal evict NAME\" for each that is gone for good.")
      }
  }
}
