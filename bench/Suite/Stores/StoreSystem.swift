#if Tools
import ArgumentParser
import Foundation
import Shoal

/// A system that `shoal-bench store` measures, in one configuration.
enum StoreSystem: String, CaseIterable, ExpressibleByArgument {
  case shoal, owner, redis, pipelined, disk, nats, raft, etcd

  /// The pairs whose throughput of writes is compared.
  static let pairs: [(own: StoreSystem, rival: StoreSystem)] = [
    (.shoal, .redis), (.shoal, .pipelined), (.owner, .redis), (.owner, .pipelined), (.disk, .nats), (.raft, .etcd),
  ]

  var name: String {
    switch self {
    case .shoal: "Shoal"
    case .owner: "Shoal, `.owner`"
    case .redis: "Redis Cluster"
    case .pipelined: "Redis Cluster, pipelined"
    case .disk: "Shoal on disk"
    case .nats: "NATS JetStream"
    case .raft: "ShoalRaft"
    case .etcd: "etcd"
    }
  }

  func metric(_ name: String, _ unit: String) -> Metric { Metric("\(rawValue)_\(name)", unit) }

  /// The command that prints the version of another system's server.
  var versionCommand: [String]? {
    switch self {
    case .shoal, .owner, .disk, .raft: nil
    case .redis, .pipelined: ["redis-server", "--version"]
    case .nats: ["nats-server", "--version"]
    case .etcd: ["etcd", "--version"]
    }
  }

  static let guaranteeTitles = [
    "replicas of a key", "a write is acknowledged when", "reads", "encrypted", "failure timeout", "client",
  ]

  /// What the system promises as it is measured, in the order of `guaranteeTitles`.
  ///
  /// - Parameter confirmation: the choice for `shoal` and `disk`.
  func guarantees(_ confirmation: ByteStore.Confirmation) -> [String] {
    let replicas = confirmation == .owner ? "the owner has" : confirmation == .majority ? "two have" : "all three have"
    let reads = confirmation == .owner ? "from the owner" : "linearizable"
    let redis = ["2", "the primary has it in memory", "from the primary", "no", "2 s"]
    return switch self {
    case .shoal: ["3", "\(replicas) it in memory", reads, "yes", "2 s", "a member without data"]
    case .owner: ["2", "the owner has it in memory", "from the owner", "yes", "2 s", "a member without data"]
    case .disk: ["3", "\(replicas) synced it to disk", reads, "yes", "2 s", "a member without data"]
    case .redis: redis + ["`redis-benchmark`, a connection for each call in flight"]
    case .pipelined: redis + ["`redis-benchmark`, 3 connections with 21 calls each"]
    case .nats:
      ["3", "two have written it, without a sync", "from any replica", "no", "4 to 9 s", "nats.go, at the leader"]
    case .raft:
      ["3", "two have synced it to disk", "linearizable", "between members", "1 s", "lines of text, at the leader"]
    case .etcd:
      ["3", "two have synced it to disk", "linearizable", "no", "1 s", "etcd's Go client over gRPC, at the leader"]
    }
  }

  /// Starts the system, and returns when values can be stored.
  func start(in folder: URL, confirmation: ByteStore.Confirmation) async throws -> any StoreSubject {
    switch self {
    case .shoal, .disk: try await ShoalSubject.start(in: folder, onDisk: self == .disk, confirmation: confirmation)
    case .owner: try await ShoalSubject.start(in: folder, copies: 2, confirmation: .owner)
    case .redis, .pipelined: try await RedisSubject.start(in: folder, isPipelined: self == .pipelined)
    case .nats: try await NATSSubject.start(in: folder)
    case .raft: try await RaftSubject.start(in: folder)
    case .etcd: try await EtcdSubject.start(in: folder)
    }
  }
}
#endif
