#if Tools
import ArgumentParser
import Shoal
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
      guard let status = MemberSelection.status(named: text) else {
        throw ValidationError("write \(MemberSelection.statusNames)")
      }
      return status
    })
  var statuses: [MemberStatus] = []

  @Flag(help: "Only members that get calls: the healthy ones that are not drained, or all if too few are healthy.")
  var available = false

  @Flag(help: "Keep the last trusted list: ignore failures that no other member confirms.")
  var trusted = false

  /// Returns the members that match.
  ///
  /// - Parameter includesDeparted: whether dead and left members match when no status is given.
  func select(from report: MembersReport, includesDeparted: Bool = false) -> (members: [MemberReport], isInPanic: Bool)
  {
    let selection = MemberSelection(
      tags: tags.map { ($0.name, $0.value) },
      statuses: statuses.isEmpty && !includesDeparted ? [.alive, .suspect] : statuses,
      isAvailable: available ? true : nil)
    let (members, isInPanic) = selection.apply(
      to: report.members.map(\.member), by: PoolRule(panicThreshold: report.panicThreshold ?? 0))
    let ids = Set(members.map(\.id))
    return (report.members.filter { ids.contains($0.id) }, isInPanic)
  }
}
#endif
