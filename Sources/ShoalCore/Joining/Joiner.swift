/// The joining process's side of a join, once `SeedSearch` has connected it to a member. `JoinAcceptor` is the other side.
///
/// ```
/// idle ── hello ─▶ asking ── check ─▶ checked ── admitted ─▶ downloading ── last page ─▶ idle
///                    │                                           ╰─ all sources fail ─▶ waiting ── repair ─▶ idle
///                    ╰─── refused, or the connection ends: `SeedSearch` finds the next member
/// ```
/// The admitting member names the sources of the member list. The joiner dials the first source, and the next one when
/// that fails or is slow. The admitting member itself is the last source. After that, the joiner waits until it can
/// exchange member lists with a seed node, with one of its sources, or with a member that pings it.
struct Joiner {
  private enum State {
    case idle
    case asking(Request)
    case downloading(Download)
    case waiting
  }

  private struct Request {
    let stream: StreamID
    let askedAt: Instant
    /// The member that checks this process's address; nil until it has announced the check.
    var checker: MemberRecord?
    /// The time from the request to the announcement of the check.
    var roundTrip: Nanoseconds = 0
    /// How many more pings go to the checker; 0 once it has pinged this process.
    var pingsLeft = Joiner.pingLimit
  }

  private struct Download {
    /// The sources that were not tried yet.
    var sources: [RedirectTarget]
    /// All sources that the admitting member has named.
    let named: [RedirectTarget]
    /// The connection to the admitting member, kept until another source answers.
    var spare: StreamID?
    let acceptor: RedirectTarget
    var hasTriedAcceptor = false
    /// The connections that are being made, and whether the source's kernel has accepted each.
    var dials: [(id: StreamID, isConnected: Bool)] = []
    /// The connection that brings the pages.
    var stream: StreamID?
    let followsFeed: Bool
    let roundTrip: Nanoseconds
    /// The time from the request to the admission. It is long when the machines are overloaded.
    let admissionTime: Nanoseconds
  }

  /// Most pings to the checker. Where all are lost, the checker connects over TCP.
  private static let pingLimit = 5
  /// How long a joiner that is announced by datagrams waits before it fetches the list. By then, the list has the
  /// members that others have announced at the same time. Later ones are announced to the joiner as well.
  private static let listDelay = Nanoseconds.milliseconds(30)
  /// How long a source that has accepted the connection may take for the handshake, before the next source is dialled.
  /// Twice the time that the admission took is added.
  private static let handshakePatience = Nanoseconds.seconds(1)
  /// Key of the timer after which a joiner goes on without the member list.
  static let giveUpKey = UInt64.max
  /// Key of the timer after which a joiner that wants to leave turns from its sources to the seed nodes.
  static let hurryKey = UInt64.max - 1

  private var state = State.idle
  /// How often this process has asked for admission. The number is also the incarnation in its request, so that a new
  /// admission outranks an earlier one whose answer was lost.
  private(set) var asked: UInt64 = 0
  private var hasRetriedDownload = false
  /// Until when members that this one has not heard of may know it, because it has just joined among many others, or at
  /// a later attempt.
  private(set) var unsettledUntil = Instant.zero

  /// The member that checks whether this process is reachable.
  var checker: MemberRecord? { if case .asking(let request) = state { request.checker } else { nil } }

  /// Whether this process is admitted, but all of its sources of the member list have failed.
  var isWaitingForList: Bool { if case .waiting = state { true } else { false } }

  // MARK: Asking for admission

