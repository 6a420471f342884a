import NIOCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The limit of open files and sockets for this process.
package enum FileLimit {
  /// The current limit of open files.
  package static var current: Int { Int(clamping: limits.rlim_cur) }
  /// The hard limit, up to which this process may raise its own limit.
  package static var hardest: Int { Int(clamping: limits.rlim_max) }

  /// Raises the limit of open files to the hard limit, or to `wanted` if that is higher and the system allows it.
  package static func raise(to wanted: Int = 0) {
    var raised = limits
    raised.rlim_cur = raised.rlim_max
    if hardest < wanted {
      var beyond = raised
      beyond.rlim_cur = rlim_t(wanted)
      beyond.rlim_max = rlim_t(wanted)
      if set(&beyond) { return }
    }
    _ = set(&raised)
  }

  /// Makes the process use fewer files when its limit is very low. Call it before anything is started.
  package static func economize() {
    if current < 64 { NIOSingletons.groupLoopCountSuggestion = 1 }
  }

  private static var limits: rlimit {
    var limit = rlimit()
    #if canImport(Glibc)
    let status = unsafe getrlimit(__rlimit_resource_t(UInt32(RLIMIT_NOFILE.rawValue)), &limit)
    #else
    let status = unsafe getrlimit(RLIMIT_NOFILE, &limit)
    #endif
    // The usual limit of open files is assumed if the system does not report it.
    return status == 0 ? limit : rlimit(rlim_cur: 1_024, rlim_max: 1_024)
  }

  private static func set(_ limit: inout rlimit) -> Bool {
    #if canImport(Glibc)
    unsafe setrlimit(__rlimit_resource_t(UInt32(RLIMIT_NOFILE.rawValue)), &limit) == 0
    #else
    unsafe setrlimit(RLIMIT_NOFILE, &limit) == 0
    #endif
  }
}
