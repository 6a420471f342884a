#if Bench
import AllocationCounter
import Foundation

/// What this process and the whole machine have used so far.
struct Machine {
  /// When the other figures were taken, in seconds of a monotonic clock.
  private(set) var time = Double(now) / 1e9
  /// CPU time of all threads of this process, user and system, in seconds.
  private(set) var processorTime = Self.processSeconds
  /// How often all threads of this process have called malloc and its like; 0 where that cannot be counted.
  private(set) var allocations = Self.countedAllocations
  /// Resident memory of this process, in bytes.
  let resident = Self.residentBytes
  /// CPU time of all processors, hypervisor included, in seconds. Nil where the system does not tell.
  private var machineTime = Self.machineSeconds

  /// Largest share of the CPU time that other programs may take. Beyond it, measured times say little.
  static let busyShare = 0.2
  /// Largest share of probe periods in which members may stall because the machine is busy. In each period, a member
  /// probes (checks) one other member. Beyond this share, a run is not valid.
  static let guardedLimit = 0.05

  /// What was used since `earlier`. Only `resident` keeps its present value.
  func since(_ earlier: Machine) -> Machine {
    var used = self
    used.time -= earlier.time
    used.processorTime -= earlier.processorTime
    used.allocations -= earlier.allocations
    used.machineTime = machineTime.flatMap { now in earlier.machineTime.map { now - $0 } }
    return used
  }

  /// Share of all processors that other programs took, 0 to 1. Makes sense only for a result of `since(_:)`.
  var othersShare: Double? {
    let all = time * Double(ProcessInfo.processInfo.activeProcessorCount)
    return machineTime.map { min(1, max(0, ($0 - processorTime) / max(1e-9, all))) }
  }

  /// The present time of a monotonic clock, in nanoseconds.
  static var now: UInt64 { DispatchTime.now().uptimeNanoseconds }

  static func duration(from start: UInt64, to end: UInt64) -> Duration {
    .nanoseconds(Int64(clamping: end) - Int64(clamping: start))
  }

  private static var processSeconds: Double {
    var time = timespec()
    unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }

  private static var countedAllocations: Double {
    allocation_counter_start_process()
    return Double(allocation_counter_process())
  }

  private static func words(of file: String) -> [Substring] {
    (try? String(contentsOfFile: file, encoding: .utf8))?.split(separator: "\n").first?.split(separator: " ") ?? []
  }

  private static var residentBytes: Double {
    Double(words(of: "/proc/self/statm").dropFirst().first ?? "0").map { $0 * Double(sysconf(Int32(_SC_PAGESIZE))) }
      ?? 0
  }

  /// Reads `/proc/stat`, whose first eight columns are CPU time by its use, in hundredths of a second. The fourth and
  /// the fifth are idle time.
  private static var machineSeconds: Double? {
    let columns = words(of: "/proc/stat").dropFirst().prefix(8).map { Double($0) ?? 0 }
    return columns.count == 8 ? (columns.reduce(0, +) - columns[3] - columns[4]) / 100 : nil
  }

  /// Describes this machine in one line.
  static var description: String {
    let info = ProcessInfo.processInfo
    let processor = (try? String(contentsOfFile: "/proc/cpuinfo", encoding: .utf8))?.split(separator: "\n")
      .first { $0.hasPrefix("model name") }?.split(separator: ":").last?.trimmingCharacters(in: .whitespaces)
    let memory = "\(Int((Double(info.physicalMemory) / 1_073_741_824).rounded())) GiB"
    return [info.operatingSystemVersionString, processor, "\(info.activeProcessorCount) cores", memory].compactMap(
      \.self
    )
    .joined(separator: ", ")
  }
}
#endif
