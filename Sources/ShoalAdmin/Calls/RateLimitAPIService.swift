#if Tools
import Shoal
package import ShoalRecipes

/// Limits of the whole cluster, for programs in any language.
package struct RateLimitAPIService: Sendable {
  /// Shortest and longest span of a limit, in seconds. Others are refused.
  package static let spans = 1...1_000_000_000

  private let mesh: Mesh

  init(mesh: Mesh) {
    self.mesh = mesh
    // Lets this member count the uses of the keys that it owns. Without this, other members have to change the counts
    // themselves.
    RateLimiter.register(in: &mesh.handlers)
  }

  /// Counts one use if the limit allows it, and returns whether it does.
  ///
  /// - Throws: `AdminFailure` for a wrong name; `StoreError`.
  package func take(_ name: String, key: String, limit: Int, per span: Duration, algorithm: RateLimiter.Algorithm)
    async throws -> RateLimitDecisionReport
  {
    try mesh.requireJoined()
    guard !name.utf8.contains(UInt8(ascii: "/")) else {
      throw AdminFailure(.invalid, "The rate limit's name \(name) must not contain \"/\".")
    }
    let decision = try await RateLimiter(name, on: mesh, limit: limit, per: span, algorithm: algorithm).take(key)
    return RateLimitDecisionReport(
      allowed: decision.isAllowed, retryAfter: decision.retryAfter.map { $0 / .seconds(1) })
  }
}
#endif
