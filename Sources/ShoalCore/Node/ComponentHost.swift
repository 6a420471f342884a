/// The components of one node (state machines that run beside membership), each with its own context.
struct ComponentHost {
  private struct Resident {
    var component: any Component
    let name: String
    /// Whether the component is a `RecordPersisting`.
    let keepsRecords: Bool
    var context: ComponentContext
    /// Whether the component has had input since its last `finishStep`.
    var isInStep = false

    /// The places of the messages that may be sent.
    ///
    /// - Parameter isByReceiver: whether the messages to each receiver follow each other. Receivers then have the order
    ///   of their first messages.
    func sendable(isByReceiver: Bool) -> [Int] {
      let (messages, written) = (context.messages, context.writtenVersion)
      guard isByReceiver, messages.count > 2 else { return messages.indices.filter { messages[$0].after <= written } }
      // Links each message to the next one for its receiver.
      var (next, firsts) = ([Int?](repeating: nil, count: messages.count), [NodeID: Int](minimumCapacity: 8))
      for place in messages.indices.reversed() where messages[place].after <= written {
        next[place] = firsts.updateValue(place, forKey: messages[place].receiver)
      }
      var places: [Int] = []
      places.reserveCapacity(messages.count)
      for first in firsts.values.sorted() { places += sequence(first: first) { next[$0] } }
      return places
    }

    mutating func call(
      now: Instant, isCoordinating: Bool, _ body: (inout any Component, inout ComponentContext) -> Void
    ) {
      context.time = now
      context.isCoordinating = isCoordinating
      body(&component, &context)
      isInStep = !keepsRecords
    }
  }

  private var residents: [Resident]
  /// The names of the residents, in their order. Searching the residents would copy each of them.
  private var names: [String] = []
  private var packer = MessagePacker()
  private let identity: NodeID
  private let keepsStates: Bool
  /// The place of the election strategy among the residents, with its latest input and output.
  private var election: (index: Int, candidacy: Candidacy?, mandate: Mandate?)?
  /// Whether this member is the coordinator now. Each component learns it when it is called.
  var isCoordinating = false
  var networkProvenUntil = Instant.zero {
    didSet {
      guard networkProvenUntil != oldValue else { return }
      for index in residents.indices { residents[index].context.networkProvenUntil = networkProvenUntil }
    }
  }
  /// The engine's `voterChanges` when components were last told of the voters.
  private(set) var voterChanges: UInt32 = 0
  /// This machine's clock, in milliseconds since 1970, as components see it during a call.
  var wallMilliseconds: UInt64 = 0 {
    didSet { for index in residents.indices { residents[index].context.wallMilliseconds = wallMilliseconds } }
  }

  /// First number for messages of components, so that their outcomes are told apart from those of broadcasts.
  static let firstNumber: UInt64 = 1 << 62

  /// - Parameter states: what components had saved, by component name; nil without a state file.
  init(
    _ components: [any Component], at identity: NodeID, randomSeed: UInt64, states: [String: PersistedComponentData]?,
    messageLimit: Int
  ) {
    self.identity = identity
    keepsStates = states != nil
    residents = components.enumerated().map { index, component in
      var component = component
      let memory = states?[type(of: component).name]
      if let state = memory?.state { component.restore(state) }
      if let records = memory?.records, !records.isEmpty, var keeper = component as? any RecordPersisting {
        keeper.restore(records)
        component = keeper
      }
      let number = Self.firstNumber + 1 + 2 * UInt64(index)
      return Resident(
        component: component, name: type(of: component).name, keepsRecords: component is any RecordPersisting,
        context: ComponentContext(
          nodeID: identity, randomSeed: StableHash.combine(randomSeed, number), firstNumber: number,
          stride: 2 * UInt64(components.count)))
    }
    names = residents.map(\.name)
    for index in residents.indices { residents[index].context.messageLimit = messageLimit }
    election = components.firstIndex { $0 is any Election }.map { ($0, nil, nil) }
  }

  var isEmpty: Bool { residents.isEmpty }

  /// Whether the election strategy has yet to learn of this candidacy.
  func isNew(_ candidacy: @autoclosure () -> Candidacy?) -> Bool {
    election != nil && election?.candidacy != candidacy()
  }

  /// Whether `finishStep`, `takeMessages` or `takeStates` have anything to do.
  var hasWork: Bool { residents.indices.contains { hasStep($0) || hasUnwritten($0) || hasSendable($0) } }

