#if Tools
import Foundation

/// The instructions by layer and the system calls in an uncompressed output file of callgrind.
package struct CallgrindProfile {
  package enum Layer: String, CaseIterable {
    case driver, core, stores, encryption, nio, tasks, runtime, library

    var title: String {
      switch self {
      case .driver: "Shoal"
      case .core: "ShoalCore"
      case .stores: "ShoalStore"
      case .encryption: "encryption"
      case .nio: "SwiftNIO"
      case .tasks: "tasks"
      case .runtime: "Swift runtime"
      case .library: "C library"
      }
    }
  }

  package private(set) var instructions: [Layer: Double] = [:]
  package private(set) var systemCalls = 0.0

  /// The functions whose system calls count. Valgrind adds system calls to others, such as to each reading of a clock.
  private static let countedCalls = ["read", "write", "send", "recv", "epoll", "timerfd", "sem_", "__futex", "syscall"]

  /// - Parameter program: the path of the program that has run.
  package init(_ text: String, program: String) {
    var (object, layer, isCall, isCounted) = ("", nil as Layer?, false, false)
    for line in text.utf8.split(separator: UInt8(ascii: "\n")).lazy.map({ String(decoding: $0, as: UTF8.self) }) {
      if line.hasPrefix("ob=") {
        object = String(line.dropFirst(3))
      } else if line.hasPrefix("fn=") {
        layer = Self.layer(of: String(line.dropFirst(3)), in: object, isProgram: object == program)
        isCounted = Self.countedCalls.contains { line.dropFirst(3).hasPrefix($0) }
      } else if line.hasPrefix("calls=") {
        isCall = true
      } else if line.first?.isNumber == true, !exchange(&isCall, with: false), let layer {
        // The columns are the line number, instructions, system calls and their time. After `calls=`, they are the callee's.
        let counts = line.split(separator: " ").compactMap { Double($0) } + [0, 0]
        instructions[layer, default: 0] += counts[1]
        if isCounted { systemCalls += counts[2] }
      }
    }
  }

  /// The layer of a function; nil for the functions with which the benchmark counts allocations.
  private static func layer(of function: String, in object: String, isProgram: Bool) -> Layer? {
    guard isProgram else {
      let libraries: [(String, Layer)] = [
        ("libsodium", .encryption), ("Concurrency", .tasks), ("dispatch", .tasks), ("libswift", .runtime),
        ("Foundation", .runtime),
      ]
      return libraries.first { object.contains($0.0) }?.1 ?? .library
    }
    guard !["malloc", "calloc", "realloc", "free", "memalign", "posix_memalign"].contains(function) else { return nil }
    // A mangled name begins with its module. A specialisation from the standard library names the module of its types.
    let modules: [(String, Layer)] = [
      ("13ShoalSecurity", .encryption), ("CNIOBoringSSL", .encryption), ("ShoalBenchTLS", .nio),
      ("10ShoalStore", .stores),
      ("9ShoalCore", .core), ("5Shoal", .driver), ("NIO", .nio), ("Workload", .driver),
    ]
    let found = modules.compactMap { name, layer in function.range(of: name).map { ($0.lowerBound, layer) } }
    return found.min { $0.0 < $1.0 }?.1 ?? (function.contains("$s") ? .runtime : .library)
  }
}
#endif
