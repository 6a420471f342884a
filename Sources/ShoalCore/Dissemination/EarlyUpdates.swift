/// Updates that have overtaken what they build on: a change of a record that has not arrived yet, or a report about a
/// member whose join has not. Each broadcast tree takes its own path, and none is repeated after its acknowledgement, so
/// such updates are kept until they apply.
struct EarlyUpdates {
  struct Entry {
    let subject: NodeID
    /// The incarnation of the record that a change builds on; nil for an update that only needs its member to be known.
    let base: UInt64?
    let bytes: [UInt8]
    let origin: UpdateOrigin
    let arrivedAt: Instant
  }

  /// The most updates that are kept. The oldest is dropped first.
  static let limit = 256
  /// If what an update builds on has not arrived within this time, it was lost, and anti-entropy brings both.
  static let lifetime = Nanoseconds.seconds(2)

  private var entries: [Entry] = []

  mutating func keep(
    _ field: borrowing ReceivedField, about subject: NodeID, base: UInt64?, from origin: UpdateOrigin,
    in context: inout EngineContext
  ) {
    if entries.count >= Self.limit { drop(at: 0, in: &context) }
    var bytes: [UInt8] = []
    bytes.write(field.bytes)
    entries.append(Entry(subject: subject, base: base, bytes: bytes, origin: origin, arrivedAt: context.now))
  }

  /// Removes and returns the oldest update that need not wait any longer. Drops expired and outdated ones.
  mutating func takeReady(in context: inout EngineContext) -> Entry? {
    guard !entries.isEmpty else { return nil }
    while let first = entries.first, context.now.since(first.arrivedAt) >= Self.lifetime { drop(at: 0, in: &context) }
    defer { if entries.isEmpty { entries = [] } }
    while let place = entries.firstIndex(where: { !Self.isEarly($0.subject, base: $0.base, in: context) }) {
      let entry = entries[place]
      let known = context.members.find(entry.subject).map { context.members.record($0).incarnation }
      if entry.base == nil || entry.base == known { return entries.remove(at: place) }
      drop(at: place, in: &context)
    }
    return nil
  }

  static func isEarly(_ subject: NodeID, base: UInt64?, in context: borrowing EngineContext) -> Bool {
    guard let index = context.members.find(subject) else { return true }
    return context.members.record(index).incarnation < base ?? 0
  }

  private mutating func drop(at place: Int, in context: inout EngineContext) {
    if entries.remove(at: place).base != nil { context.counters.changesWithoutBase += 1 }
  }
}