  /// Asks for admission on the connection that `SeedSearch` has chosen, unless that was done.
  mutating func ask(on id: StreamID, usesGuessedAddress: Bool, in context: inout EngineContext) {
    guard case .asking(let seed, _) = context.streams[id] else { return }
    if case .asking(let request) = state, request.stream == id { return }
    state = .asking(Request(stream: id, askedAt: context.now))
    asked += 1
    context.members.draft(context.members.me.with(incarnation: asked))
    let followsSeenAddress = context.followsSeenAddress && !usesGuessedAddress
    let joinsOnly = context.joinsOnly
    context.write(.hello(context.members.me.versions), on: id) { [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
      // Releases up to 0.6 send no `check` frame without this field.
      bytes.writeField(FieldTag.answersChecks) { _ in }
      bytes.writeField(joinsOnly: joinsOnly)
      if followsSeenAddress { bytes.writeField(FieldTag.seenAddress) { seed.endpoint.write(to: &$0) } }
    }
  }

  /// Pings the member that is about to check this process's address, so that this machine's firewall lets its pings in.
  mutating func checkAnnounced(by member: NodeID, reader: inout ByteReader, in context: inout EngineContext)
    throws(WireError)
  {
    guard context.phase == .joining, case .asking(var request) = state, request.checker == nil,
      case .alive(let checker)? = try reader.nextUpdate(), checker.id == member
    else { throw .malformed }
    (request.checker, request.roundTrip) = (checker, context.now.since(request.askedAt))
    state = .asking(request)
    pingChecker(in: &context)
  }

  /// When a request times out whose check has begun; nil for other streams. The time counts from the check, because a
  /// busy member may have taken long for the handshake, and then gathers a large cohort.
  func deadline(of id: StreamID, timeout: Nanoseconds) -> Instant? {
    guard case .asking(let request) = state, request.stream == id, request.checker != nil else { return nil }
    return request.askedAt + request.roundTrip + timeout
  }

  private mutating func pingChecker(in context: inout EngineContext) {
    guard case .asking(var request) = state, let checker = request.checker, request.pingsLeft > 0 else { return }
    let start = context.beginDatagram(.ping, sequence: context.drawSequence())
    context.endDatagram(from: start, receiver: checker.id, endpoint: checker.endpoint)
    let wait = max(AddressCheck.firstWait << UInt64(Self.pingLimit - request.pingsLeft), 2 * request.roundTrip)
    context.timers.set(.joiner, key: request.stream.raw, at: context.deadline(after: wait))
    request.pingsLeft -= 1
    state = .asking(request)
  }

  /// Answers the pings of the member that checks this joiner's address, and nothing else.
  mutating func answerCheck(
    _ bytes: RawSpan, from sender: NodeID, by way: DatagramPath, in context: inout EngineContext
  ) {
    guard case .asking(var request) = state, let checker = request.checker, checker.id == sender,
      context.streams[request.stream] != nil
    else { return }
    var reader = ByteReader(bytes)
    guard let header = try? DatagramHeader(from: &reader), header.type == .ping else { return }
    context.counters.datagramsReceived += 1
    let start = context.beginDatagram(.ack, sequence: header.sequence)
    context.endDatagram(from: start, receiver: sender, endpoint: checker.endpoint, by: way)
    request.pingsLeft = 0
    state = .asking(request)
  }

  // MARK: Downloading the member list
  //
  // These functions return whether the download has ended without the whole list.

  /// Begins the download after admission on the connection `id`.
  mutating func admitted(
    on id: StreamID, by acceptor: RedirectTarget, sources: [RedirectTarget], followsFeed: Bool,
    in context: inout EngineContext
  ) {
    guard case .asking(let request) = state else { return }
    state = .downloading(
      Download(
        sources: sources, named: sources, spare: id, acceptor: acceptor, followsFeed: followsFeed,
        roundTrip: request.roundTrip,
        admissionTime: context.now.since(request.askedAt)))
    context.streams[id] = .pulling(peer: acceptor.id)
    context.isDownloading = true
    if followsFeed || !context.uses(.batchedAnnouncements) {
      _ = tryNextSource(in: &context)
    } else {
      context.timers.set(.joiner, at: context.now + Self.listDelay)
    }
  }

  /// Handles the joiner's timer: pings the checker again, or turns to the next source of the list.
  mutating func timerDue(key: UInt64, in context: inout EngineContext) -> Bool {
    switch state {
    case .idle, .waiting: return false
    case .asking(let request):
      if request.stream.raw == key, context.streams[request.stream] != nil { pingChecker(in: &context) }
      return false
    case .downloading(var download):
      guard download.stream == nil else { return false }
      guard key != 0 else { return download.dials.isEmpty && tryNextSource(in: &context) }
      guard let last = download.dials.last, last.id.raw == key else { return false }
      guard last.isConnected else { return tryNextSource(in: &context) }
      download.dials[download.dials.count - 1].isConnected = false
      state = .downloading(download)
      let wait = Self.handshakePatience + 2 * download.admissionTime
      context.timers.set(.joiner, key: key, at: context.deadline(after: wait))
      return false
    }
  }

  private mutating func tryNextSource(in context: inout EngineContext) -> Bool {
    guard case .downloading(var download) = state else { return false }
    if download.sources.isEmpty, !exchange(&download.hasTriedAcceptor, with: true) {
      if let spare = download.spare {
        state = .downloading(download)
        request(on: spare, from: download.acceptor.id, in: &context)
        return false
      }
      download.sources = [download.acceptor]
    }
    defer { state = .downloading(download) }
    guard !download.sources.isEmpty else { return download.dials.isEmpty }
    let source = download.sources.removeFirst()
    let id = context.dial(
      source.id, at: source.endpoint, for: .dialingSource(peer: source.id),
      patience: context.settings.joinTimeout + 2 * download.admissionTime + context.patience)
    download.dials.append((id, false))
    let wait = max(SeedSearch.redialWait, 2 * download.roundTrip)
    context.timers.set(.joiner, key: id.raw, at: context.deadline(after: wait))
    return false
  }

  /// Notes that the kernel of a source has accepted the connection.
  mutating func connected(_ id: StreamID) {
    guard case .downloading(var download) = state, let place = download.dials.firstIndex(where: { $0.id == id }) else {
      return
    }
    download.dials[place].isConnected = true
    state = .downloading(download)
  }

  /// Asks a source for the member list, and closes the connections to all others.
  mutating func request(on id: StreamID, from peer: NodeID, in context: inout EngineContext) {
    guard case .downloading(var download) = state else { return context.drop(id) }
    let isOnAdmission = id == download.spare
    close(&download, except: id, in: &context)
    download.stream = id
    state = .downloading(download)
    context.streams[id] = .pulling(peer: peer)
    // Members of earlier releases admit without sources, and only know the plain request.
    guard download.followsFeed || !isOnAdmission else { return context.write(.pageRequest(cursor: 0), on: id) }
    context.write(.subscribe(download.followsFeed ? [.list, .feed] : .list), on: id) {
      [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
      download.acceptor.write(to: &bytes)
    }
  }

  /// Whether the connection that brings the list goes on as a link of a feed.
  var followsFeed: Bool { if case .downloading(let download) = state { download.followsFeed } else { false } }

  /// Handles the end of a connection to a source.
  mutating func failed(_ id: StreamID, in context: inout EngineContext) -> Bool {
    guard case .downloading(var download) = state else { return false }
    let wasCurrent = id == download.stream ?? download.dials.last?.id
    download.dials.removeAll { $0.id == id }
    if download.spare == id { download.spare = nil }
    if download.stream == id { download.stream = nil }
    state = .downloading(download)
    return wasCurrent && tryNextSource(in: &context)
  }

  /// Reports that all sources have failed, and waits for the list. Returns the sources, which may be waiting too.
  mutating func awaitList(in context: inout EngineContext) -> [RedirectTarget] {
    guard case .downloading(var download) = state else { return [] }
    close(&download, except: nil, in: &context)
    state = .waiting
    context.outbox.events.append(
      .joinFailed(JoinFailure(seed: download.acceptor.endpoint.description, cause: .noMemberList)))
    return download.named
  }

  /// Tells the source that this process leaves, because the source may still announce this process to others.
  func sayGoodbye(for reason: LeaveReason, in context: inout EngineContext) {
    guard case .downloading(let download) = state, let id = download.stream else { return }
    let claim = MembershipUpdate.Claim(id: context.members.me.id, incarnation: context.members.me.incarnation)
    context.write(.updates, on: id) {
      $0.writeField(FieldTag.update) { MembershipUpdate.left(claim, reason).write(to: &$0) }
    }
  }

  mutating func noteFailedDownload() { hasRetriedDownload = true }

  /// Notes that the join is complete, and for how long it counts as unsettled.
  mutating func noteJoined(amongMany: Bool, in context: borrowing EngineContext) {
    guard amongMany || asked > 1 || hasRetriedDownload else { return }
    unsettledUntil = context.now + context.unsettledTime
  }

  /// Ends the download after `wait` at the latest.
  func giveUp(after wait: Nanoseconds, in context: inout EngineContext) {
    context.timers.set(.joiner, key: Self.giveUpKey, at: context.now + wait)
  }

  /// Ends the join, and closes its connections, except the link to a feed.
  mutating func end(keeping kept: StreamID? = nil, in context: inout EngineContext) {
    if case .downloading(var download) = state { close(&download, except: kept, in: &context) }
    state = .idle
    context.isDownloading = false
  }

  private func close(_ download: inout Download, except kept: StreamID?, in context: inout EngineContext) {
    for case let id? in download.dials.map(\.id) + [download.spare, download.stream] where id != kept {
      context.drop(id)
    }
    (download.dials, download.spare, download.stream) = ([], nil, nil)
  }
}
