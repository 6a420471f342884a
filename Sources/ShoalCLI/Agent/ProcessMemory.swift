#if Tools
import Foundation

/// Sets how this process manages its memory.
enum ProcessMemory {
  /// Makes all threads share one heap. Call this before the process has other threads.
  ///
  /// Otherwise, memory that one thread frees stays with that thread. One thread reads the entries of stores and another
  /// replaces them, so an agent would keep up to twice their size.
  static func shareHeap() {
    #if canImport(Glibc)
    // Swift's module Glibc has neither this function nor the name of its option, M_ARENA_MAX.
    guard let symbol = unsafe dlsym(nil, "mallopt") else { return }
    let setOption = unsafe unsafeBitCast(symbol, to: (@convention(c) (_ option: Int32, _ value: Int32) -> Int32).self)
    _ = setOption(-8, 1)
    #endif
  }

  /// Waits until the start is over, and then unmaps the code pages that the process has touched so far.
  ///
  /// Most of them hold code that runs once, such as the parser of options. They stay in the kernel's page cache, which
  /// maps a page again when it is needed, and can reclaim the others sooner.
  static func releaseStartupPages() async {
    #if canImport(Glibc)
    guard (try? await Task.sleep(for: .seconds(5))) != nil,
      let maps = try? FileHandle(forReadingFrom: URL(fileURLWithPath: "/proc/self/smaps")).readToEnd()
    else { return }
    var candidate: (start: UInt, end: UInt)?
    for line in [UInt8](maps).split(separator: UInt8(ascii: "\n")) {
      if line.starts(with: "Anonymous:".utf8) {
        // A mapping with private changes, such as relocations or a debugger's breakpoints, would lose them.
        if let (start, end) = candidate.take(), line.reversed().starts(with: " 0 kB".utf8.reversed()) {
          _ = unsafe madvise(UnsafeMutableRawPointer(bitPattern: start), Int(end - start), MADV_DONTNEED)
        }
      } else if line.contains(UInt8(ascii: "/")) {
        let words = String(decoding: line, as: UTF8.self).split(separator: " ", maxSplits: 2)
        let bounds = words[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
        candidate = bounds.count == 2 && words.count == 3 && words[1].hasPrefix("r-") ? (bounds[0], bounds[1]) : nil
      }
    }
    #endif
  }
}
#endif
