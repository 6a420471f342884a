#if Tools
import Hummingbird
import Shoal

/// Routes that tell where keys are placed, for programs in any language.
struct PlacementRoutes: Sendable {
  let calls: ClientAPIService

  /// Interval at which a long poll compares the addresses. Events would cost a comparison for each member's change.
  private static let addressInterval = Duration.milliseconds(500)

  private var mesh: Mesh { calls.mesh }

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/placement") { request, _ in
      let parameters = try QueryParameters(of: request, flags: ["addresses"], texts: ["after", "wait"])
      try calls.requirePlacement()
      let hasAddresses = parameters.flag("addresses")
      let present = version(of: mesh.placement.map, withAddresses: hasAddresses)
      let isKnown = HTTPETagCondition(request.headers[.ifNoneMatch])?.contains(present, weakly: true) ?? false
      let known = parameters.text("after") ?? (isKnown ? present : nil)
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      if wait > .zero, known == present {
        try await ClientConnection.whileOpen {
          await waitForChange(from: present, withAddresses: hasAddresses, within: wait)
        }
      }
      let map = mesh.placement.map
      let tag = version(of: map, withAddresses: hasAddresses)
      var response =
        tag == known ? Response(status: .notModified) : try AdminRoutes.answer(PlacementReport(map, in: mesh))
      response.headers[.eTag] = "\"\(tag)\""
      return response
    }
    router.get("v1/placement/**") { request, context in
      let store = try QueryParameters(of: request, texts: ["store"]).text("store")
      return try AdminRoutes.answer(try calls.place(of: try AdminRoutes.key(of: request, in: context), inStore: store))
    }
  }

  private func version(of map: PlacementMap, withAddresses: Bool) -> String {
    withAddresses ? PlacementReport(map, in: mesh).versionWithAddresses : map.version.description
  }

  private func waitForChange(from known: String, withAddresses: Bool, within wait: Duration) async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { _ = await mesh.placement.maps.first { version(of: $0, withAddresses: withAddresses) != known } }
      group.addTask { try? await Task.sleep(for: wait) }
      if withAddresses {
        group.addTask {
          while version(of: mesh.placement.map, withAddresses: true) == known,
            (try? await Task.sleep(for: Self.addressInterval)) != nil
          {}
        }
      }
      await group.next()
      group.cancelAll()
    }
  }
}
#endif
