/// Redirects newcomers to other members.
///
/// ```
/// joiner ── hello ──────▶ busy member
/// joiner ◀── redirect ──  busy member          three members with their addresses
/// joiner ── hello ──────▶ the first of them that answers, which admits or redirects it
/// ```
extension AdmissionDesk {
  /// From this number of members on, the member list is worth fetching from the newcomer's own region.
  private static let membersForRedirectHome = 256

  /// Redirects the waiting newcomers of other regions to members of their own regions.
  func redirectHome(_ detector: FailureDetector, in context: inout Context) {
    guard context.hasRegions, context.uses(.joinRedirect), context.members.livingCount >= Self.membersForRedirectHome
    else { return }
    var groups: [(region: UInt32, ids: [StreamID])] = []
    for id in context.streams.waitingNewcomers {
      guard case .waiting(let newcomer) = context.streams[id] else { continue }
      let region = newcomer.record.location.region
      guard region != context.myRegion, detector.cuts[region] == nil else { continue }
      if let place = groups.firstIndex(where: { $0.region == region }) {
        groups[place].ids.append(id)
      } else {
        groups.append((region, [id]))
      }
    }
    // A few stay, so that a newcomer that cannot reach its own region is admitted in the end.
    for group in groups where context.random.below(16) > 0 {
      _ = redirect(group.ids, to: group.region, detector, in: &context)
    }
  }

  /// Redirects newcomers. False when this member knows no other member that could admit them.
  ///
  /// All newcomers together are sent to only a few members, so that each of these gets a whole batch to announce. Each
  /// redirect also names further members, in case the first one does not answer.
  ///
  /// - Parameter region: the region of these members; by default this member's own, if it has others.
  func redirect(_ ids: [StreamID], to region: UInt32? = nil, _ detector: FailureDetector, in context: inout Context)
    -> Bool
  {
    let burst = Int(Self.burst)
    var targets: [SlotIndex] = []
    let wanted = (ids.count + burst - 1) / burst
    // Draw a few more times than members are wanted, because draws may repeat.
    for _ in 0..<2 * wanted + 8 where targets.count < wanted {
      guard let target = drawTarget(in: region, detector, in: &context), !targets.contains(target) else { continue }
      targets.append(target)
    }
    guard !targets.isEmpty else { return false }
    for (position, id) in ids.enumerated() {
      context.counters.joinsRedirected += 1
      let start = context.outbox.bytes.count
      FrameHeader.redirect.write(to: &context.outbox.bytes)
      var named = [targets[position % targets.count]]
      for _ in 0..<8 where named.count < Self.redirectTargets {
        guard let other = drawTarget(in: region, detector, in: &context), !named.contains(other) else { continue }
        named.append(other)
      }
      for target in named { context.writeTarget(target) }
      context.outbox.streamActions.append(.write(id, start..<context.outbox.bytes.count))
      context.drop(id)
    }
    return true
  }

  private func drawTarget(in region: UInt32?, _ detector: FailureDetector, in context: inout Context) -> SlotIndex? {
    let drawn =
      if let region { context.members.randomLiving(inRegion: region, &context.random) } else { context.randomNear() }
    guard let target = drawn,
      context.members.isSettled(target, at: context.now),
      detector.suspicions[context.members.id(target)] == nil
    else {
      return nil
    }
    return target
  }
}

extension Context {
  fileprivate mutating func writeTarget(_ index: SlotIndex) {
    guard let endpoint = members.endpoint(index) else { return }
    outbox.bytes.writeField(FieldTag.target) {
      $0.write(members.id(index))
      endpoint.write(to: &$0)
    }
  }
}
