#if Tools
import GRPCCore
import Shoal
import ShoalAdmin
import Synchronization

/// Passes requests of other members to clients that answer them.
final class ResponderClientRouter: Sendable {
  /// Maximum number of clients that answer requests. Further ones are refused.
  private static let limit = 16
  /// Maximum number of different names of requests that clients answer, counted until this process ends. Further
  /// names are refused, because a member keeps the handler of each name.
  private static let nameLimit = 1_000

  private struct State {
    var respondents: [(respondent: ResponderClient, names: Set<String>)] = []
    /// Names of requests for which the member has a handler.
    var handled: Set<String> = []
  }

  private let state = Mutex(State())

  /// Lets a client answer requests that are sent under some names. If `names` is empty, the client answers the
  /// requests that have no name.
  func add(_ respondent: ResponderClient, for names: [String], on mesh: Mesh) throws {
    let names: Set = names.isEmpty ? [""] : Set(names)
    for name in names { try MessagingAPIService.check(name: name) }
    let new = try state.withLock { state throws(RPCError) in
      guard state.respondents.count < Self.limit, state.handled.union(names).count <= Self.nameLimit else {
        throw RPCError(
          code: .resourceExhausted,
          message:
            "\(Self.limit) clients already handle requests, or they have used \(Self.nameLimit) names; use another agent."
        )
      }
      state.respondents.append((respondent, names))
      defer { state.handled.formUnion(names) }
      return names.subtracting(state.handled)
    }
    for name in new { mesh.handlers.onRequest(named: name) { [weak self] in try await self?.answer($0) ?? [] } }
  }

  func remove(_ respondent: ResponderClient) {
    state.withLock { $0.respondents.removeAll { $0.respondent === respondent } }
    respondent.close()
  }

  /// Passes a request to the client that has the fewest open ones, and waits for the answer.
  private func answer(_ message: ReceivedMessage) async throws -> [UInt8] {
    guard message.bytes.count <= InboundMessage.payloadLimit else {
      throw ResponderClient.NoAnswer(description: "gRPC clients get at most \(InboundMessage.payloadLimit) bytes")
    }
    let respondents = state.withLock { $0.respondents.filter { $0.names.contains(message.name) }.map(\.respondent) }
    guard let respondent = respondents.min(by: { $0.openQuestions < $1.openQuestions }) else {
      throw RequestNotDeliveredError(description: "no client handles \"\(message.name)\" there now")
    }
    return try await respondent.ask(message)
  }
}

/// Says that no program has seen a request, so that it is safe to send it again.
struct RequestNotDeliveredError: Error, Codable, NamedMessage, CustomStringConvertible {
  static let messageName = "shoal.Unattended"
  let description: String
}

/// A client that answers requests.
final class ResponderClient: Sendable {
  struct Question: Sendable {
    let number: UInt64
    let message: ReceivedMessage
  }

  /// Why a request has no answer, for the process that asked.
  struct NoAnswer: Error, CustomStringConvertible {
    let description: String
  }

  private struct Open {
    let message: ReceivedMessage
    var isSent = false
    let answer: CheckedContinuation<[UInt8], any Error>
  }

  private struct State {
    var open: [UInt64: Open] = [:]
    var latest: UInt64 = 0
    var isClosed = false
  }

  /// Maximum number of requests without an answer. Further ones fail at once.
  private static let limit = 256

  /// Has an element when there are questions for `nextQuestion`.
  let news: AsyncStream<Void>
  private let noteUpdate: AsyncStream<Void>.Continuation
  private let state = Mutex(State())

  init() { (news, noteUpdate) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

  var openQuestions: Int { state.withLock { $0.open.count } }

  /// Waits for the client's answer. When the calling task is cancelled, the client does not get the question any
  /// more.
  func ask(_ message: ReceivedMessage) async throws -> [UInt8] {
    let number = state.withLock { state in
      state.latest += 1
      return state.latest
    }
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { answer in
        let refusal = state.withLock { state -> (any Error)? in
          if Task.isCancelled { return CancellationError() }
          if state.isClosed { return RequestNotDeliveredError(description: "the responding client disconnected") }
          if state.open.count >= Self.limit {
            return RequestNotDeliveredError(
              description: "the responding client already has \(Self.limit) requests in flight")
          }
          state.open[number] = Open(message: message, answer: answer)
          return nil
        }
        if let refusal { answer.resume(throwing: refusal) } else { noteUpdate.yield() }
      }
    } onCancel: {
      end(number, .failure(CancellationError()))
    }
  }

  /// The oldest question that the client has not got yet.
  func nextQuestion() -> Question? {
    state.withLock { state in
      guard let number = state.open.filter({ !$0.value.isSent }).keys.min(), let open = state.open[number] else {
        return nil
      }
      state.open[number]?.isSent = true
      return Question(number: number, message: open.message)
    }
  }

  /// Takes the client's answer. Ignores an answer that comes too late.
  func take(_ answer: Shoal_V1_AnswerRequest) {
    switch answer.result {
    case .payload(let bytes): end(answer.question, .success(Array(bytes)))
    case .error(let text): end(answer.question, .failure(NoAnswer(description: text)))
    case nil: end(answer.question, .success([]))
    }
  }

  /// Fails all open questions, because the client has gone.
  func close() {
    let open = state.withLock { state in
      state.isClosed = true
      defer { state.open = [:] }
      return state.open.values
    }
    for question in open {
      let reason = "the responding client disconnected"
      question.answer.resume(
        throwing: question.isSent ? NoAnswer(description: reason) : RequestNotDeliveredError(description: reason))
    }
    noteUpdate.finish()
  }

  private func end(_ number: UInt64, _ result: Result<[UInt8], any Error>) {
    state.withLock { $0.open.removeValue(forKey: number) }?.answer.resume(with: result)
  }
}
#endif
