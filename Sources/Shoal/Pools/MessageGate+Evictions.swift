import ShoalCore

extension MessageGate {
  /// Asks a member which of some departed members were evicted. Returns none if it does not answer.
  func evicted(among ids: [NodeID], asking peer: Member, timeout: Duration) async -> [NodeID] {
    guard !peer.record.predatesPools else { return [] }
    let request = Draft(
      kind: .request, peer: peer.id, lane: .replies, name: Message.evictedName, payload: NodeID.bytes(of: ids))
    let asked = Set(ids)
    return NodeID.list(in: (try? await ask(request, timeout: timeout)) ?? []).filter(asked.contains)
  }
}
