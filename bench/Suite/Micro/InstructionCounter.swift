#if Tools
import Foundation
import Programs

/// Counts an operation's instructions by running this program under valgrind twice, with two numbers of steps: the
/// difference is what the steps take, whatever came before them.
///
/// Runs a copy without debug information, because valgrind cannot read that of the Swift compiler.
package final class InstructionCounter {
  private static let fewer = 500
  private static let more = 1_500
  /// Number of steps that are prepared in either run. It is equal in both, so that the cost of preparing cancels out.
  static let prepared = 1_500

  private let valgrind: String
  private let folder: URL

  private var program: String { folder.appendingPathComponent("program").path }

  /// Throws when valgrind or strip is missing, and says how to install it.
  ///
  /// - Parameter path: the program to run.
  init(of path: String = Children.ownPath) throws {
    valgrind = try Self.find("valgrind", package: "valgrind")
    let strip = try Self.find("strip", package: "binutils")
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-bench-\(UUID().uuidString)")
    self.folder = folder
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    let child = try Children.run(strip, ["--strip-debug", "-o", program, path])
    guard child.ending == .success else {
      throw StepFailure("strip made no copy of \(path): \(child.errors)")
    }
  }

  deinit { try? FileManager.default.removeItem(at: folder) }

  private static func find(_ program: String, package: String) throws -> String {
    let places = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map { "\($0)/\(program)" }
    guard let found = places.first(where: { FileManager.default.isExecutableFile(atPath: $0) }) else {
      throw StepFailure(
        "Counting instructions needs \(program), and it is not installed: apt-get install \(package) (Debian, Ubuntu).")
    }
    return found
  }

  /// Returns the number of instructions that one step of an operation takes.
  func count(_ operation: String) throws -> Double {
    let few = try total(operation, steps: Self.fewer)
    let many = try total(operation, steps: Self.more)
    return Double(many - few) / Double(Self.more - Self.fewer)
  }

  private func total(_ operation: String, steps: Int) throws -> Int {
    let arguments = [
      "--tool=callgrind", "--callgrind-out-file=/dev/null", program, "micro", "--operation", operation,
      "--steps", "\(steps)",
    ]
    let child = try Children.run(valgrind, arguments, label: "\(operation): instructions under valgrind")
    guard child.ending == .success, let total = Self.collected(in: child.errors) else {
      throw StepFailure("valgrind counted nothing for \(operation): \(child.errors)")
    }
    return total
  }

  /// Runs the program, and returns the profile of what it does between its first two calls of `getppid`.
  func profile(_ arguments: [String], label: String) throws -> CallgrindProfile {
    let file = folder.appendingPathComponent("profile").path
    let options = [
      "--tool=callgrind", "--callgrind-out-file=\(file)", "--dump-before=getppid", "--collect-systime=yes",
      "--compress-strings=no", "--compress-pos=no", "--fair-sched=yes",
    ]
    let child = try Children.run(valgrind, options + [program] + arguments, label: "\(label): under valgrind")
    guard child.ending == .success, let data = FileManager.default.contents(atPath: "\(file).2") else {
      throw StepFailure("valgrind counted nothing for \(label): \(child.errors)")
    }
    return CallgrindProfile(String(decoding: data, as: UTF8.self), program: program)
  }

  /// Reads the number from a line such as `==123== Collected : 456`.
  package static func collected(in text: String) -> Int? {
    text.split(separator: "\n").first { $0.contains("Collected :") }?.split(separator: " ").last.flatMap { Int($0) }
  }
}
#endif
