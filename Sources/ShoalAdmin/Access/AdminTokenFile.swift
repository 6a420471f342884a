#if Tools
import Foundation

/// The paths of token files: one file per port of the HTTP API, under the user's state directory.
package enum AdminTokenFile {
  /// The token file of the agent that runs as the system's own service.
  package static func servicePath(port: UInt16) -> String { "/var/lib/shoal/admin-\(port).token" }

  /// This user's token file: `$XDG_STATE_HOME/shoal/admin-PORT.token`, or below `~/.local/state` without the variable.
  package static func path(
    port: UInt16, environment: [String: String] = ProcessInfo.processInfo.environment
  ) -> String {
    folder(environment: environment) + "/admin-\(port).token"
  }

  /// The folder of this user's token files.
  package static func folder(environment: [String: String] = ProcessInfo.processInfo.environment) -> String {
    stateDirectory(environment: environment) + "/shoal"
  }

  private static func stateDirectory(environment: [String: String]) -> String {
    // A relative path is to be ignored, says the XDG base directory specification.
    if let state = environment["XDG_STATE_HOME"], state.hasPrefix("/") { return state }
    let home = environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil } ?? NSHomeDirectory()
    return home + "/.local/state"
  }
}
#endif
