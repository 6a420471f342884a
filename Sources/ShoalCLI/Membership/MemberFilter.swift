#if Tools
import ArgumentParser
import ShoalAdmin
import ShoalCore
import ShoalOptions

/// The options by which a command selects members.
struct MemberFilter: ParsableArguments {
  @Option(
    name: .customLong("tag"), parsing: .singleValue,
    help: ArgumentHelp("Only members with this tag; repeatable, and all must match.", valueName: "key=value"))
  var tags: [TagOption] = []

  @Option(
    name: .customLong("status"), parsing: .singleValue,
    help: ArgumentHelp(
      "Only members with this status: alive, suspect, dead or left; repeatable.",
      valueName: "status"),
    transform: { text in
      // Serf and Consul call dead members failed.
      let name = text.lowercased() == "failed" ? "dead" : text.lowercased()
      guard let status = [MemberStatus.alive, .suspect, .dead, .left].first(where: { $0.name == name }) else {
        throw ValidationError("write alive, suspect, dead or left")
      }
      return status
    })
  var statuses: [MemberStatus] = []

  /// Returns the members that match.
  ///
  /// - Parameter includesDeparted: whether dead and left members match when no status is given.
  func select(from members: [MemberReport], includesDeparted: Bool = false) -> [MemberReport] {
    members.filter { member in
      (statuses.isEmpty ? includesDeparted || member.status.isLiving : statuses.contains(member.status))
        && tags.allSatisfy { member.tags[$0.name] == $0.value }
    }
  }
}
#endif
