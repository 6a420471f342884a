#if Tools
import NIOCore
import Shoal
import ShoalCore

/// Carries out plain requests on one event loop, without a task. All connections of that loop share it.
///
/// It refuses nothing. A request that is invalid, is not allowed or would have to wait is left to the router, before it
/// has had any effect.
struct DirectRoutes: Sendable {
  enum Outcome {
    case answered(ReadyAnswer)
    /// The answer follows later.
    case begun
    case leftToRouter
  }

  private let gate: RequestGate
  private let stores: StoreAPIService
  private let lists: MemberListRoute
  private let pools: PoolRoute
  private let picks: PickMemberRoute
  /// Nil at a member without stores of its own.
  private let batcher: StoreCallBatcher?

  init(for calls: ClientAPIService, answers: MemberAnswers, gate: RequestGate, on eventLoop: any EventLoop) {
    (self.gate, stores) = (gate, calls.stores)
    lists = MemberListRoute(mesh: calls.mesh, answers: answers)
    pools = PoolRoute(mesh: calls.mesh, answers: answers)
    picks = PickMemberRoute(mesh: calls.mesh, members: answers.members)
    batcher = StoreCallBatcher(for: calls.mesh, on: eventLoop)
  }

  /// - Parameter reply: gets the answer of a request that has `begun`, on the event loop, and the request's ticket.
  func carryOut(_ request: PlainRequest, body: [UInt8], reply: @escaping (ReadyAnswer, RequestGate.Ticket) -> Void)
    -> Outcome
  {
    guard let ticket = gate.admitAtOnce(request) else { return .leftToRouter }
    let outcome = try? outcome(of: request, body: body) { [gate] answer in
      gate.count(ticket, answeredBy: answer)
      reply(answer, ticket)
    }
    if case .answered(let answer) = outcome { gate.count(ticket, answeredBy: answer) }
    return outcome ?? .leftToRouter
  }

  private func outcome(of request: PlainRequest, body: [UInt8], reply: @escaping (ReadyAnswer) -> Void) throws
    -> Outcome
  {
    switch request.call {
    case .listMembers: return try lists.cachedAnswer(to: request).map(Outcome.answered) ?? .leftToRouter
    case .getPool: return try pools.cachedAnswer(to: request).map(Outcome.answered) ?? .leftToRouter
    case .pick: return .answered(try picks.answer(to: request))
    case .getEntry(let name, let key):
      guard let batcher else { return .leftToRouter }
      let read = try EntryRead(request)
      try batcher.get(key, in: try stores.store(name, confirmedBy: read.confirmation), from: read.source) { result in
        reply(Self.answer(to: result) { EntryRead.answer(with: $0, under: key, in: name) })
      }
    case .setEntry(let name, let key):
      guard let batcher else { return .leftToRouter }
      let write = try EntryWrite(request)
      let store = try stores.store(name, confirmedBy: write.confirmation)
      try batcher.set(key, body, in: store, expiresAfter: write.life) { result in
        reply(Self.answer(to: result, EntryWrite.answer))
      }
    }
    return .begun
  }

  private static func answer<Value>(to result: Result<Value, StoreError>, _ make: (Value) -> ReadyAnswer) -> ReadyAnswer
  {
    switch result {
    case .success(let value): make(value)
    case .failure(let error): ReadyAnswer(AdminFailure(error))
    }
  }
}
#endif