  // These functions take an index, because a computed property of `Resident` would copy the whole resident.

  private func hasStep(_ index: Int) -> Bool { residents[index].isInStep || !residents[index].context.requests.isEmpty }

  private func hasUnwritten(_ index: Int) -> Bool {
    residents[index].context.unwritten != nil || !residents[index].context.unwrittenRecords.isEmpty
      || residents[index].context.unwrittenLog != nil
  }

  /// Whether messages may be sent, because the state before them is on disk.
  private func hasSendable(_ index: Int) -> Bool {
    let (messages, written) = (residents[index].context.messages, residents[index].context.writtenVersion)
    return messages.indices.contains { messages[$0].after <= written }
  }

  var nextDeadline: Instant? { residents.indices.reduce(nil) { .earlier($0, residents[$1].context.wakeTime) } }

  mutating func follow(_ event: EngineEvent, peers: [NodeID], seats: SeatHolders?, now: Instant) {
    let event = MeshEvent(event)
    for index in residents.indices {
      residents[index].context.peers = peers
      residents[index].context.seats = seats
      if !residents[index].keepsRecords, let member = event.member { residents[index].context.directory.follow(member) }
      if case .coordinatorChanged(let reign) = event { residents[index].context.coordinator = reign }
      residents[index].call(now: now, isCoordinating: isCoordinating) { $0.follow(event, in: &$1) }
    }
  }

  /// Tells components that a vote has moved, which no event reports. A `RecordPersisting` is woken at the coordinator,
  /// because the answers that it has may now be a majority.
  mutating func follow(_ seats: SeatHolders?, after changes: UInt32, now: Instant) {
    voterChanges = changes
    for index in residents.indices where residents[index].context.seats != seats {
      residents[index].context.seats = seats
      if isCoordinating, residents[index].keepsRecords { residents[index].context.wakeTime = now }
    }
  }

  /// Tells components of votes that were cast without the state files of their names.
  mutating func noteVotes(isOwnBlank: Bool, isMajorityBlank: Bool) {
    for index in residents.indices {
      residents[index].context.hasBlankVote = isOwnBlank
      residents[index].context.isElectedByBlankMajority = isMajorityBlank
    }
  }

  /// Passes a message to the component that it names. Without that component, the message is dropped.
  mutating func received(_ message: Message, from sender: NodeID, now: Instant) {
    guard let index = names.firstIndex(of: message.name) else { return }
    residents[index].call(now: now, isCoordinating: isCoordinating) { component, context in
      var payload: [UInt8] = []
      for place in 0..<message.count {
        message.read(place, into: &payload)
        component.receive(payload, from: sender, in: &context)
      }
    }
  }

  mutating func finished(_ number: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, now: Instant) {
    guard !residents.isEmpty else { return }
    let index = Int((number - Self.firstNumber) / 2 % UInt64(residents.count))
    guard outcome != .delivered || !residents[index].keepsRecords else { return }
    residents[index].call(now: now, isCoordinating: isCoordinating) {
      $0.finished(number, to: receiver, outcome, in: &$1)
    }
  }

  mutating func advance(to now: Instant) {
    for index in residents.indices {
      guard let due = residents[index].context.wakeTime, due <= now else { continue }
      residents[index].context.wakeTime = nil
      residents[index].call(now: now, isCoordinating: isCoordinating) { $0.wake(in: &$1) }
    }
  }

  func component<Kind: Component>(_ type: Kind.Type) -> Kind? {
    residents.lazy.compactMap { $0.component as? Kind }.first
  }

  /// Runs `body` with this node's component of the given type. Returns nil when the node has no such component.
  mutating func call<Kind: Component, Result>(
    _ type: Kind.Type, now: Instant, _ body: (inout Kind, inout ComponentContext) -> Result
  ) -> Result? {
    for index in residents.indices {
      guard var component = residents[index].component as? Kind else { continue }
      // The component is taken out of the list during the call. Otherwise, each change would copy it.
      residents[index].component = ComponentPlaceholder()
      residents[index].context.time = now
      residents[index].context.isCoordinating = isCoordinating
      residents[index].isInStep = !residents[index].keepsRecords
      defer { residents[index].component = component }
      return body(&component, &residents[index].context)
    }
    return nil
  }

