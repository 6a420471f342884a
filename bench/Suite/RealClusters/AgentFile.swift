#if Tools
import ArgumentParser
import Logging
import Shoal
import ShoalCore
import ShoalOptions

/// The value of `--config`: the settings of the protocol in the configuration file of an agent.
struct AgentFile: Sendable {
  let path: String
  /// The settings as options of an agent.
  private let words: [String]
  /// The settings of the file that change the protocol, but that no scenario has.
  let ignored: [String]

  /// Options that change the protocol. The others name addresses, files and stores, which scenarios do not have.
  private static let used: Set = [
    "preset", "tolerated-freeze", "tolerated-pause", "found-alone-after", "policy", "voter", "expected-size", "lease",
    "cross-region-timeout", "voter-timeout", "suspicion", "founding-patience", "leave-for-good", "accept-any-spare",
  ]
  /// Options that change the protocol, but are not simulated, or concern one member alone.
  private static let unused: Set = ["transport", "role", "not-eligible", "join-only"]
  /// Options of an agent beyond those of its member.
  private static let ofAgentAlone: Set = [
    "admin", "admin-token-file", "admin-tls-cert", "admin-tls-key", "admin-tls-client-ca", "admin-allow-origin",
    "grpc", "otlp", "otlp-header", "log-level", "log-format", "check-http", "check-tcp", "check-command",
    "check-interval", "check-timeout", "check-failures", "check-successes", "check-starts-unavailable",
    "metrics-address", "check-follow-redirects", "check-host", "dns",
  ]

  init(_ path: String) throws {
    let options = AgentOption.declared(by: MemberOptions.self)
    let file = try SettingsFile(path: path, options: options, ignoring: Self.ofAgentAlone)
    guard file.faults.isEmpty else { throw ValidationError(file.faults.joined(separator: " ")) }
    self.path = path
    words = file.settings.filter { Self.used.contains($0.name) }.flatMap(\.words)
    ignored = file.settings.map(\.name).filter(Self.unused.contains)
  }

  /// Returns the file's settings, and the preset that they build on. Voters become the first members of the cluster.
  ///
  /// - Parameter preset: replaces the preset of the file, as the command line of an agent does.
  func settings(preset: PresetName?) throws -> (configuration: ShoalCore.CoreConfiguration, preset: PresetName) {
    let member: MemberOptions
    let replacement = preset.map { ["--preset", $0.rawValue] } ?? []
    do { member = try MemberOptions.parse(words + replacement) } catch {
      throw ValidationError("\(path): \(MemberOptions.message(for: error))")
    }
    var configuration = try member.configuration(keys: nil, logger: Logger(label: "shoal-bench")).settings
    if case .voters(let names) = configuration.coordination.quorum {
      configuration.coordination.quorum = .firstNodes(names.count)
    }
    return (configuration, preset ?? PresetName(rawValue: member.preset.rawValue) ?? .lan)
  }
}
#endif
