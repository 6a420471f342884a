package import ShoalCore

/// The members that one reader of events has been told of. Makes each event follow from those before it, so that the
/// reader's table is right with any key: NodeID, name or address.
package struct ReaderView {
  private enum Key: Hashable {
    case name(String)
    case address(Endpoint)
  }

  /// The living members, each as in its latest event.
  private(set) var living: [NodeID: Member] = [:]
  /// Members that have died or left, and are not reaped yet.
  private var ended: Set<NodeID>
  /// The living members under each name and address. Two members can share one until the older one is declared dead.
  private var holders: [Key: [NodeID]] = [:]
  /// Whether departed members are remembered. A client forgets them at once, so it cannot know whether a member that its
  /// reader does not have has ended before.
  private let knowsDeparted: Bool
  private var ready = Fifo<MeshEvent>()

  /// - Parameter departed: nil for a client.
  package init(living: [Member], departed: [NodeID]?) {
    (ended, knowsDeparted) = (Set(departed ?? []), departed != nil)
    for member in living { add(member) }
  }

  /// Returns the next event for the reader; nil when `follow` must be called first.
  package mutating func next() -> MeshEvent? { ready.popFirst() }

  /// Takes the next event of the reader's mailbox.
  package mutating func follow(_ event: MeshEvent) {
    switch event {
    case .joined(let member), .updated(let member), .suspected(let member), .recovered(let member):
      show(member, by: event)
    case .died(let member), .left(let member): end(member)
    case .reaped(let member):
      ended.remove(member.id)
      ready.append(event)
      repeatHolders(of: Self.keys(of: member), as: MeshEvent.updated)
    case .metadataChanged(let member), .responsivenessChanged(let member):
      if living[member.id] != member { show(member, by: .updated(member)) } else { living[member.id] = member }
      ready.append(event)
    case .admitted(let member): ready.append(living[member.id].map(MeshEvent.admitted) ?? event)
    case .snapshot, .isolated, .isolationEnded, .coordinatorChanged, .joinFailed, .stopped: ready.append(event)
    }
  }

  private mutating func show(_ member: Member, by event: MeshEvent) {
    let hadEnded = ended.contains(member.id)
    let before = remove(member.id)
    add(member)
    guard let before else { return ready.append(hadEnded ? .recovered(member) : .joined(member)) }
    let shown = Self.noting(before, in: member)
    switch (event, member.status) {
    case (.joined, _) where member == before: break
    case (.suspected, _): ready.append(.suspected(shown))
    case (.recovered, _): ready.append(.recovered(shown))
    case (_, before.status): ready.append(.updated(shown))
    case (_, let status): ready.append(status == .alive ? .recovered(shown) : .suspected(shown))
    }
    repeatHolders(of: shown.formerEndpoint.map { [.address($0)] } ?? [], as: MeshEvent.recovered)
  }

  /// Tells of a death or leave, unless the reader knows the end already. An eviction is told even after a death.
  private mutating func end(_ member: Member) {
    guard knowsDeparted || living[member.id] != nil else { return }
    guard ended.insert(member.id).inserted || member.leaveReason == .evicted else { return }
    let shown = Self.noting(remove(member.id), in: member)
    ready.append(member.status == .left ? .left(shown) : .died(shown))
    let former = shown.formerEndpoint.map { [Key.address($0)] } ?? []
    repeatHolders(of: Self.keys(of: member) + former, as: MeshEvent.recovered)
  }

  /// Repeats the living members under keys that the last event has removed from the reader's table.
  private mutating func repeatHolders(of keys: [Key], as event: (Member) -> MeshEvent) {
    for id in Set(keys.flatMap { holders[$0] ?? [] }).sorted() {
      if let member = living[id] { ready.append(event(member)) }
    }
  }

  private mutating func add(_ member: Member) {
    living[member.id] = member
    ended.remove(member.id)
    for key in Self.keys(of: member) { holders[key, default: []].append(member.id) }
  }

  private mutating func remove(_ id: NodeID) -> Member? {
    guard let member = living.removeValue(forKey: id) else { return nil }
    for key in Self.keys(of: member) {
      holders[key]?.removeAll { $0 == id }
      if holders[key]?.isEmpty == true { holders[key] = nil }
    }
    return member
  }

  private static func keys(of member: Member) -> [Key] { [.name(member.name), .address(member.endpoint)] }

  /// Returns the member, with its former address if it has moved since `before`.
  private static func noting(_ before: Member?, in member: Member) -> Member {
    guard let before, before.endpoint != member.endpoint else { return member }
    return member.moved(from: before)
  }
}
