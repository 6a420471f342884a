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
}
#endif
