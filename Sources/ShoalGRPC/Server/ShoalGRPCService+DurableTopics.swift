#if Tools
import Foundation
import GRPCCore
import ShoalAdmin
import ShoalRecipes
import SwiftProtobuf

/// Calls for durable topics and their consumers.
extension ShoalGRPCService {
  private var topics: DurableTopicAPIService { get throws { try admin.calls.topics } }

  /// A number of a request; nil for 0, which asks for the default.
  private func stated(_ number: some UnsignedInteger) -> Int? { number == 0 ? nil : Int(clamping: number) }

  func appendToTopic(
    request: ServerRequest<Calls.AppendToTopic.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.AppendToTopic.Output> {
    let offset = try await topics.topic(request.message.topic).publish(Array(request.message.payload))
    return ServerResponse(message: .with { $0.offset = offset })
  }

  func readTopic(
    request: ServerRequest<Calls.ReadTopic.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ReadTopic.Output> {
    let asked = request.message
    let read = try await topics.topic(asked.topic).read(from: asked.fromOffset, limit: stated(asked.limit) ?? 100)
    return ServerResponse(message: .with { $0.publications = read.map { .init($0) } })
  }

  func setRetention(
    request: ServerRequest<Calls.SetRetention.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.SetRetention.Output> {
    let retention = request.message.retention
    try await topics.setRetention(
      of: request.message.topic, count: stated(retention.count), bytes: stated(retention.bytes),
      age: seconds(retention.ageSeconds, in: DurableTopicAPIService.ages, "age_seconds"))
    return ServerResponse(message: .init())
  }

  func getTopic(
    request: ServerRequest<Calls.GetTopic.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.GetTopic.Output> {
    let status = try await topics.status(of: request.message.topic)
    var answer = Calls.GetTopic.Output()
    (answer.firstOffset, answer.nextOffset) = (status.offsets.lowerBound, status.offsets.upperBound)
    (answer.bytes, answer.consumers) = (UInt64(status.bytes), status.consumers)
    answer.retention.count = UInt64(status.retention.count ?? 0)
    answer.retention.bytes = UInt64(status.retention.bytes)
    answer.retention.ageSeconds = (status.retention.age ?? .zero) / .seconds(1)
    return ServerResponse(message: answer)
  }

  func deleteTopic(
    request: ServerRequest<Calls.DeleteTopic.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.DeleteTopic.Output> {
    try await topics.topic(request.message.topic).delete()
    return ServerResponse(message: .init())
  }

  func fetchBatch(
    request: ServerRequest<Calls.FetchBatch.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.FetchBatch.Output> {
    let asked = request.message
    let wait = try seconds(asked.waitSeconds, in: 0...ClientAPIService.longestWait, "wait_seconds") ?? .zero
    let consumer = try topics.consumer(
      asked.consumer, of: asked.topic, batchSize: stated(asked.batchSize),
      lease: seconds(asked.leaseSeconds, in: JobAPIService.leases, "lease_seconds"),
      maxInFlight: stated(asked.maxInFlight),
      deadLetterTopic: asked.deadLetterTopic.isEmpty ? nil : asked.deadLetterTopic,
      maxAttempts: stated(asked.maxAttempts),
      retryDelay: asked.hasRetryDelaySeconds
        ? seconds(asked.retryDelaySeconds, in: 0...60, "retry_delay_seconds") ?? .zero : nil
    )
    var answer = Calls.FetchBatch.Output()
    if let batch = try await obeyingClient({ try await consumer.fetch(waiting: wait) }) {
      answer.batch.publications = batch.publications.map { .init($0) }
      (answer.batch.firstMissed, answer.batch.lastMissed) = (batch.missed.first ?? 0, batch.missed.last ?? 0)
      (answer.batch.reset, answer.batch.token) = (batch.isReset, batch.token)
    }
    return ServerResponse(message: answer)
  }

  func acknowledgeBatch(
    request: ServerRequest<Calls.AcknowledgeBatch.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.AcknowledgeBatch.Output> {
    try await topics.consumer(request.message.consumer, of: request.message.topic).acknowledge(request.message.token)
    return ServerResponse(message: .init())
  }

  func releaseBatch(
    request: ServerRequest<Calls.ReleaseBatch.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ReleaseBatch.Output> {
    try await topics.consumer(request.message.consumer, of: request.message.topic).release(request.message.token)
    return ServerResponse(message: .init())
  }

  func renewBatch(
    request: ServerRequest<Calls.RenewBatch.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.RenewBatch.Output> {
    let asked = request.message
    try await topics.renew(
      asked.token, of: asked.consumer, in: asked.topic,
      lease: seconds(asked.leaseSeconds, in: JobAPIService.leases, "lease_seconds"))
    return ServerResponse(message: .init())
  }

  func deleteConsumer(
    request: ServerRequest<Calls.DeleteConsumer.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.DeleteConsumer.Output> {
    try await topics.consumer(request.message.consumer, of: request.message.topic).delete()
    return ServerResponse(message: .init())
  }
}

extension Shoal_V1_DurablePublication {
  fileprivate init(_ publication: DurablePublication<[UInt8]>) {
    self.init()
    (offset, payload) = (publication.offset, Data(publication.bytes))
    time = UInt64((publication.timeSince1970 / .milliseconds(1)).rounded())
  }
}
#endif
