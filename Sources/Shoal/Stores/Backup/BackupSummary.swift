/// What a complete backup contains.
public struct BackupSummary: Sendable, Hashable {
  /// The name of the cluster that was backed up.
  public let cluster: String
  /// When the backup began, as the time since 1970. It has every write that was acknowledged before.
  public let time: Duration
  /// The number of entries in all stores.
  public let entries: Int
  /// The size of the file.
  public let bytes: Int
  package let mark: BackupMark
}

/// How far a backup or a restore has come.
public struct BackupProgress: Sendable, Hashable {
  /// The number of entries so far.
  public let entries: Int
  /// The part of the work that is done, from 0 to 1.
  public let fraction: Double
}

/// Identifies a backup, and tells above which numbers a restored cluster must go on.
package struct BackupMark: Sendable, Hashable {
  /// A random number.
  package let id: UInt64
  /// The highest version that any partition has assigned, and so the highest fencing token of a lock or a job.
  package let version: UInt64
  /// The highest epoch of a coordinator.
  package let epoch: UInt64

  package init(id: UInt64, version: UInt64, epoch: UInt64) {
    (self.id, self.version, self.epoch) = (id, version, epoch)
  }
}
