#if Tools
import GRPCCore
import Shoal
import ShoalAdmin
import SwiftProtobuf

/// Carries out the calls of `shoal.proto`. Members, events and placement are here, the rest in extensions.
struct ShoalGRPCService: Shoal_V1_Shoal.ServiceProtocol {
  typealias Calls = Shoal_V1_Shoal.Method

  let admin: AdminServer
  /// Passes requests of other members to clients that answer them; nil where this program answers them itself.
  let questions: ResponderClientRouter?

  init(admin: AdminServer, answersRequests: Bool) {
    self.admin = admin
    questions = answersRequests ? ResponderClientRouter() : nil
  }

  func listMembers(
    request: ServerRequest<Calls.ListMembers.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ListMembers.Output> {
    let mesh = try admin.calls.mesh
    let (size, token) = (Int(request.message.pageSize), request.message.pageToken)
    let asked = request.message
    let selection = MemberSelection(
      tags: Array(asked.tags), statuses: try asked.statuses.map(MemberStatus.init),
      isAvailable: asked.hasAvailable ? asked.available : nil, isTrusted: asked.trusted)
    let report = try MembersReport(
      mesh, selecting: selection, pageSize: size == 0 ? nil : size, after: token.isEmpty ? nil : token)
    return ServerResponse(
      message: .with { answer in
        answer.members = report.members.map { Shoal_V1_Member($0.member) }
        answer.nextPageToken = report.nextPageToken ?? ""
        answer.panic = report.panic ?? false
        answer.doubtful = report.doubtful ?? false
        answer.agent = mesh.id.description
        answer.coordinator = mesh.coordinator?.coordinator.description ?? ""
      })
  }

  func watchEvents(
    request: ServerRequest<Calls.WatchEvents.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.WatchEvents.Output> {
    let size = Int(request.message.pageSize)
    let events = try admin.calls.feed.open(pageSize: size == 0 ? nil : size)
    return stream { writer in
      for await event in events where event.kind != "status" { try await writer.write(Shoal_V1_Event(event)) }
    }
  }

  func getPool(
    request: ServerRequest<Calls.GetPool.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.GetPool.Output> {
    let mesh = try admin.calls.mesh
    return ServerResponse(message: Self.answer(request.message, with: mesh.pool(tagged: request.message.tags)))
  }

  func watchPool(
    request: ServerRequest<Calls.WatchPool.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.WatchPool.Output> {
    let (mesh, asked) = (try admin.calls.mesh, request.message)
    return stream { writer in
      for await pool in mesh.pools(tagged: asked.tags) {
        try await writer.write(Self.answer(asked, with: pool))
        try await Task.sleep(for: PoolReport.comparisonPause)
      }
    }
  }

  private static func answer(_ asked: Shoal_V1_PoolRequest, with pool: MemberPool) -> Shoal_V1_Pool {
    .with { answer in
      answer.members = pool.members.map { Shoal_V1_Member($0) }
      answer.held = pool.isHeld
      answer.doubtful = pool.isDoubtful
      if asked.hasKey { answer.owners = pool.owners(of: asked.key).map { Shoal_V1_Member($0) } }
    }
  }

  func findKey(
    request: ServerRequest<Calls.FindKey.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.FindKey.Output> {
    let place = try admin.calls.place(of: request.message.key)
    return ServerResponse(
      message: .with { answer in
        answer.holders = place.holders.map { holder in
          .with {
            ($0.id, $0.name, $0.address) = (holder.id, holder.name, holder.address)
            $0.service = holder.service ?? ""
          }
        }
        answer.hash = place.hash ?? ""
        answer.partition = UInt32(clamping: place.partition)
        answer.version = place.version
      })
  }

  /// Answers a call with the stream that `body` writes. When `body` returns, the stream ends with an error that asks
  /// the client to call again.
  func stream<Element: Sendable>(
    _ body: @escaping @Sendable (RPCWriter<Element>) async throws -> Void
  ) -> StreamingServerResponse<Element> {
    StreamingServerResponse { writer in
      try await obeyingClient { try await body(writer) }
      try Task.checkCancellation()
      throw RPCError(
        code: .unavailable, message: "The agent is stopping, or this client reads too slowly; call again.")
    }
  }

  /// Reads a number of seconds; nil for 0, which clients send when they set none.
  func seconds(_ number: Double, in range: ClosedRange<Int>, _ name: String) throws -> Duration? {
    number == 0 ? nil : try ClientAPIService.seconds(number, in: range, name, shown: "\(number)")
  }
}

/// Runs the work of a call that may wait for long. The work is cancelled when the client has gone, or when the
/// deadline of the call is over.
func obeyingClient<Result: Sendable>(_ work: @escaping @Sendable () async throws -> Result) async throws -> Result {
  let task = Task { try await work() }
  return try await withTaskCancellationHandler {
    try await withRPCCancellationHandler {
      do { return try await task.value } catch { throw task.isCancelled ? CancellationError() : error }
    } onCancelRPC: {
      task.cancel()
    }
  } onCancel: {
    task.cancel()
  }
}

extension MemberStatus {
  fileprivate init(_ status: Shoal_V1_MemberStatus) throws(AdminFailure) {
    switch status {
    case .alive: self = .alive
    case .suspect: self = .suspect
    case .dead: self = .dead
    case .left: self = .left
    case .unspecified, .UNRECOGNIZED:
      throw AdminFailure(.invalid, "statuses has \(status.rawValue), but each must be \(MemberSelection.statusNames).")
    }
  }
}

extension Shoal_V1_Member {
  init(_ member: Member) {
    self.init()
    id = member.id.description
    name = member.name
    address = member.endpoint.description
    status =
      switch member.status {
      case .alive: .alive
      case .suspect: .suspect
      case .dead: .dead
      case .left: .left
      }
    available = member.isAvailable
    impairments = member.impairments.names
    tags = member.tags
    release = member.release ?? ""
  }
}

extension Shoal_V1_Event {
  init(_ event: EventReport) {
    self.init()
    kind = event.kind
    time = event.time
    if let report = event.member { member = Shoal_V1_Member(report.member) }
    formerAddress = event.formerAddress ?? ""
    why = event.why ?? ""
    coordinator = event.coordinator?.id ?? ""
    members = event.members?.map { Shoal_V1_Member($0.member) } ?? []
    more = event.more ?? false
  }
}
#endif
