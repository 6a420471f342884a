#if Tools
import HTTPTypes
import Hummingbird
import NIOCore
import Shoal

/// Routes that stream a backup, and load one block by block. The client checks the whole file before it sends a block.
struct BackupRoutes: Sendable {
  let mesh: Mesh

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/backup") { request, _ in
      try QueryParameters(of: request)
      try mesh.requireJoined()
      return Response(
        status: .ok, headers: [.contentType: "application/octet-stream", .cacheControl: "no-store"],
        body: body(from: try await mesh.beginBackup()))
    }
    router.post("v1/restore") { request, _ in
      let query = try QueryParameters(of: request, texts: ["id", "version", "epoch"])
      let mark = BackupMark(
        id: try query.number("id"), version: try query.number("version"), epoch: try query.number("epoch"))
      try mesh.requireJoined()
      try await mesh.beginRestore(of: mark)
      return Response(status: .noContent)
    }
    router.post("v1/restore/entries") { request, _ in
      let id = try backupID(in: request)
      guard let block = try? await request.body.collect(upTo: StoreRestore.blockLimit) else {
        throw AdminFailure(.tooLong, "The block is longer than \(StoreRestore.blockLimit) bytes.")
      }
      return try AdminRoutes.answer(
        RestoreReport(entries: try await mesh.restorer.load(Array(block.readableBytesView), of: id)))
    }
    router.post("v1/restore/end") { request, _ in
      try await mesh.restorer.end(try backupID(in: request))
      return Response(status: .noContent)
    }
  }

  private func backupID(in request: Request) throws -> UInt64 {
    try mesh.requireJoined()
    return try QueryParameters(of: request, texts: ["id"]).number("id")
  }

  /// After a failure, the answer gets a block with the reason and breaks off, so that every HTTP client notices.
  private func body(from source: BackupStreamProducer) -> ResponseBody {
    ResponseBody { writer in
      var source = source
      do {
        while let bytes = try await source.next() { try await writer.write(ByteBuffer(bytes: bytes)) }
      } catch let error as BackupError {
        try await writer.write(ByteBuffer(bytes: source.end(with: error)))
        throw error
      }
      try await writer.finish(nil)
    }
  }
}
#endif