  /// Lets the components that had input finish their step. Returns what they ask of the membership engine.
  mutating func finishStep(_ candidacy: Candidacy?, now: Instant, into outbox: inout Outbox) -> [ComponentRequest] {
    var requests: [ComponentRequest] = []
    for index in residents.indices where hasStep(index) || index == election?.index && isNew(candidacy) {
      residents[index].call(now: now, isCoordinating: isCoordinating) { $0.finishStep(in: &$1) }
      if index == election?.index, let candidacy, var strategy = residents[index].component as? any Election {
        residents[index].component = ComponentPlaceholder()
        let mandate = strategy.mandate(for: candidacy, in: &residents[index].context)
        residents[index].component = strategy
        if mandate != election?.mandate { requests.append(.coordinate(mandate)) }
        election = (index, candidacy, mandate)
      }
      residents[index].isInStep = false
      let name = names[index]
      requests += exchange(&residents[index].context.requests, with: [])
      for value in exchange(&residents[index].context.results, with: []) {
        outbox.results.append(ComponentResult(component: name, value: value))
      }
      for warning in exchange(&residents[index].context.warnings, with: []) {
        outbox.warnings.append(.component(name: name, warning: warning))
      }
    }
    return requests
  }

  /// Removes and returns the messages that components may send now, in order for each receiver. A `RecordPersisting`
  /// needs no outcome for each message, so its small messages to one receiver form batches.
  mutating func takeMessages() -> [(message: Message, receiver: NodeID, awaitsOutcome: Bool)] {
    var taken: [(message: Message, receiver: NodeID, awaitsOutcome: Bool)] = []
    for index in residents.indices where !residents[index].context.messages.isEmpty {
      let (name, packs) = (names[index], residents[index].keepsRecords)
      var latest: NodeID?
      func finishBatch() { if let latest, let batch = packer.take() { taken.append((batch, latest, false)) } }
      for place in residents[index].sendable(isByReceiver: packs) {
        let (number, _, receiver, _) = residents[index].context.messages[place]
        let payload = exchange(&residents[index].context.messages[place].payload, with: [])
        let correlation = CorrelationID(high: identity.high, low: number)
        if packs, receiver == latest, packer.accepts(.component, name: name, bytes: payload.count) {
          if packer.isFull { finishBatch() }
          packer.append(payload, number: number, correlation: correlation)
          residents[index].context.reuse(payload)
          continue
        }
        finishBatch()
        let message = Message(.component, number: number, correlation: correlation, name: name, payload: payload)
        taken.append((message, receiver, !packs))
        packer.follow(message)
        latest = receiver
      }
      finishBatch()
      residents[index].context.endStep()
    }
    return taken
  }

  /// Removes and returns the states that are to be written to disk. Without a state file, they count as written.
  mutating func takeStates(now: Instant) -> [ComponentStateChange] {
    var taken: [ComponentStateChange] = []
    for index in residents.indices where hasUnwritten(index) {
      let context = residents[index].context
      residents[index].context.unwritten = nil
      residents[index].context.unwrittenRecords = []
      let state = ComponentStateChange(
        name: residents[index].name, version: context.stateVersion, state: context.unwritten,
        records: context.unwrittenRecords, log: residents[index].context.unwrittenLog.take())
      if keepsStates { taken.append(state) } else { written(state.version, of: state.name, now: now) }
    }
    return taken
  }

  /// Notes that a component's state is on disk, up to this version. A component that saves single records is woken, to
  /// continue what has waited for the disk.
  mutating func written(_ version: UInt64, of name: String, now: Instant) {
    guard let index = names.firstIndex(of: name) else { return }
    let before = residents[index].context.writtenVersion
    residents[index].context.writtenVersion = max(before, version)
    residents[index].isInStep = !residents[index].keepsRecords
    guard residents[index].keepsRecords, version > before else { return }
    // Answers wait for the disk, and a timer would delay them by up to a millisecond more. But timeouts that are due
    // already are left to the timer: after a stall of this process, the driver first reads what has arrived.
    guard residents[index].context.wakeTime.map({ $0 > now }) ?? true else { return }
    residents[index].context.wakeTime = nil
    residents[index].call(now: now, isCoordinating: isCoordinating) { $0.wake(in: &$1) }
  }

  mutating func stop() { (residents, names, election) = ([], [], nil) }
}

/// Takes a component's place in the list while the component itself is being called.
private struct ComponentPlaceholder: Component {
  static let name = ""

  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {}
  mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {}
}
