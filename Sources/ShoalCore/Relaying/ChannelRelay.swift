/// Carries connections for messages through a third member, the helper, while the link between two members is broken.
///
/// ```
/// dialler ── relay(target), hello ──▶ helper ── relayed(dialler) with the hello ──▶ target
/// dialler ◀═══════════ frames ══════▶ helper ◀═══════════ frames ═════════════════▶ target
/// ```
/// The helper joins two encrypted connections, and copies frames between them. To both ends this is one more connection
/// of their session, so messages stay in order and arrive once. When either connection ends, the helper closes the other.
struct ChannelRelay {
  /// A connection to a helper that this member is making, in order to reach `target`.
  private struct Dial {
    let id: StreamID
    let helper: NodeID
    let target: NodeID
  }

  /// One of the two connections that a helper joins.
  private struct Leg {
    let id: StreamID
    let peer: NodeID
    /// Bytes written since the connection last took data without buffering it; nil while it does.
    var backlog: Int?
  }

  /// Two connections that this member joins as a helper.
  private struct Splice {
    var inbound: Leg
    var onward: Leg
    /// The dialler's hello, while it waits for the onward connection.
    var hello: [UInt8]?
    /// Whether the onward connection is ready.
    var isOpen = false
    /// Whether the target was sent the hello, so that frames are copied both ways.
    var isJoined = false
    var usedAt: Instant

    func has(_ id: StreamID) -> Bool { inbound.id == id || onward.id == id }
  }

  /// Most connections that a member relays at a time. Further requests are refused, and their members ask other helpers.
  static let spliceLimit = 128
  /// Most bytes that may wait at a helper for slow connections, over all of them. A connection that exceeds it is closed.
  static let backlogLimit = 32 << 20
  /// Time without any frame after which a helper closes a relayed connection.
  private static let idleTime = Nanoseconds.seconds(60)
  /// Longest hello that a helper keeps, in bytes. A longer one ends the connection.
  private static let helloLimit = 1_024

  private var dials: [Dial] = []
  private var splices: [Splice] = []
  /// Whether this member's messages to some member have needed a helper for several seconds.
  private var hasBrokenLink = false

  /// Number of connections that this member relays for others.
  var spliceCount: Int { splices.count }

  // MARK: Reaching a member through a helper

  /// Connects to a helper. `Outbox.handovers` reports the connection to the target, or a failure.
  mutating func dial(_ target: NodeID, via helper: NodeID, in context: inout EngineContext) {
    dials.removeAll { dial in
      if dial.target == target { context.drop(dial.id) }
      return dial.target == target
    }
    guard let id = connect(to: helper, in: &context) else { return context.outbox.handovers.append(.failed(target)) }
    dials.append(Dial(id: id, helper: helper, target: target))
  }

  private func connect(to peer: NodeID, in context: inout EngineContext) -> StreamID? {
    guard peer != context.members.me.id, context.members.isLiving(peer),
      let endpoint = context.members.find(peer).flatMap({ context.members.endpoint($0) })
    else { return nil }
    let id = context.streams.drawID()
    context.outbox.streamActions.append(.dial(id, endpoint, expected: peer))
    return id
  }

  mutating func note(hasBrokenLink: Bool) { self.hasBrokenLink = hasBrokenLink }

  /// Tells all members through this member's record whether it has a broken link, so that each can report it.
  func publishBrokenLink(in context: inout EngineContext) {
    let me = context.members.me
    guard hasBrokenLink != me.flags.contains(.hasBrokenLink) else { return }
    context.publish(
      me.with(incarnation: me.incarnation + 1, flags: me.flags.symmetricDifference(.hasBrokenLink)), asChange: true)
  }

  // MARK: Helping two other members

  /// Handles a member's request to connect it to a target.
  mutating func serve(_ id: StreamID, of dialler: NodeID, to target: NodeID, in context: inout EngineContext) {
    guard context.phase == .admitted, splices.count < Self.spliceLimit, context.members.isLiving(dialler),
      target != dialler, let onward = connect(to: target, in: &context)
    else {
      context.counters.relaysRefused += 1
      return context.drop(id)
    }
    context.counters.relaysServed += 1
    context.streams[id] = nil
    splices.append(
      Splice(inbound: Leg(id: id, peer: dialler), onward: Leg(id: onward, peer: target), usedAt: context.now))
  }

