import HTTPTypes
import Hummingbird
package import Shoal

/// Routes for the entries of stores, for programs in any language. The body is the value, and the `ETag` its version.
struct StoreRoutes: Sendable {
  let mesh: Mesh

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/stores/:store/entries") { request, context in
      let prefix = try QueryParameters(of: request, texts: ["under"]).text("under") ?? ""
      try AdminRoutes.requireJoined(mesh)
      let store = mesh.store(try AdminRoutes.text("store", in: context))
      return try AdminRoutes.answer(
        try await carryOut { () throws(StoreError) in try await EntriesReport(of: store, under: prefix) })
    }
    let path: RouterPath = "v1/stores/:store/entries/:key"
    router.get(path) { request, context in
      try QueryParameters(of: request)
      let (store, key) = try place(in: context)
      guard let entry = try await carryOut({ () throws(StoreError) in try await store.get(key) }) else {
        throw AdminFailure(.notFound, "\(store.name) has no entry \"\(key)\".")
      }
      var headers: HTTPFields = [.contentType: "application/octet-stream", .cacheControl: "no-store"]
      headers[.eTag] = "\"\(entry.version)\""
      if EntityTags(request.headers[.ifNoneMatch])?.contains(entry.version, weakly: true) == true {
        return Response(status: .notModified, headers: headers)
      }
      if let timeLeft = entry.timeLeft { headers[Self.timeLeft] = "\(timeLeft / .seconds(1))" }
      return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: ByteBuffer(bytes: entry.value)))
    }
    router.put(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["ttl", "confirmation"])
      let life = try parameters.text("ttl").map { try ClientCalls.life(Double($0), "ttl", shown: $0.debugDescription) }
      let (store, key) = try place(in: context, confirmedBy: parameters.confirmation)
      guard let value = try? await request.body.collect(upTo: ByteStore.valueLimit) else {
        throw AdminFailure(
          .contentTooLarge, "The value for \(key) is longer than \(ByteStore.valueLimit) bytes.", mayBeApplied: false)
      }
      let version = try await change(key, in: store, by: request) { condition throws(StoreError) in
        try await store.set(key, Array(value.readableBytesView), expiresAfter: life, if: condition)
      }
      return Response(status: .noContent, headers: [.eTag: "\"\(version)\""])
    }
    router.delete(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["confirmation"])
      let (store, key) = try place(in: context, confirmedBy: parameters.confirmation)
      try await change(key, in: store, by: request) { condition throws(StoreError) in
        try await store.remove(key, if: condition)
      }
      return Response(status: .noContent)
    }
  }

  /// The header that says how long an entry still stays, in seconds.
  private static let timeLeft = HTTPField.Name("Shoal-Time-Left")!

  private func place(
    in context: BasicRequestContext, confirmedBy members: ConfirmationName = .all
  ) throws -> (ByteStore, key: String) {
    try AdminRoutes.requireJoined(mesh)
    var store = mesh.store(try AdminRoutes.text("store", in: context))
    store.confirmation = members.confirmation
    return (store, try AdminRoutes.text("key", in: context))
  }

  /// How often a conditional change is tried while other clients change the entry. Then the request fails with 503.
  private static let attemptLimit = 100

  /// Changes an entry if `If-Match` and `If-None-Match` allow it.
  private func change<Result>(
    _ key: String, in store: ByteStore, by request: Request,
    _ body: (StoreCondition) async throws(StoreError) -> Result
  ) async throws(AdminFailure) -> Result {
    let wanted = EntityTags(request.headers[.ifMatch])
    let unwanted = EntityTags(request.headers[.ifNoneMatch])
    let condition: StoreCondition? =
      switch (wanted, unwanted) {
      case (nil, nil): .always
      case (nil, let unwanted?) where unwanted.isAny: .isAbsent
      case (let wanted?, nil): wanted.onlyVersion.map { .hasVersion($0) }
      default: nil
      }
    if let condition { return try await carryOut { () throws(StoreError) in try await body(condition) } }
    for _ in 0..<Self.attemptLimit {
      let version = try await carryOut { () throws(StoreError) in try await store.get(key) }?.version
      let isWanted = wanted.map { wanted in version.map { wanted.contains($0, weakly: false) } ?? false } ?? true
      let isUnwanted =
        unwanted.map { unwanted in version.map { unwanted.contains($0, weakly: true) } ?? false } ?? false
      guard isWanted, !isUnwanted else {
        throw AdminFailure(
          .preconditionFailed, "\(key) is not as If-Match or If-None-Match want it; nothing was changed.",
          mayBeApplied: false)
      }
      do throws(AdminFailure) {
        return try await carryOut { () throws(StoreError) in
          try await body(version.map { .hasVersion($0) } ?? .isAbsent)
        }
      } catch {
        // Tries again when another client changed the entry first.
        guard error.status == .preconditionFailed else { throw error }
      }
    }
    throw AdminFailure(
      .serviceUnavailable, "Others change \(key) all the time, and nothing was changed; ask again.", mayBeApplied: false
    )
  }

  private func carryOut<Result>(
    _ body: () async throws(StoreError) -> Result
  ) async throws(AdminFailure) -> Result {
    do throws(StoreError) { return try await body() } catch { throw AdminFailure(error) }
  }
}

extension AdminFailure {
  /// Tells a client why a store could not be read or changed.
  package init(_ error: StoreError) {
    let status: HTTPResponse.Status =
      switch error.code {
      case .conditionFailed: .preconditionFailed
      case .noStores, .notUnderstood: .notImplemented
      case .invalidInput, .notCodable: .badRequest
      case .full: .init(code: 507, reasonPhrase: "Insufficient Storage")
      case .noOwner, .tooFewCopies, .stopped: .serviceUnavailable
      case .unknown: .gatewayTimeout
      }
    self.init(status, "\(error)", mayBeApplied: error.mayBeApplied)
  }
}
