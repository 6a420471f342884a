import ShoalCore

/// What a member knows about problems with regions, for the health of its cluster.
struct RegionFacts: Sendable {
  /// Regions that do not answer. Their members are not listed as silent.
  var cuts: [RegionCut] = []
  /// Regions whose members were declared dead together. They are not listed as dead.
  var lost: [RegionCut] = []
  /// Problems with the regions that are the homes of stores.
  var homeFindings: [ClusterHealth.Finding] = []

  /// One finding for each region that does not answer, or was declared dead.
  var findings: [ClusterHealth.Finding] {
    func members(_ cut: RegionCut, _ one: String, _ several: String) -> String {
      cut.memberCount == 1 ? "The only member there \(one)" : "The \(cut.memberCount) members there \(several)"
    }
    let remedy = "Look at the network between the regions; \"shoal rtt\" shows which ways work."
    return cuts.map { cut in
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
          remedy: "Start them, or repair the network to that region; they then rejoin by themselves.")
      }
  }
}
