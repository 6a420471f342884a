package import ShoalCore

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
    try await recoverQuorum()
    guard placement.isEnabled else { return }
    if coordinator == nil { _ = await reign(above: 0, timeout: Self.recoveryPatience, in: events.makeAsyncIterator()) }
    try await placement.giveUpAbsentMembers()
    try await writeBackSetAside()
  }

  /// The other members that have set entries aside.
  package func membersWithSetAsideEntries() async -> [Member] {
    let others = members.filter { $0.id != id && !$0.lacksPlacement }
    return await concurrently(others.indices) { number in
      await self.facts(of: others[number])?.setAsideFiles ?? 0 > 0 ? others[number] : nil
    }.compactMap(\.self)
  }

  private func writeBackSetAside() async throws(MeshError) {
    var others = await membersWithSetAsideEntries()
    for member in others { try await operate(.writeBack, on: member) }
    try await stores.writeBackSetAside()
    let end = clock.now + Self.recoveryPatience
    while let first = others.first {
      guard clock.now < end, (try? await clock.sleep(for: .milliseconds(200))) != nil else {
        throw MeshError(.operationRefused, "\(first.name) has not restored all its entries yet; see its log")
      }
      others = await membersWithSetAsideEntries()
    }
  }
}
