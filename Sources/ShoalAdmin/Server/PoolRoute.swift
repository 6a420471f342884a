#if Tools
import Hummingbird
import Shoal
import ShoalCore

/// Returns the pool of some tags, at once or after its next change.
struct PoolRoute: Sendable {
  let mesh: Mesh
  let answers: MemberAnswers

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/pool") { request, _ in
      let query = try QueryParameters(of: request, texts: ["key", "after", "wait"], lists: ["tag"])
      let tags = try Self.tags(in: query)
      let wanted = MemberAnswers.Query.pool(tags: tags, key: query.text("key").map(MemberAnswers.Key.init))
      let wait = try query.seconds("wait", in: 0...ClientAPIService.longestWait)
      try mesh.requireJoined()
      var answer = try answers.answer(to: wanted)
      let isKnown = HTTPETagCondition(request.headers[.ifNoneMatch])?.contains(answer.version, weakly: true) ?? false
      let known = query.text("after") ?? (isKnown ? answer.version : nil)
      if let wait, known == answer.version {
        try await ClientConnection.whileOpen {
          await mesh.clock.limit(to: wait) {
            for await _ in mesh.pools(tagged: tags) {
              guard (try? answers.answer(to: wanted).version) == known else { return }
              try? await mesh.clock.sleep(for: PoolReport.comparisonPause)
            }
          }
        }
        answer = try answers.answer(to: wanted)
      }
      return answer.http(forClientWith: known).response
    }
  }

  /// Returns the answer to a request that does not wait, if the answer is cached.
  func cachedAnswer(to request: PlainRequest) throws -> ReadyAnswer? {
    let query = try QueryParameters(of: request, texts: ["key"], lists: ["tag"])
    try mesh.requireJoined()
    let key = query.text("key").map(MemberAnswers.Key.init)
    return answers.cachedAnswer(to: .pool(tags: try Self.tags(in: query), key: key))?.http
  }

  private static func tags(in query: QueryParameters) throws -> [String: String] {
    try Dictionary(query.pairs("tag").map { ($0.key, $0.value) }) { one, other in
      guard one == other else { throw AdminFailure(.invalid, "A tag has two values; a member can have only one.") }
      return one
    }
  }
}
#endif
