/// One setting of `CoreConfiguration`: its name, where it is stored, and its valid values. The table `all` serves the
/// validation, `shoal-bench --set`, and the replays of incidents.
package struct ProtocolSetting: Sendable {
  package typealias Path<Value> = any WritableKeyPath<CoreConfiguration, Value> & Sendable

  /// The type and the place of a setting's value.
  package enum Storage: Sendable {
    case time(Path<Duration>)
    case optionalTime(Path<Duration?>)
    case number(Path<Int>)
    case flag(Path<Bool>)
    case policy
    case quorum
  }

  /// The name in `MeshConfiguration`, as in `gossip.fanout`.
  package let name: String
  package let storage: Storage
  /// Whether the replay of an incident gives all members the value of the member that has recorded it.
  private(set) var isReplayed = true
  let validate: @Sendable (CoreConfiguration) throws(ConfigurationError) -> Void

  /// The settings in which a configuration differs from the default, as `shoal-bench --set` takes them.
  package static func replayed(of configuration: CoreConfiguration) -> [String] {
    all.filter(\.isReplayed).compactMap { setting in
      let text = setting.text(in: configuration)
      return text == setting.text(in: .lan) ? nil : "\(setting.name)=\(text)"
    }
  }

  private func text(in configuration: CoreConfiguration) -> String {
    func seconds(_ time: Duration) -> String { "\(time / .seconds(1))s" }
    switch storage {
    case .time(let path): return seconds(configuration[keyPath: path])
    case .optionalTime(let path): return configuration[keyPath: path].map(seconds) ?? "never"
    case .number(let path): return "\(configuration[keyPath: path])"
    case .flag(let path): return "\(configuration[keyPath: path])"
    case .policy: return configuration.coordination.policy.name
    case .quorum:
      // A replay gets named voters apart from the settings.
      guard case .expectedSize(let size) = configuration.coordination.quorum else { return "none" }
      return "expectedSize:\(size)"
    }
  }
}

/// The rows of the table.
extension ProtocolSetting {
  /// Whether a value is valid beside the other settings, and the rule in words.
  typealias Rule<Value> = @Sendable (Value, CoreConfiguration) -> (holds: Bool, text: String)

  /// This setting, left out of replays.
  var notReplayed: ProtocolSetting {
    var setting = self
    setting.isReplayed = false
    return setting
  }

  static func time(
    _ name: String, _ path: Path<Duration>, from lowest: Duration, to highest: Duration? = nil, _ text: String
  ) -> ProtocolSetting {
    time(name, path) { value, _ in (value >= lowest && value <= highest ?? value, text) }
  }

  static func time(_ name: String, _ path: Path<Duration>, rule: @escaping Rule<Duration>) -> ProtocolSetting {
    row(name, .time(path), path, rule)
  }

  static func number(
    _ name: String, _ path: Path<Int>, from lowest: Int, to highest: Int, _ text: String
  ) -> ProtocolSetting {
    number(name, path) { value, _ in (value >= lowest && value <= highest, text) }
  }

  static func number(_ name: String, _ path: Path<Int>, rule: @escaping Rule<Int>) -> ProtocolSetting {
    row(name, .number(path), path, rule)
  }

  static func flag(_ name: String, _ path: Path<Bool>) -> ProtocolSetting {
    ProtocolSetting(name: name, storage: .flag(path)) { _ in }
  }

  private static func row<Value>(
    _ name: String, _ storage: Storage, _ path: Path<Value>, _ rule: @escaping Rule<Value>
  ) -> ProtocolSetting {
    ProtocolSetting(name: name, storage: storage) { configuration throws(ConfigurationError) in
      let value = configuration[keyPath: path]
      let (holds, text) = rule(value, configuration)
      try ConfigurationError.require(holds, name, value, text)
    }
  }
}
