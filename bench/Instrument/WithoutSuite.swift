#if Bench && !Tools
import ArgumentParser
import ShoalCore

// All that the instrument uses of the folder Suite. These stand in for it in a build with the trait Bench alone.

extension ShoalBench {
  static let suite: [CommandGroup] = []
}

extension MetricTitle {
  static func ofSuite(_ name: String) -> String? { nil }
}

extension Experiment {
  func playReal(_ plan: ClusterPlan, _ progress: Progress) throws -> [Samples] {
    throw ValidationError("--transport loopback needs sockets. \(ShoalBench.wholeBuildHint)")
  }
}

struct AgentFile: Sendable {
  let path: String
  let ignored: [String]

  private static var refusal: ValidationError {
    ValidationError("it needs the options of the agent. \(ShoalBench.wholeBuildHint)")
  }

  init(_ path: String) throws { throw Self.refusal }

  func settings(preset: PresetName?) throws -> (configuration: CoreConfiguration, preset: PresetName) {
    throw Self.refusal
  }
}
#endif
