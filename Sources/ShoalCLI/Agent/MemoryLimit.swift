#if Tools
import Foundation

/// The memory that this process may use: the limit of its container or service manager, and at most what the machine
/// has.
enum MemoryLimit {
  static var bytes: UInt64 {
    let groups = (try? String(contentsOfFile: "/proc/self/cgroup", encoding: .utf8)) ?? ""
    return min(ProcessInfo.processInfo.physicalMemory, files(of: groups).compactMap(limit).min() ?? .max)
  }

  /// Files that may hold a limit: those of the process's own control group and of all groups above it, in either
  /// version of control groups.
  private static func files(of groups: String) -> [String] {
    groups.split(separator: "\n").flatMap { line -> [String] in
      let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard parts.count == 3, parts[1].isEmpty || parts[1].split(separator: ",").contains("memory") else { return [] }
      let (root, name) =
        parts[1].isEmpty ? ("/sys/fs/cgroup", "memory.max") : ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")
      let folders = parts[2].split(separator: "/")
      return (0...folders.count).map { ([root] + folders.prefix($0).map(String.init) + [name]).joined(separator: "/") }
    }
  }

  /// Reads a limit in bytes; nil when the file does not exist or says "max".
  private static func limit(in file: String) -> UInt64? {
    (try? String(contentsOfFile: file, encoding: .utf8)).flatMap {
      UInt64($0.trimmingCharacters(in: .whitespacesAndNewlines))
    }
  }

  /// A warning when a limit for stores, in MiB, is more than memory allows; nil otherwise. An agent needs about 48 MiB
  /// besides its stores. Each entry takes a tenth more memory than its size.
  static func warning(storeLimit: Int, available: UInt64 = bytes) -> String? {
    let needed = UInt64(storeLimit) * 11 / 10 + 48
    guard needed << 20 > available else { return nil }
    return
      "--store-limit \(storeLimit) needs \(needed) MiB when stores are full, but this process may use \(available >> 20) MiB "
      + "and would be killed; lower it, or allow more memory"
  }
}
#endif
