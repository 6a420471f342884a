#if Tools
import Foundation
import GRPCCore
import Shoal
import ShoalAdmin
import SwiftProtobuf

extension ShoalGRPCService {
  func getEntry(
    request: ServerRequest<Calls.GetEntry.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.GetEntry.Output> {
    let key = request.message.key
    var answer = Calls.GetEntry.Output()
    guard request.message.confirmation != .owner else {
      throw RPCError(code: .invalidArgument, message: "A read cannot have CONFIRMATION_OWNER; leave it out.")
    }
    let store = try store(request.message.store, confirmedBy: request.message.confirmation, for: request.metadata)
    if let entry = try await store.get(key) {
      answer.entry = Shoal_V1_Entry(key, entry)
    }
    return ServerResponse(message: answer)
  }

  func setEntry(
    request: ServerRequest<Calls.SetEntry.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.SetEntry.Output> {
    let entry = request.message
    let store = try store(entry.store, confirmedBy: entry.confirmation, for: request.metadata)
    let life =
      entry.ttlSeconds == 0
      ? nil : try ClientAPIService.life(entry.ttlSeconds, "ttl_seconds", shown: "\(entry.ttlSeconds)")
    let condition: StoreCondition =
      switch entry.condition {
      case .ifAbsent(true): .isAbsent
      case .ifVersion(let version): .hasVersion(version)
      case .ifAbsent(false), nil: .always
      }
    let version = try await store.set(entry.key, Array(entry.value), expiresAfter: life, if: condition)
    return ServerResponse(message: .with { $0.version = version })
  }

  func removeEntry(
    request: ServerRequest<Calls.RemoveEntry.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.RemoveEntry.Output> {
    let entry = request.message
    try await store(entry.store, confirmedBy: entry.confirmation, for: request.metadata).remove(
      entry.key, if: entry.hasIfVersion ? .hasVersion(entry.ifVersion) : .always)
    return ServerResponse(message: .init())
  }

  func listEntries(
    request: ServerRequest<Calls.ListEntries.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ListEntries.Output> {
    let list = request.message
    let report = try await admin.calls.stores.page(
      of: try store(list.store, for: request.metadata), under: list.under,
      size: list.pageSize == 0 ? nil : Int(list.pageSize),
      token: list.pageToken.isEmpty ? nil : list.pageToken)
    let entries = report.entries.map { entry in
      Shoal_V1_EntrySummary.with {
        ($0.key, $0.version, $0.bytes) = (entry.key, entry.version, UInt64(entry.bytes))
        if let timeLeft = entry.timeLeft { $0.secondsLeft = timeLeft }
      }
    }
    return ServerResponse(message: .with { ($0.entries, $0.nextPageToken) = (entries, report.nextPageToken ?? "") })
  }

  func watchEntries(
    request: ServerRequest<Calls.WatchEntries.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.WatchEntries.Output> {
    let watch = try await admin.calls.watches.open(request.message.store, under: request.message.under)
    return stream { writer in
      defer { watch.finish() }
      while let item = await watch.next() {
        if case .stale(true) = item {
          throw RPCError(
            code: .unavailable,
            message:
              "The owners of some entries do not answer, so changes may be missing; call again, or at another agent.")
        }
        // Heartbeats are not passed on: HTTP/2 has its own.
        if case .change(let change) = item { try await writer.write(Shoal_V1_EntryChange(change)) }
      }
    }
  }

  /// The store of a call. Its calls end at the client's deadline.
  private func store(
    _ name: String, confirmedBy members: Shoal_V1_Confirmation = .all, for metadata: Metadata
  ) throws -> ByteStore {
    let members: WriteAckLevelName =
      switch members {
      case .unspecified, .all: .all
      case .majority: .majority
      case .owner: .owner
      case .UNRECOGNIZED(let number):
        throw RPCError(code: .invalidArgument, message: "confirmation is \(number), which this agent does not know.")
      }
    var store = try admin.calls.stores.store(name, confirmedBy: members)
    store.timeout = metadata.timeout(atMost: store.timeout)
    return store
  }
}

extension Shoal_V1_Entry {
  fileprivate init(_ key: String, _ entry: StoredValue<[UInt8]>) {
    self.init()
    (self.key, value, version) = (key, Data(entry.value), entry.version)
    if let timeLeft = entry.timeLeft { secondsLeft = timeLeft / .seconds(1) }
  }
}

extension Shoal_V1_EntryChange {
  fileprivate init(_ change: StoreChange<[UInt8]>) {
    self.init()
    self.change =
      switch change {
      case .set(let key, let entry): .set(Shoal_V1_Entry(key, entry))
      case .removed(let key): .removed(key)
      case .caughtUp: .complete(true)
      }
  }
}
#endif
