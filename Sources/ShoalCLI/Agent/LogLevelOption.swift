#if Tools
import ArgumentParser
import Logging

/// The value of `--log-level`.
enum LogLevelOption: String, ExpressibleByArgument, CaseIterable {
  case trace
  case debug
  case info
  case notice
  case warning
  case error
  case critical

  init?(argument: String) { self.init(rawValue: argument.lowercased() == "warn" ? "warning" : argument.lowercased()) }

  var level: Logger.Level { Logger.Level(rawValue: rawValue) ?? .info }
}
#endif
