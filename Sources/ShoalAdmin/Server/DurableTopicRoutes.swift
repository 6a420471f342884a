#if Tools
import Hummingbird
import NIOCore
import Shoal
import ShoalRecipes

/// Routes for durable topics and their consumers.
struct DurableTopicRoutes: Sendable {
  let topics: DurableTopicAPIService

  func add(to router: Router<BasicRequestContext>) {
    addTopics(to: router)
    addConsumers(to: router)
  }

  private func addTopics(to router: Router<BasicRequestContext>) {
    router.get("v1/topics") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(try await topics.list())
    }
    router.put("v1/topics/:topic") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["count", "bytes", "age"])
      guard (try? await request.body.collect(upTo: 0)) != nil else {
        throw AdminFailure(.invalid, "This request takes no body; give the retention as count=, bytes= and age=.")
      }
      try await topics.setRetention(
        of: name(in: context), count: parameters.count("count"), bytes: parameters.count("bytes"),
        age: parameters.seconds("age", in: DurableTopicAPIService.ages))
      return Response(status: .noContent)
    }
    router.get("v1/topics/:topic") { request, context in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(TopicReport(try await topics.status(of: name(in: context))))
    }
    router.delete("v1/topics/:topic") { request, context in
      try QueryParameters(of: request)
      try await topics.topic(name(in: context)).delete()
      return Response(status: .noContent)
    }
    router.post("v1/topics/:topic/publications") { request, context in
      try QueryParameters(of: request)
      let payload = try await MessageRoutes.text(of: request, limit: DurableTopics.payloadLimit)
      return try AdminRoutes.answer(["offset": try await topics.topic(name(in: context)).publish(payload)])
    }
    router.get("v1/topics/:topic/publications") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["from", "limit"])
      let read = try await topics.topic(name(in: context)).read(
        from: UInt64(parameters.count("from") ?? 1), limit: parameters.count("limit") ?? 100)
      return try AdminRoutes.answer(["publications": read.map(PublicationReport.init)])
    }
  }

  private func addConsumers(to router: Router<BasicRequestContext>) {
    router.post("v1/topics/:topic/consumers/:consumer/fetch") { request, context in
      let parameters = try QueryParameters(
        of: request,
        texts: ["batchSize", "lease", "wait", "maxInFlight", "deadLetterTopic", "maxAttempts", "retryDelay"])
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      let consumer = try topics.consumer(
        AdminRoutes.text("consumer", in: context), of: name(in: context), batchSize: parameters.count("batchSize"),
        lease: parameters.seconds("lease", in: JobAPIService.leases), maxInFlight: parameters.count("maxInFlight"),
        deadLetterTopic: parameters.text("deadLetterTopic"), maxAttempts: parameters.count("maxAttempts"),
        retryDelay: parameters.seconds("retryDelay", in: 0...60))
      let batch = try await ClientConnection.whileOpen { try await consumer.fetch(waiting: wait) }
      return try batch.map { try AdminRoutes.answer(TopicFetchResponse($0)) } ?? Response(status: .noContent)
    }
    router.post("v1/topics/:topic/consumers/:consumer/ack") { request, context in
      try await consumer(in: context).acknowledge(QueryParameters(of: request, texts: ["token"]).text("token") ?? "")
      return Response(status: .noContent)
    }
    router.post("v1/topics/:topic/consumers/:consumer/release") { request, context in
      try await consumer(in: context).release(QueryParameters(of: request, texts: ["token"]).text("token") ?? "")
      return Response(status: .noContent)
    }
    router.post("v1/topics/:topic/consumers/:consumer/renew") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["token", "lease"])
      try await topics.renew(
        parameters.text("token") ?? "", of: AdminRoutes.text("consumer", in: context), in: name(in: context),
        lease: parameters.seconds("lease", in: JobAPIService.leases))
      return Response(status: .noContent)
    }
    router.delete("v1/topics/:topic/consumers/:consumer") { request, context in
      try QueryParameters(of: request)
      try await consumer(in: context).delete()
      return Response(status: .noContent)
    }
  }

  private func name(in context: BasicRequestContext) throws -> String { try AdminRoutes.text("topic", in: context) }

  private func consumer(in context: BasicRequestContext) throws -> TopicConsumer<[UInt8]> {
    try topics.consumer(AdminRoutes.text("consumer", in: context), of: name(in: context))
  }
}
#endif
