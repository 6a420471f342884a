import Foundation
import Programs
import TestSupport
import Testing

/// The parts of the reference that are written from the program. `make reference` writes them again.
@Suite(.serialized, .timeLimit(.minutes(5))) struct GeneratedPageTests {
  /// Expects a text between the comments that begin and end a part of a page, or writes it there.
  private func expect(_ text: String, as part: String, of page: String) throws {
    let path = "docs/reference/\(page).md"
    let old = try ProjectFile.text(path)
    let begin = try #require(old.range(of: "<!-- begin \(part): written by make reference -->\n"))
    let end = try #require(old.range(of: "<!-- end \(part) -->"))
    let new = old.replacingCharacters(
      in: begin.upperBound..<end.lowerBound, with: "\n\(text.trimmingCharacters(in: .newlines))\n\n")
    if ProcessInfo.processInfo.environment["SHOAL_WRITE_REFERENCE"] == "1" {
      return try new.write(toFile: "\(ProjectFile.root)/\(path)", atomically: true, encoding: .utf8)
    }
    let isCurrent = old == new
    #expect(isCurrent, "the \(part) in \(path) are outdated; run: make reference")
  }

  @Test("COMMANDS.md has the help of every command")
  func commands() async throws {
    let dump = try await FinishedProgram.run([BuiltPrograms.shoal, "--experimental-dump-help"]).text
    try expect(CommandReference.text(fromDump: dump), as: "commands", of: "COMMANDS")
  }

  @Test("CONFIGURATION.md has the agent's own table of its options")
  func options() async throws {
    let table = try await FinishedProgram.run([BuiltPrograms.shoal, "config", "options"]).text
    #expect(table.contains("SHOAL_EXPECTED_SIZE"))
    try expect(table, as: "options", of: "CONFIGURATION")
  }

  @Test("CONFIGURATION.md has the documentation of every setting of the library")
  func settings() throws {
    let reference = try SettingReference(sourcesIn: "\(ProjectFile.root)/Sources")
    try expect(reference.properties, as: "properties", of: "CONFIGURATION")
    try expect(reference.timings, as: "timings", of: "CONFIGURATION")
    try expect(reference.client, as: "client", of: "CONFIGURATION")
  }

  @Test("ROUTES.md has every route of the OpenAPI description")
  func routes() throws {
    let description = try ProjectFile.text("Sources/ShoalAdmin/Server/openapi.yaml")
    try expect(RouteReference.text(fromOpenAPI: description), as: "routes", of: "ROUTES")
  }

  @Test("METRICS.md has every metric of an agent with all features")
  func metrics() async throws {
    let programs = URL(fileURLWithPath: BuiltPrograms.shoal).deletingLastPathComponent().path
    let path = "\(programs):\(ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin")"
    let run = try await FinishedProgram.run(["/bin/sh", "-ec", MetricReference.script], environment: ["PATH": path])
    try #require(run.status == 0, "\(run.errors)")
    try expect(MetricReference.text(fromExposition: run.text), as: "metrics", of: "METRICS")
  }
}
