#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import Shoal

/// Routes for the entries of stores, for programs in any language. The body is the value, and the `ETag` its version.
struct StoreRoutes: Sendable {
  let calls: ClientAPIService

  /// Size of the pieces in which a long list is written, in bytes.
  private static let pieceBytes = 65_536

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/stores") { request, _ in
      try QueryParameters(of: request)
      try calls.mesh.requireJoined()
      return try AdminRoutes.answer(
        try await ClientConnection.whileOpen { StoreListReport(stores: try await calls.mesh.storeSummaries()) })
    }
    router.get("v1/stores/:store/entries") { request, context in
      let parameters = try QueryParameters(of: request, flags: ["values"], texts: ["under", "pageSize", "pageToken"])
      let store = try calls.stores.store(try AdminRoutes.text("store", in: context))
      let (prefix, size) = (parameters.text("under") ?? "", try parameters.count("pageSize"))
      let token = parameters.text("pageToken").flatMap { $0.isEmpty ? nil : $0 }
      let values = parameters.flag("values")
      if size == nil, token == nil {
        return try list(from: try await calls.stores.firstBatch(of: store, under: prefix, withValues: values))
      }
      return try AdminRoutes.answer(
        try await calls.stores.page(of: store, under: prefix, size: size, token: token, withValues: values))
    }
    router.get("v1/stores/:store/changes") { request, context in
      let prefix = try QueryParameters(of: request, texts: ["under"]).text("under") ?? ""
      let watch = try await calls.watches.open(try AdminRoutes.text("store", in: context), under: prefix)
      return AdminRoutes.events {
        try await watch.next().map(Self.text)
      } end: {
        watch.finish()
      }
    }
    let path: RouterPath = "v1/stores/:store/entries/**"
    router.get(path) { request, context in
      let read = try EntryRead(request)
      let (store, key) = try place(of: request, in: context, confirmedBy: read.confirmation)
      let entry = try await carryOut { () throws(StoreError) in try await store.get(key, from: read.source) }
      let known = HTTPETagCondition(request.headers[.ifNoneMatch])
      return EntryRead.answer(with: entry, under: key, in: store.name, unless: known).response
    }
    router.put(path) { request, context in
      let write = try EntryWrite(request)
      let (store, key) = try place(of: request, in: context, confirmedBy: write.confirmation)
      guard let value = try? await request.body.collect(upTo: ByteStore.valueLimit) else {
        throw AdminFailure(
          .tooLong, "The value for \(key) is longer than \(ByteStore.valueLimit) bytes.", mayBeApplied: false)
      }
      let version = try await change(key, in: store, by: request) { condition throws(StoreError) in
        try await store.set(key, Array(value.readableBytesView), expiresAfter: write.life, if: condition)
      }
      return EntryWrite.answer(version: version).response
    }
    router.delete(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["confirmation"])
      let (store, key) = try place(of: request, in: context, confirmedBy: parameters.confirmation)
      try await change(key, in: store, by: request) { condition throws(StoreError) in
        try await store.remove(key, if: condition)
      }
      return Response(status: .noContent)
    }
  }

  private func place(
    of request: Request, in context: BasicRequestContext, confirmedBy members: WriteAckLevelName = .all
  ) throws -> (ByteStore, key: String) {
    (
      try calls.stores.store(try AdminRoutes.text("store", in: context), confirmedBy: members),
      try AdminRoutes.key(of: request, in: context)
    )
  }

  /// Answers with all entries, as an `StoreEntryListReport`. A long one is written piece by piece. If an owner is lost on the way, the
  /// connection is closed before the end of the answer.
  private func list(from first: StoreEntryListPage) throws -> Response {
    if first.following == nil { return try AdminRoutes.answer(StoreEntryListReport(entries: Array(first.entries))) }
    return Response(
      status: .ok, headers: AdminRoutes.json,
      body: ResponseBody { writer in
        var (piece, separator) = (ByteBuffer(string: #"{"entries":["#), "")
        var next: StoreEntryListPage? = first
        while let batch = next.take() {
          for entry in batch.entries {
            piece.writeString(separator)
            piece.writeBytes(try ReportCoding.encode(entry))
            separator = ","
            guard piece.readableBytes >= Self.pieceBytes else { continue }
            try await writer.write(piece)
            piece.clear()
          }
          // The entries of this batch are freed before the next batch is read.
          let following = (consume batch).following
          next = try await following?()
        }
        piece.writeString("]}\n")
        try await writer.write(piece)
        try await writer.finish(nil)
      })
  }

  private static func text(of item: StoreWatch.Item) throws -> ByteBuffer {
    switch item {
    case .change(let change): try AdminRoutes.event(StoreChangeReport(change))
    case .stale(let isStale): try AdminRoutes.event(StoreChangeReport(isStale: isStale))
    case .heartbeat: ByteBuffer(string: ":\n\n")
    }
  }

  /// How often a conditional change is tried while other clients change the entry. Then the request fails with 503.
  private static let attemptLimit = 100

  /// Changes an entry if `If-Match` and `If-None-Match` allow it.
  private func change<Result>(
    _ key: String, in store: ByteStore, by request: Request,
    _ body: (StoreCondition) async throws(StoreError) -> Result
  ) async throws(AdminFailure) -> Result {
    let wanted = HTTPETagCondition(request.headers[.ifMatch])
    let unwanted = HTTPETagCondition(request.headers[.ifNoneMatch])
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
          .conditionFailed, "\(key) does not meet the If-Match or If-None-Match precondition; nothing was changed.",
          mayBeApplied: false)
      }
      do throws(AdminFailure) {
        return try await carryOut { () throws(StoreError) in
          try await body(version.map { .hasVersion($0) } ?? .isAbsent)
        }
      } catch {
        // Tries again when another client changed the entry first.
        guard error.kind == .conditionFailed else { throw error }
      }
    }
    throw AdminFailure(
      .unavailable, "The write of \(key) kept conflicting with concurrent writes; nothing was changed. Try again.",
      mayBeApplied: false
    )
  }

  private func carryOut<Result>(
    _ body: () async throws(StoreError) -> Result
  ) async throws(AdminFailure) -> Result {
    do throws(StoreError) { return try await body() } catch { throw AdminFailure(error) }
  }
}
#endif
