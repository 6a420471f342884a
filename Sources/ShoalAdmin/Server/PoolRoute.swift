#if Tools
import Hummingbird
import Shoal
import ShoalCore

/// Returns the pool of some tags, at once or after its next change.
struct PoolRoute: Sendable {
  let mesh: Mesh

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/pool") { request, _ in
      let query = try QueryParameters(of: request, texts: ["key", "after", "wait"], lists: ["tag"])
      let tags = try Dictionary(query.pairs("tag").map { ($0.key, $0.value) }) { one, other in
        guard one == other else { throw AdminFailure(.invalid, "A tag has two values; a member can have only one.") }
        return one
      }
      let (key, wait) = (query.text("key"), try query.seconds("wait", in: 0...ClientAPIService.longestWait))
      try mesh.requireJoined()
      var report = report(tagged: tags, key: key)
      let isKnown = HTTPETagCondition(request.headers[.ifNoneMatch])?.contains(report.version, weakly: true) ?? false
      let known = query.text("after") ?? (isKnown ? report.version : nil)
      if let wait, known == report.version {
        try await ClientConnection.whileOpen {
          await mesh.clock.limit(to: wait) {
            for await pool in mesh.pools(tagged: tags) {
              guard PoolReport(pool, key: key, at: mesh).version == known else { return }
              try? await mesh.clock.sleep(for: PoolReport.comparisonPause)
            }
          }
        }
        report = self.report(tagged: tags, key: key)
      }
      var response = report.version == known ? Response(status: .notModified) : try AdminRoutes.answer(report)
      response.headers[.eTag] = "W/\"\(report.version)\""
      return response
    }
  }

  private func report(tagged tags: [String: String], key: String?) -> PoolReport {
    var report = PoolReport(mesh.pool(tagged: tags), key: key, at: mesh)
    guard report.members.isEmpty, let rest = mesh.timeWithoutPoolHistory else { return report }
    report.unknownFor = rest / .seconds(1)
    let withdrawn = (mesh.members + mesh.departed).filter { $0.standing == .withdrawn && $0.has(tags: tags) }
    report.withdrawn = withdrawn.map(\.name)
    return report
  }
}
#endif
