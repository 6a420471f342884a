#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCharts

/// A system that `shoal-bench message` measures in turns with Shoal.
///
/// Each rival is a program of its own, so that `shoal-bench` builds without TLS and gRPC.
enum MessageRival: String, ExpressibleByArgument, CaseIterable {
  case tls
  case grpc

  /// The path of the rival's program, and the command that builds it.
  private var program: (path: String, command: String) {
    switch self {
    case .tls: (BuiltPrograms.path(of: "shoal-bench-tls"), "make bench ARGS=message")
    case .grpc: (".build/rivals/grpc-exchange", "make rivals")
    }
  }

  /// Throws an error with the remedy if the rival's program is not built.
  func requireProgram() throws {
    guard FileManager.default.isExecutableFile(atPath: program.path) else {
      throw StepFailure("'\(program.path)' is not there: '\(program.command)' builds it.")
    }
  }

  /// Runs the rival's program, which measures each of `count` figures for `seconds`.
  func measure(_ count: Int, seconds: Double) throws -> [Double] {
    let child = try Children.run(
      program.path, [ChartTextFormatter.plain(seconds), Self.certificate, Self.key], label: rawValue)
    guard let values = try? JSONDecoder().decode([Double].self, from: child.output), values.count == count else {
      throw StepFailure("'\(program.path)' has failed: \(child.errors)")
    }
    return values
  }

  /// The command with which the TLS baseline repeats one call, as `CallWorkload` does.
  static func workload(_ name: String, count: Int) -> [String] {
    [Self.tls.program.path, name, "\(count)", certificate, key]
  }

  /// A certificate for this comparison alone, which never leaves the machine.
  private static let certificate = """
    -----BEGIN CERTIFICATE-----
    MIIBgDCCASWgAwIBAgIUfS+6CU5Lf1vN3KvD8Y5T8mLNxDcwCgYIKoZIzj0EAwIw
    FDESMBAGA1UEAwwJbG9jYWxob3N0MCAXDTI2MTIyMTEwMjEwN1oYDzIxMjYxMTI3
    MTAyMTA3WjAUMRIwEAYDVQQDDAlsb2NhbGhvc3QwWTATBgcqhkjOPQIBBggqhkjO
    PQMBBwNCAARZBQh5h7dYOYVgO0o7XCwAkPQ22mjXFPEz6XJlzWNlP81hruguwaB3
    TXR2Z97eRoLm2CmIF1uBmvF5qaXn0hr1o1MwUTAdBgNVHQ4EFgQUl6mj+XOCRz5b
    LAboSE6Jg/78aGQwHwYDVR0jBBgwFoAUl6mj+XOCRz5bLAboSE6Jg/78aGQwDwYD
    VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEA+2hoRjLAiWEnXYzVwiic
    bIBrvRdUxVMHF/rDTjy4SigCIQCkLFn9wLxResgn30ZbeB+fj6JopE2px8isSlyd
    4RI6Ew==
    -----END CERTIFICATE-----
    """
  private static let key = """
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg4GCVG/ClLdxktKAm
    vgRjU7oqcs2rpLwY1kW2fotFa+ahRANCAARZBQh5h7dYOYVgO0o7XCwAkPQ22mjX
    FPEz6XJlzWNlP81hruguwaB3TXR2Z97eRoLm2CmIF1uBmvF5qaXn0hr1
    -----END PRIVATE KEY-----
    """
}
#endif
