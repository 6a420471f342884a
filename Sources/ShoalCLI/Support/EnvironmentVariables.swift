#if Tools
import Foundation
import ShoalOptions

/// Reads environment variables. Spaces around a value are ignored, and an empty variable counts as unset.
struct EnvironmentVariables {
  private let environment: [String: String]

  init(_ environment: [String: String] = ProcessInfo.processInfo.environment) { self.environment = environment }

  /// Returns the value of a variable; nil when it is unset.
  ///
  /// - Throws: when the value is in quotes, which a shell drops and "docker --env-file" keeps.
  func value(_ name: String) throws -> String? {
    let value = environment[name]?.trimmingCharacters(in: .whitespacesAndNewlines) ?? ""
    guard let first = value.first else { return nil }
    guard !StrayQuoteDetector.all.contains(first) || first != value.last else {
      throw CommandFailure(
        "The variable \(name) has quotes around its value; remove them. \"docker --env-file\" does not strip quotes.",
        status: .wrongUse)
    }
    return value
  }

  /// Warnings about variables with nearly the name of a setting. Other variables that begin with `SHOAL_` may belong to
  /// other programs.
  var warnings: [String] {
    let known = Set(AgentOption.all.map(\.variable) + AdminOptions.variables + [KeySource.variable, HeldLock.variable])
    return environment.keys.filter { $0.hasPrefix(AgentOption.prefix) && !known.contains($0) && !Self.isService($0) }
      .sorted().compactMap { name in
        let option = name.dropFirst(AgentOption.prefix.count).lowercased().replacing("_", with: "-")
        return AgentOption.nearest(to: option).map {
          "the variable \(name) is not a setting and is ignored; did you mean \($0.variable)?"
        }
      }
  }

  /// Whether a name is that of a variable by which an orchestrator describes a service, as in
  /// `SHOAL_PORT_7946_TCP_ADDR`.
  private static func isService(_ name: String) -> Bool {
    name.contains("_SERVICE_") || name.contains(/_PORT(_[0-9]+_(TCP|UDP|SCTP)(_[A-Z]+)?)?$/)
  }
}
#endif
