#if Tools
import Hummingbird
import Shoal

/// Lists the members, with filters, in pages, or after the next change.
struct MemberListRoute: Sendable {
  let mesh: Mesh
  let answers: MemberAnswers

  /// Shortest time between two comparisons of a long poll, so that changes which come together cost one answer.
  private static let comparisonPause = Duration.milliseconds(100)

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/members") { request, _ in
      let query = try QueryParameters(
        of: request, flags: ["available", "trusted"], texts: ["pageSize", "pageToken", "after", "wait"],
        lists: ["tag", "status"])
      let selection = try Self.selection(in: query)
      let wait = try query.seconds("wait", in: 0...ClientAPIService.longestWait)
      try mesh.requireJoined()
      let (size, token) = (try query.count("pageSize"), query.text("pageToken"))
      guard size == nil, token == nil else {
        guard wait ?? .zero == .zero, query.text("after") == nil else {
          throw AdminFailure(.invalid, "A page cannot wait for a change; leave out pageSize and pageToken.")
        }
        let page = try MembersReport(mesh, selecting: selection, pageSize: size, after: token)
        return ReadyAnswer(json: try answers.json(of: page)).response
      }
      var answer = try answers.answer(to: .list(selection))
      let isKnown = HTTPETagCondition(request.headers[.ifNoneMatch])?.contains(answer.version, weakly: true) ?? false
      let known = query.text("after") ?? (isKnown ? answer.version : nil)
      if let wait, known == answer.version {
        try await ClientConnection.whileOpen {
          await mesh.clock.limit(to: wait) {
            await mesh.waitForMembers(pause: Self.comparisonPause) {
              (try? answers.answer(to: .list(selection)).version) != known
            }
          }
        }
        answer = try answers.answer(to: .list(selection))
      }
      return answer.http(forClientWith: known).response
    }
  }

  /// Returns the answer to a request for a whole list that does not wait, if the answer is cached.
  func cachedAnswer(to request: PlainRequest) throws -> ReadyAnswer? {
    let query = try QueryParameters(of: request, flags: ["available", "trusted"], lists: ["tag", "status"])
    try mesh.requireJoined()
    return answers.cachedAnswer(to: .list(try Self.selection(in: query)))?.http
  }

  private static func selection(in query: QueryParameters) throws -> MemberSelection {
    let statuses = try query.list("status").map { text in
      guard let status = MemberSelection.status(named: text) else {
        throw AdminFailure(.invalid, "status is \(text.debugDescription), but must be \(MemberSelection.statusNames).")
      }
      return status
    }
    return MemberSelection(
      tags: try query.pairs("tag"), statuses: statuses, isAvailable: query.text("available").map { $0 == "true" },
      isTrusted: query.text("trusted") == "true")
  }
}
#endif
