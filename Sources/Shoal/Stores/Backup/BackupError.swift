/// The reason why a backup or a restore has failed: a code for programs, and a sentence for people.
public struct BackupError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable, CaseIterable {
    /// The file cannot be read or written.
    case fileFailed
    /// The file is no complete backup, has been altered, or comes from a later release.
    case invalidFile
    /// The cluster has entries, or an unfinished restore of another backup.
    case notEmpty
    /// The cluster could not read or write entries, for instance because it has no stores, or they are full.
    case clusterFailed
    /// The task was cancelled.
    case cancelled
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong and what to do, in a sentence for people.
  public let message: String
  /// The error of the store that has failed; nil for other failures.
  public let cause: StoreError?

  init(_ code: Code, _ message: String) { (self.code, self.message, cause) = (code, message, nil) }

  init(_ error: StoreError) { (code, message, cause) = (.clusterFailed, error.message, error) }

  static func checkCancellation() throws(BackupError) {
    if Task.isCancelled { throw BackupError(.cancelled, "the task was cancelled") }
  }

  public var description: String { message }
}
