import Foundation
import Programs
import TestSupport
import Testing

/// Programs in Python that use gRPC, with code generated from `shoal.proto`.
enum PythonProgram {
  static let python = "\(ProjectFile.root)/.build/field/python/bin/python"

  /// Generates the code and runs a program to its end.
  ///
  /// - Parameters:
  ///   - source: the text of the program.
  ///   - folder: for the program and the generated code.
  /// - Returns: what the program has written.
  static func run(_ source: String, in folder: String, environment: [String: String]) async throws -> String {
    try #require(
      FileManager.default.isExecutableFile(atPath: python),
      "There is no Python with grpcio in .build/field; run .ci/install-field.")
    try source.write(toFile: "\(folder)/program.py", atomically: true, encoding: .utf8)
    let generator = ["-m", "grpc_tools.protoc", "-I", "\(ProjectFile.root)/Sources/ShoalGRPC"]
    _ = try await run(
      generator + ["--python_out=\(folder)", "--grpc_python_out=\(folder)", "shoal/v1/shoal.proto"], in: folder, [:])
    return try await run(["\(folder)/program.py"], in: folder, environment)
  }

  private static func run(
    _ arguments: [String], in folder: String, _ environment: [String: String]
  ) async throws -> String {
    let output = "\(folder)/output"
    try Data().write(to: URL(fileURLWithPath: output))
    let handle = try #require(FileHandle(forWritingAtPath: output))
    let program = try StartedProgram(
      [python] + arguments, environment: environment.merging(["PYTHONUNBUFFERED": "1"]) { $1 },
      output: .handle(handle), errors: .handle(handle))
    let ending = await withTaskCancellationHandler {
      await program.end()
    } onCancel: {
      program.send(SIGKILL)
    }
    let text = try String(contentsOfFile: output, encoding: .utf8)
    try #require(ending == .success, "\(text)")
    return text
  }
}
