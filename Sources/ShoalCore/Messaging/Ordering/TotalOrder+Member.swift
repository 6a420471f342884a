/// What each member does in total order: receives numbered publications, asks for missing ones, and reports which it
/// has.
extension TotalOrder {
  /// Handles a message about total order. Messages of other epochs are ignored.
  mutating func received(_ message: TotalOrderMessage, epoch: UInt64, from peer: NodeID, now: Instant) {
    guard let followed, followed.epoch == epoch else { return }
    if peer == followed.sequencer {
      receivedFromSequencer(message, now: now)
    }
    if sequencer != nil { receivedAsSequencer(message, from: peer, now: now) }
    arm(now: now)
  }

  private mutating func receivedFromSequencer(_ message: TotalOrderMessage, now: Instant) {
    switch message {
    case .collect: tellSequencer(.holdings(holdings))
    case .opening(let opening): open(opening, now: now)
    // A new coordinator asks this member for publications that the coordinator lacks.
    case .fetch(let after): if sequencer == nil { answerFetch(after: after) }
    case .entries(let entries): if sequencer == nil { take(entries, now: now) }
    case .busy: pause()
    case .settled(let upTo, let holders): settle(upTo: upTo, holders: holders, now: now)
    case .mark(let stable, let top): mark(stable: stable, top: top, now: now)
    case .attend, .holdings, .submission, .held: break
    }
  }

  var holdings: OrderedLogSummary { OrderedLogSummary(history: history, begin: begin, base: log.base, top: log.top) }

  private mutating func answerFetch(after: UInt64) {
    guard after >= log.base else { return }
    tellSequencer(.entries(log.batch(after: after, bytes: TotalOrderSettings.batchBytes)))
  }

  // MARK: Continuing the order under a new coordinator

  private mutating func open(_ opening: SequencerStart, now: Instant) {
    guard let followed, opening.history.last == followed, sequencer == nil else { return }
    heldDelay = TotalOrderSettings.heldDelay(members: opening.members)
    let isInPlace = opening.history.contains(log.top, of: history.last) && log.top >= opening.base
    if history.isEmpty {
      beginAnew(behind: opening.top)
    } else if !isInPlace, log.top <= opening.top || !isInstalled {
      breakOff()
      beginAnew(behind: opening.top)
    }
    if !isInstalled { inherited = opening.top }
    history = opening.history
    knownTop = max(knownTop, opening.top)
    scheduleHeld(now: now)
    fetch()
    submit()
  }

  /// Starts an empty log of ordered publications after number `top`. This member gets no earlier publications.
  mutating func beginAnew(behind top: UInt64) {
    log = TotalOrderLog(base: top)
    begin = top + 1
    delivered = top
    stable = top
    knownTop = top
    early = [:]
    earlyCost = 0
  }

  /// Leaves the total order, which this member cannot continue. Tells the application, and all tasks with waiting
  /// publications.
  mutating func breakOff() {
    effects.append(.broken(epoch: history.last?.epoch ?? 0, number: delivered))
    var settled: [Submissions.Settled] = []
    submissions.breakOff(into: &settled)
    effects += settled.map { .settled($0) }
  }

  // MARK: Receiving numbered publications

  /// Handles a publication that the sequencer has numbered. It may have come through relays.
  mutating func arrived(_ entry: TotalOrderPublication, reign: SequencerTerm, stable: UInt64, now: Instant) {
    guard sequencer == nil else { return }
    guard isInstalled, reign == followed else { return }
    note(stable: stable)
    knownTop = max(knownTop, entry.number)
    if entry.number == log.top + 1, hasRoom {
      append(entry, now: now)
      takeEarly(now: now)
    } else if entry.number > log.top, early[entry.number] == nil, earlyCost + entry.cost <= settings.limit {
      early[entry.number] = entry
      earlyCost += entry.cost
    }
    submit()
    arm(now: now)
  }

  private mutating func take(_ entries: [TotalOrderPublication], now: Instant) {
    guard isInstalled else { return }
    let before = log.top
    for entry in entries where entry.number == log.top + 1 && hasRoom { append(entry, now: now) }
    takeEarly(now: now)
    guard log.top > before else { return }
    fetch()
    submit()
  }

