#if Tools
import Hummingbird
import Shoal

/// Routes that tell where keys are placed, for programs in any language.
struct PlacementRoutes: Sendable {
  let calls: ClientAPIService

  private var mesh: Mesh { calls.mesh }

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/placement") { request, _ in
      let parameters = try QueryParameters(of: request, texts: ["after", "wait"])
      try calls.requirePlacement()
      var map = mesh.placement.map
      let isKnown = HTTPETagCondition(request.headers[.ifNoneMatch])?.contains(map.version, weakly: true) ?? false
      let known = parameters.text("after") ?? (isKnown ? map.version.description : nil)
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      if wait > .zero {
        map = try await ClientConnection.whileOpen {
          await newerMap(than: known, within: wait)
        }
      }
      let tag = "\"\(map.version)\""
      guard map.version.description != known else { return Response(status: .notModified, headers: [.eTag: tag]) }
      var response = try AdminRoutes.answer(PlacementReport(map, in: mesh))
      response.headers[.eTag] = tag
      return response
    }
    router.get("v1/placement/:key") { request, context in
      let store = try QueryParameters(of: request, texts: ["store"]).text("store")
      return try AdminRoutes.answer(try calls.place(of: try AdminRoutes.text("key", in: context), inStore: store))
    }
  }

  /// The present placement map. If the client knows it already, waits for the next one.
  private func newerMap(than known: String?, within wait: Duration) async -> PlacementMap {
    let present = mesh.placement.map
    guard present.version.description == known else { return present }
    return await withTaskGroup(of: PlacementMap?.self) { group in
      group.addTask { await mesh.placement.maps.first { $0.version.description != known } }
      group.addTask {
        try? await Task.sleep(for: wait)
        return nil
      }
      defer { group.cancelAll() }
      return (await group.next() ?? nil) ?? present
    }
  }
}
#endif
