#if Tools
import Shoal
package import ShoalRecipes

/// Durable topics, for programs in any language. `DurableTopic` uses the same topics in Swift.
package struct DurableTopicAPIService: Sendable {
  /// Shortest and longest age of a retention, in seconds. Others are refused.
  package static let ages = 1...1_000_000_000

  private let mesh: Mesh

  init(mesh: Mesh) {
    self.mesh = mesh
    DurableTopics.register(in: &mesh.handlers)
  }

  package func topic(_ name: String) throws(AdminFailure) -> DurableTopic<[UInt8]> {
    try mesh.requireJoined()
    return DurableTopic(name, on: mesh, of: [UInt8].self)
  }

  func list() async throws -> TopicListReport {
    try mesh.requireJoined()
    return TopicListReport(topics: try await DurableTopics.names(on: mesh))
  }

  package func status(of name: String) async throws -> TopicStatus {
    guard let status = try await topic(name).status() else {
      throw AdminFailure(.notFound, "There is no durable topic \(name); publish to it, or set its retention.")
    }
    return status
  }

  /// Replaces a topic's retention. Nil takes the default.
  package func setRetention(of name: String, count: Int?, bytes: Int?, age: Duration?) async throws {
    try await topic(name).setRetention(TopicRetention(count: count, bytes: bytes ?? TopicRetention().bytes, age: age))
  }

  /// Returns a consumer with a client's settings. Nil takes the default.
  package func consumer(
    _ name: String, of topic: String, batchSize: Int? = nil, lease: Duration? = nil, maxInFlight: Int? = nil,
    deadLetterTopic: String? = nil, maxAttempts: Int? = nil, retryDelay: Duration? = nil
  ) throws(AdminFailure) -> TopicConsumer<[UInt8]> {
    var consumer = try self.topic(topic).consumer(name)
    if let batchSize { consumer.batchSize = batchSize }
    if let lease { consumer.lease = lease }
    if let maxInFlight { consumer.maxInFlight = maxInFlight }
    guard maxAttempts == nil || deadLetterTopic != nil else {
      throw AdminFailure(.invalid, "A number of attempts has no effect without a dead-letter topic; name one.")
    }
    if let maxAttempts { consumer.maxAttempts = maxAttempts }
    if let retryDelay { consumer.retryDelay = retryDelay }
    consumer.deadLetterTopic = deadLetterTopic
    return consumer
  }

  /// Extends the lease of a batch. Throws if the worker no longer has it.
  package func renew(_ token: String, of name: String, in topic: String, lease: Duration?) async throws {
    guard try await !consumer(name, of: topic, lease: lease).renew(token) else { return }
    throw AdminFailure(
      .refused, "The batch was acknowledged, released, or given to another worker; stop working on it.")
  }
}
#endif
