import Logging
import ShoalCore

/// What an operator can do when members are gone for good.
extension Mesh {
  /// Brings the cluster back into service without the members that are absent now, as `shoal recover
  /// --accept-data-loss` does. **Writes that only these members have are lost.**
  ///
  /// 1. A restarted member of a quorum that finds no other member starts the cluster alone.
  /// 2. If the living voters are no majority, they become the only voters, and the dead voters are evicted. Further
  ///    members get votes until the quorum has its configured size again. All partitions are reported as possibly
  ///    incomplete, since the living members cannot know what they have missed.
  /// 3. Partitions that wait for absent members restart; see `Placement.giveUpAbsentMembers()`.
  /// 4. Entries that members have set aside are written again, unless their keys have values. Deleted keys may return.
  ///
  /// A member without placement takes only the first two steps.
  ///
  /// Make sure that the absent members do not run. If they are only cut off, there are two clusters afterwards, each with
  /// a coordinator. Steps that are not needed are skipped, so the call can be repeated after an error.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` and the reason when a step fails.
  public func acceptDataLoss() async throws(MeshError) {
    if mayFoundAgain { try await perform(.found) }
    guard phase == .admitted else { throw MeshError(.notMember, name: myself.name) }
    if let lost = try await deadVoters() { try await formQuorum(without: lost) }
    guard placement.isEnabled else { return }
    if coordinator == nil { _ = await reign(above: 0, timeout: Self.recoveryPatience, in: events.makeAsyncIterator()) }
    try await placement.giveUpAbsentMembers()
    try await writeBackSetAside()
  }

  /// Longest wait for a coordinator, and for other members to write their entries again.
  private static let recoveryPatience = Duration.seconds(30)

  /// Whether this process finds no member of its cluster, and remembers a quorum from before its restart.
  package var mayFoundAgain: Bool { quorum != .none && driver.read { $0.findsNoMember } && !reignHistory.isEmpty }

  /// The places in the quorum whose voters are absent or silent, if they leave no majority; otherwise nil.
  package var lostVoters: [Seat]? {
    // An isolated member suspects no others, although none of them answers.
    let (size, lost) = (seats.count, isIsolated ? seats.filter { $0.name != myself.name } : missingVoters())
    return phase == .admitted && size > 0 && 2 * lost.count >= size ? lost : nil
  }

  /// Returns `lostVoters` once all of them are declared dead. An isolated member takes 30 s for that.
  private func deadVoters() async throws(MeshError) -> [Seat]? {
    let end = clock.now + Self.recoveryPatience * 2
    while let silent = lostVoters?.first(where: \.isPresent) {
      guard clock.now < end, (try? await clock.sleep(for: .milliseconds(200))) != nil else {
        throw MeshError(.operationRefused, "\(silent) is silent, but not declared dead; stop it, and try again")
      }
    }
    return lostVoters
  }

  /// The other members that have set entries aside.
  package func membersWithSetAsideEntries() async -> [Member] {
    let others = members.filter { $0.id != id && !$0.lacksPlacement }
    return await concurrently(others.indices) { number in
      await self.facts(of: others[number])?.setAsideFiles ?? 0 > 0 ? others[number] : nil
    }.compactMap(\.self)
  }

  private func formQuorum(without lost: [Seat]) async throws(MeshError) {
    guard let named = driver.read({ $0.namedCoordinator }).flatMap(member) else {
      throw MeshError(.nobodyEligible, name: myself.name)
    }
    guard named.id == id || named.release?.hasPrefix("0.3.") == false else {
      throw MeshError(.operationRefused, "\(named.name) would coordinate, but runs a release before 0.4; upgrade it")
    }
    let (events, before) = (events.makeAsyncIterator(), reignHistory.last?.reign.epoch ?? 0)
    if named.id == id { try await forceQuorum() } else { try await operate(.formQuorum, on: named) }
    guard await reign(above: before, timeout: Self.recoveryPatience, in: events) != nil else {
      throw MeshError(.operationRefused, "the remaining voters have elected no coordinator; run \"shoal status\"")
    }
    let names = Set(lost.compactMap(\.name))
    driver.logger.warning(
      "an operator has given up lost voters; their machines must not return with their old files",
      metadata: ["voters": "\(lost.map(\.description).joined(separator: ", "))"])
    for member in departed where member.status == .dead && names.contains(member.name) { try? await evict(member.id) }
  }

  /// Makes the living voters the only ones. This member must be next to coordinate.
  func forceQuorum() async throws(MeshError) {
    placement.expectForcedQuorum(true)
    do { try await perform(.formQuorum) } catch {
      placement.expectForcedQuorum(false)
      throw error
    }
  }

  private func writeBackSetAside() async throws(MeshError) {
    var others = await membersWithSetAsideEntries()
    for member in others { try await operate(.writeBack, on: member) }
    try await stores.writeBackSetAside()
    let end = clock.now + Self.recoveryPatience
    while let first = others.first {
      guard clock.now < end, (try? await clock.sleep(for: .milliseconds(200))) != nil else {
        throw MeshError(.operationRefused, "\(first.name) has not written all its entries again yet; see its log")
      }
      others = await membersWithSetAsideEntries()
    }
  }
}
