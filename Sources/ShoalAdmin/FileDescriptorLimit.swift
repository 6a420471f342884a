#if Tools
import Foundation

/// How many files and sockets this process may have open.
package enum FileDescriptorLimit {
  #if canImport(Glibc)
  private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
  #else
  private static let resource = RLIMIT_NOFILE
  #endif

  /// The soft limit; 0 if the system does not tell it.
  static var limit: Int { Int(clamping: limits.rlim_cur) }

  /// Raises the soft limit, which is often 1,024, as far as the hard limit allows.
  package static func raiseLimit(to count: Int) {
    var limits = limits
    guard limits.rlim_cur < rlim_t(count) else { return }
    limits.rlim_cur = min(rlim_t(count), limits.rlim_max)
    // After a failure, the former limit holds, and servers accept fewer connections.
    _ = unsafe setrlimit(resource, &limits)
  }

  private static var limits: rlimit {
    var limits = rlimit()
    _ = unsafe getrlimit(resource, &limits)
    return limits
  }
}
#endif