  mutating func append(_ entry: TotalOrderPublication, now: Instant) {
    log.append(entry)
    if entry.publisher == identity {
      idleTicks = 0
      var settled: [Submissions.Settled] = []
      submissions.place(entry.publisherNumber, at: log.top, into: &settled)
      effects += settled.map { .settled($0) }
    }
    scheduleHeld(now: now)
  }

  private mutating func takeEarly(now: Instant) {
    guard !early.isEmpty else { return }
    while hasRoom, let entry = early.removeValue(forKey: log.top + 1) {
      earlyCost -= entry.cost
      append(entry, now: now)
    }
    let past = early.keys.filter { $0 <= log.top }
    for number in past { earlyCost -= early.removeValue(forKey: number)?.cost ?? 0 }
  }

  /// Asks the sequencer for missing publications.
  private mutating func fetch() {
    guard isInstalled, sequencer == nil, log.top < knownTop, hasRoom else { return }
    tellSequencer(.fetch(after: log.top))
  }

  // MARK: Reporting which publications have arrived

  private mutating func mark(stable: UInt64, top: UInt64, now: Instant) {
    // The sequencer counts this member in. But its `opening` message, which tells where the order continues, was lost
    // or came too early. So ask for it again.
    guard isInstalled else { return tellSequencer(.attend) }
    note(stable: stable)
    knownTop = max(knownTop, top)
    scheduleHeld(now: now)
  }

  private mutating func note(stable news: UInt64) {
    guard news > stable else { return }
    stable = news
    trim()
  }

  mutating func scheduleHeld(now: Instant) {
    if heldDue == nil { heldDue = now + heldDelay }
  }

  mutating func tellHeld() {
    guard isInstalled else { return }
    tellSequencer(.held(TotalOrderReceivedRange(begin: begin, top: log.top, awaits: submissions.firstPlaced ?? 0)))
  }

  // MARK: Publishing to totally ordered topics

  /// Publishes to a totally ordered topic.
  ///
  /// - Returns: false when too many bytes of this member's publications wait already.
  mutating func publish(
    _ payload: [UInt8], message: UInt64, to topic: Topic, correlation: CorrelationID, context: MessageTraceContext,
    members: [NodeID], now: Instant
  ) -> Bool {
    guard
      submissions.add(
        message: message, to: topic, by: identity, correlation: correlation, context: context, payload: payload,
        recipients: members) != nil
    else { return false }
    attend()
    submit()
    arm(now: now)
    return true
  }

  /// Sends waiting publications to the sequencer, once it is known which of them earlier sequencers have numbered.
  mutating func submit() {
    guard isInstalled, !isPaused, submissions.hasUnsent, log.top >= inherited else { return }
    while let (entry, previous) = submissions.takeNext() { tellSequencer(.submission(entry, previous: previous)) }
  }

  /// Cancels a publication that no task waits for any more. Returns false if it was sent to a sequencer, because it may
  /// have a place in the order.
  mutating func withdraw(message: UInt64) -> Bool {
    var settled: [Submissions.Settled] = []
    defer { effects += settled.map { .settled($0) } }
    return submissions.withdraw(message: message, into: &settled)
  }

  private mutating func settle(upTo number: UInt64, holders: [TotalOrderLogHolder], now: Instant) {
    guard isInstalled else { return }
    var settled: [Submissions.Settled] = []
    submissions.settle(upTo: number, holders: holders, into: &settled)
    effects += settled.map { .settled($0) }
    if submissions.firstPlaced != nil { scheduleHeld(now: now) }
  }

  /// Handles a message about total order that was not delivered. Publishing pauses if it was for the sequencer.
  mutating func notTaken(by peer: NodeID, now: Instant) {
    guard peer == followed?.sequencer else { return }
    pause()
    arm(now: now)
  }

  private mutating func pause() {
    submissions.rewind()
    isPaused = true
  }

  mutating func tickMember(now: Instant) {
    isPaused = false
    idleTicks = submissions.isWaiting ? idleTicks + 1 : 0
    if idleTicks >= TotalOrderSettings.idleTicks {
      idleTicks = 0
      submissions.rewind()
    }
    attend()
    fetch()
    submit()
    if submissions.firstPlaced != nil { tellHeld() }
  }
}
