#if Bench
import ArgumentParser
import ShoalCore

/// The options that all scenarios share.
struct RunOptions: ParsableArguments, Sendable {
  @Option(
    name: [.long, .customLong("members")], parsing: .unconditional,
    help:
      "Number of members. The default differs by scenario. A list, as in 10,100,1000, compares its values, here and in any other option."
  )
  var nodes: Int?

  @Option(help: "Random seed of the first run. Later runs use the following seeds.")
  var seed: UInt64 = 1

  @Option(parsing: .unconditional, help: "How many runs, spread over the cores. The default differs by scenario.")
  var runs: Int?

  @OptionGroup var network: NetworkOptions

  @Option(help: "Configuration of all nodes; classic is memberlist's, without any of Shoal's features. Default: lan.")
  var preset: PresetName?

  @Option(
    help: ArgumentHelp("Take the protocol's settings from the configuration file of an agent.", valueName: "file"),
    transform: AgentFile.init)
  var config: AgentFile?

  @Option(
    name: .customLong("set"),
    help: ArgumentHelp(
      "A setting of MeshConfiguration, as in detection.toleratedFreeze=4s or detection.probeInterval=1s,2s. May be repeated.",
      valueName: "name=value"), transform: SettingChange.init)
  var settings: [SettingChange] = []

  @Option(help: "Switch one feature off. May be repeated.")
  var without: [FeatureName] = []

  @Option(help: "simulated: in virtual time; loopback: real nodes on sockets of 127.0.0.1, one run at a time.")
  var transport = TransportName.simulated

  @Flag(help: "With --transport loopback: give each node its own identity, and require identities.")
  var identities = false

  @OptionGroup var output: Output

  @OptionGroup var files: PictureFiles

  @Flag(help: "With --html or --svg: leave out the curve of classic SWIM, whose runs may take much longer.")
  var noClassic = false

  func validate() throws {
    if let runs { try check("--runs", runs, in: 1...100_000) }
    if transport == .loopback, !network.isDefault {
      throw ValidationError(
        "--loss, --loss-pattern, --latency, --jitter, --bandwidth, regions and zones are for --transport simulated")
    }
    if identities, transport != .loopback { throw ValidationError("--identities is for --transport loopback") }
    try files.checkApart(from: [output.json, config?.path, network.regions.file?.path])
    let configuration = try configuration
    do { try configuration.validate() } catch { throw ValidationError(error.description) }
  }

  /// The agent's file, unless the members run classic SWIM, which has timings of its own.
  private var usedFile: AgentFile? { preset == .classic ? nil : config }

  /// The settings before `--set` and `--without`, and the preset that they build on.
  var base: (configuration: CoreConfiguration, preset: PresetName) {
    get throws { try usedFile?.settings(preset: preset) ?? ((preset ?? .lan).configuration, preset ?? .lan) }
  }

  var configuration: CoreConfiguration {
    get throws {
      var configuration = try base.configuration
      for setting in settings { setting.apply(&configuration) }
      // As at an agent, a pause is tolerated at least as long as a freeze.
      if !settings.contains(where: { $0.text.hasPrefix("detection.toleratedPause=") }) {
        configuration.detection.toleratedPause = max(
          configuration.detection.toleratedPause, configuration.detection.toleratedFreeze)
      }
      for without in without { configuration.features.subtract(without.feature) }
      return configuration
    }
  }

  /// The settings of the members in words.
  var settingFacts: [String] {
    let origins = [
      usedFile.map {
        "settings of \($0.path)" + ($0.ignored.isEmpty ? "" : " without \($0.ignored.joined(separator: " and "))")
      }, (config == nil ? preset ?? .lan : preset).map { "preset \($0)" },
    ]
    return origins.compactMap(\.self) + settings.map(\.text) + without.map { "without \($0.name)" }
      + (identities ? ["with identities"] : [])
  }

  /// These options with the settings of classic SWIM.
  var classic: RunOptions {
    var classic = self
    (classic.preset, classic.config, classic.settings, classic.without) = (.classic, nil, [], [])
    return classic
  }
}

/// Refuses a value outside of an option's range.
func check<Value: Comparable>(_ option: String, _ value: Value, in range: ClosedRange<Value>, _ unit: String = "")
  throws
{
  guard !range.contains(value) else { return }
  throw ValidationError("\(option) must be \(range.lowerBound) to \(range.upperBound)\(unit), but is \(value)")
}

/// Where the members of a scenario run: in a simulation, or on real sockets.
package enum TransportName: String, ExpressibleByArgument, CaseIterable, Sendable {
  /// In virtual time, over a simulated network.
  case simulated
  /// In real time: real members on sockets of 127.0.0.1, which encrypt their packets with a key.
  case loopback
}

/// The value of `--preset`: the name of a configuration.
enum PresetName: String, ExpressibleByArgument, CaseIterable, Sendable {
  case lan, classic, local, wan

  init?(argument: String) { self.init(rawValue: argument.lowercased()) }

  var configuration: CoreConfiguration {
    switch self {
    case .lan: .lan
    case .classic: .classic
    case .local: .local
    case .wan: .wan
    }
  }
}

/// One of the protocol's features, by the name in `Features.named`.
struct FeatureName: ExpressibleByArgument, Sendable {
  let name: String
  let feature: Features

  init?(argument: String) {
    guard let known = Features.named.first(where: { $0.name == argument }) else { return nil }
    name = known.name
    feature = known.feature
  }

  static var allValueStrings: [String] { Features.named.map(\.name) }
}
#endif
