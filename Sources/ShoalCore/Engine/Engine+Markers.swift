/// Markers, by which operators trace gossip. A marker is a number in this member's record, and spreads as every other
/// change of the record does. Members of earlier releases pass it on without reading it.
extension Engine {
  /// Spreads a new marker.
  ///
  /// - Returns: the marker's number; nil while this process is not a member, is cut off, or must not refute its death yet.
  package mutating func spreadMarker(now: Now, into outbox: inout Outbox) -> UInt64? {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard context.phase == .admitted, mayChangeRecord else { return nil }
    let me = context.members.me
    context.publish(me.with(incarnation: me.incarnation + 1, marker: me.marker + 1), asChange: true)
    return me.marker + 1
  }

  /// When and how another member's marker arrived; nil when it has not arrived, or is no longer remembered.
  package func arrival(ofMarker marker: UInt64, from origin: NodeID) -> GossipTraceArrival? {
    context.traceArrivals.arrival(of: marker, from: origin)
  }
}
