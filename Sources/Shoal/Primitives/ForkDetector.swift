import Synchronization

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Tells a forked process from its parent. This costs no system call, so it can be checked for each packet.
package enum ForkDetector {
  private static let count = Atomic<Int>(0)
  /// Whether the system counts each fork in the new process. It refuses only when it has no memory.
  private static let isCounted = pthread_atfork(nil, nil) { ForkDetector.count.add(1, ordering: .relaxed) } == 0

  /// A number that stays the same in this process, and differs in a process that is forked from it.
  package static var number: Int { isCounted ? count.load(ordering: .relaxed) : Int(getpid()) }
}
