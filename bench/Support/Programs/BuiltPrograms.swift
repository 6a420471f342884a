import Foundation

/// Programs that were built together with the tests.
package enum BuiltPrograms {
  package static var shoal: String { path(of: "shoal") }

  /// The path of the last release's program, or nil if it is not built.
  package static var lastRelease: String? {
    ProcessInfo.processInfo.environment["SHOAL_LAST_RELEASE"].flatMap { $0.isEmpty ? nil : $0 }
  }

  /// The path of a program of this package. `swift test` builds all of them.
  package static func path(of name: String) -> String {
    folder.appendingPathComponent(name).path
  }

  private static var folder: URL {
    #if canImport(Darwin)
    // On macOS, a program of the toolchain loads the tests as a bundle.
    final class Marker {}
    let bundle = Bundle(for: Marker.self).bundleURL
    if bundle.pathExtension == "xctest" { return bundle.deletingLastPathComponent() }
    #endif
    // The first argument is only a fallback, because it is not a path if the shell has found the program by its name.
    return URL(fileURLWithPath: Bundle.main.executablePath ?? CommandLine.arguments[0]).deletingLastPathComponent()
  }
}
