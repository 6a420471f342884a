#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Reserves file descriptors for this process's own use, so that unknown peers cannot use up the last one.
package enum DescriptorReserve {
  /// The number of file descriptors that are kept free of inbound connections: 64, or a tenth of `limit` if that is
  /// less.
  package static func size(limit: Int) -> Int { min(64, limit / 10) }

  /// Whether only the reserved file descriptors are left. The system gives out the lowest free number, so a fresh
  /// descriptor shows how many are in use at least.
  package static func isReached(limit: Int = FileLimit.current) -> Bool {
    let fresh = dup(STDERR_FILENO)
    guard fresh >= 0 else { return errno == EMFILE || errno == ENFILE }
    close(fresh)
    return Int(fresh) + size(limit: limit) >= limit
  }
}
