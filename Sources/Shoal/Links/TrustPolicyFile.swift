import ShoalCore
import ShoalSecurity

/// The file in which a process keeps its cluster's policy over restarts: the encoded policy, then the cluster's name.
struct TrustPolicyFile {
  let path: String
  let clusterID: String
  let disk: any StateFileSystem

  /// The largest file that is read, in bytes. A policy takes less.
  private static let limit = 1 << 16

  /// Returns the stored policy; nil when there is no file.
  func read() throws(MeshError) -> TrustPolicy? {
    let bytes: [UInt8]?
    do { bytes = try disk.read(path, limit: Self.limit) } catch {
      throw MeshError(.invalidConfiguration, "\(path) \(error.what); let the user of this process read it")
    }
    guard let bytes else { return nil }
    var reader = ByteReader(bytes.rawSpan)
    guard let policy = try? TrustPolicy(from: &reader), let owner = try? reader.readString(limit: 64) else {
      throw MeshError(
        .invalidConfiguration,
        "the file \(path) with the cluster's bans is damaged, or of a later release; remove it, and other members will send them"
      )
    }
    guard owner == clusterID else {
      throw MeshError(
        .invalidConfiguration,
        "the file \(path) has the bans of the cluster \"\(owner)\", not \"\(clusterID)\"; remove it")
    }
    return policy
  }

  /// Returns when the policy is safe from a crash.
  func write(_ policy: TrustPolicy) throws(DiskFailure) {
    var bytes = policy.encoded
    bytes.writeString(clusterID)
    try disk.replace(disk.target(of: path), with: bytes)
  }
}
