import Logging
package import ShoalCore
package import ShoalStore

/// How a member that leaves or drains hands its partitions and its vote to members that stay.
extension Mesh {
  /// Interval at which a member that leaves checks whether others have taken over.
  private static let handoverInterval = Duration.milliseconds(20)

  /// What a living member has not handed over yet, as this member sees it.
  package func handover(of member: Member) -> Handover {
    let (seats, hasVote) = driver.read { ($0.seatHolders, $0.hasVoteToHandOver(member.name)) }
    let map = driver.configuration.placement?.hasData == true ? placement.map : nil
    return Handover(of: member, in: map, among: members, seats: seats, hasVote: hasVote)
  }

  /// Waits until other members have taken over from this one, and logs what it leaves behind otherwise.
  func handOver(within limit: Duration) async {
    let end = clock.now + limit
    var rest = handover(of: myself)
    while rest.isPending, phase == .admitted, clock.now < end,
      (try? await clock.sleep(for: Self.handoverInterval)) != nil
    {
      rest = handover(of: myself)
    }
    guard rest.leavesSomethingBehind else { return }
    let isOnDisk = driver.configuration.entryStorage != nil
    driver.logger.warning(
      "this member leaves before others have taken over from it; start it again, and drain it before it leaves",
      metadata: [
        "partitions": "\(rest.partitions)", "onlyCopies": "\(rest.onlyCopies)", "vote": "\(rest.hasVote)",
        "entries": "\(isOnDisk ? "stay on its disk" : "end with its process")",
      ])
  }
}