  /// Passes the dialler's hello on, once it has arrived and the connection to the target is ready.
  private mutating func introduce(_ position: Int, in context: inout EngineContext) {
    let splice = splices[position]
    guard splice.isOpen, let hello = splice.hello else { return }
    context.write(.relayed(from: splice.inbound.peer), on: splice.onward.id) { $0 += hello }
    (splices[position].hello, splices[position].isJoined) = (nil, true)
  }

  /// Closes relayed connections that are idle, or whose members are gone.
  mutating func tidy(in context: inout EngineContext) {
    for position in splices.indices.reversed() {
      let splice = splices[position]
      let areLiving = context.members.isLiving(splice.inbound.peer) && context.members.isLiving(splice.onward.peer)
      if !areLiving || context.now.since(splice.usedAt) > Self.idleTime { end(position, in: &context) }
    }
  }

  private mutating func end(_ position: Int, besides closed: StreamID? = nil, in context: inout EngineContext) {
    let splice = splices.remove(at: position)
    for id in [splice.inbound.id, splice.onward.id] where id != closed { context.drop(id) }
  }

  mutating func stop(in context: inout EngineContext) {
    for dial in dials { context.drop(dial.id) }
    dials = []
    while !splices.isEmpty { end(0, in: &context) }
  }

  // MARK: Events of connections
  //
  // Each method returns whether the connection belongs to the relay.

  mutating func opened(_ id: StreamID, in context: inout EngineContext) -> Bool {
    if let position = dials.firstIndex(where: { $0.id == id }) {
      let dial = dials.remove(at: position)
      context.write(.relay(to: dial.target), on: id)
      context.outbox.handovers.append(.opened(id, dial.target, via: dial.helper))
      return true
    }
    guard let position = splices.firstIndex(where: { $0.has(id) }) else { return false }
    splices[position].isOpen = true
    introduce(position, in: &context)
    return true
  }

  mutating func received(_ frame: RawSpan, on id: StreamID, in context: inout EngineContext) -> Bool {
    guard let position = splices.firstIndex(where: { $0.has(id) }) else { return false }
    let isInbound = splices[position].inbound.id == id
    splices[position].usedAt = context.now
    if splices[position].isJoined {
      copy(frame, at: position, to: isInbound ? \.onward : \.inbound, in: &context)
    } else if isInbound, splices[position].hello == nil, frame.byteCount <= Self.helloLimit {
      var hello: [UInt8] = []
      hello.write(frame)
      splices[position].hello = hello
      introduce(position, in: &context)
    } else {
      end(position, in: &context)
    }
    return true
  }

  private mutating func copy(
    _ frame: RawSpan, at position: Int, to leg: WritableKeyPath<Splice, Leg>, in context: inout EngineContext
  ) {
    if let backlog = splices[position][keyPath: leg].backlog {
      splices[position][keyPath: leg].backlog = backlog + frame.byteCount
      let all = splices.reduce(0) { $0 + ($1.inbound.backlog ?? 0) + ($1.onward.backlog ?? 0) }
      guard all <= Self.backlogLimit else { return end(position, in: &context) }
    }
    let start = context.outbox.bytes.count
    context.outbox.bytes.write(frame)
    context.outbox.hasMessageFrames = true
    context.outbox.streamActions.append(.write(splices[position][keyPath: leg].id, start..<context.outbox.bytes.count))
  }

  mutating func closed(_ id: StreamID, in context: inout EngineContext) -> Bool {
    if let position = dials.firstIndex(where: { $0.id == id }) {
      context.outbox.handovers.append(.failed(dials.remove(at: position).target))
      return true
    }
    guard let position = splices.firstIndex(where: { $0.has(id) }) else { return false }
    end(position, besides: id, in: &context)
    return true
  }

  mutating func writable(_ id: StreamID, _ isWritable: Bool) {
    guard let position = splices.firstIndex(where: { $0.has(id) }) else { return }
    let leg: WritableKeyPath<Splice, Leg> = splices[position].inbound.id == id ? \.inbound : \.onward
    splices[position][keyPath: leg].backlog = isWritable ? nil : splices[position][keyPath: leg].backlog ?? 0
  }
}
