#if Tools
import Foundation
import Programs

/// What running programs use of this machine. All figures are nil on systems other than Linux.
enum ProcessUsage {
  /// The CPU time of all programs together.
  static func seconds(of programs: [StartedProgram]) -> Double? {
    #if os(Linux)
    programs.reduce(0) { sum, program in
      var (clock, time) = (clockid_t(), timespec())
      guard unsafe clock_getcpuclockid(program.processID, &clock) == 0, unsafe clock_gettime(clock, &time) == 0
      else { return sum }
      return sum + Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
    #else
    nil
    #endif
  }

  /// The median of one line of the programs' `smaps_rollup`, such as `Rss`.
  static func medianBytes(_ field: String, of programs: [StartedProgram]) -> Double? {
    let sizes = programs.compactMap { program in
      let text = (try? String(contentsOfFile: "/proc/\(program.processID)/smaps_rollup", encoding: .utf8)) ?? ""
      return text.split(separator: "\n").first { $0.hasPrefix("\(field):") }.flatMap { Double($0.filter(\.isNumber)) }
    }
    return sizes.isEmpty ? nil : sizes.sorted()[sizes.count / 2] * 1_024
  }
}
#endif
