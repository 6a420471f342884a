#if Tools
import HTTPTypes
import Hummingbird
import ShoalRecipes

/// The route for limits of the whole cluster.
struct RateLimitRoutes: Sendable {
  let limits: RateLimitAPIService

  func add(to router: Router<BasicRequestContext>) {
    router.post("v1/limits/:name/take") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["limit", "per", "key", "algorithm"])
      guard let limit = parameters.text("limit").flatMap(Int.init), limit > 0,
        let span = try parameters.seconds("per", in: RateLimitAPIService.spans)
      else {
        throw AdminFailure(
          .invalid, "Give limit, a whole number above 0, and per, in seconds, as in limit=100&per=60.")
      }
      let name = parameters.text("algorithm") ?? RateLimiter.Algorithm.tokenBucket.rawValue
      guard let algorithm = RateLimiter.Algorithm(rawValue: name) else {
        throw AdminFailure(
          .invalid, "algorithm is \(name.debugDescription), but must be token-bucket or sliding-window.")
      }
      let report = try await limits.take(
        try AdminRoutes.name(in: context), key: parameters.text("key") ?? "", limit: limit, per: span,
        algorithm: algorithm)
      var answer = try AdminRoutes.answer(report)
      answer.headers[.retryAfter] = report.retryAfter.map { "\(Int($0.rounded(.up)))" }
      return answer
    }
  }
}
#endif
