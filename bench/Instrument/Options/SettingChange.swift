#if Bench
import ArgumentParser
import Foundation
package import ShoalCore
import ShoalInput

/// The value of `--set`: one setting of the protocol under its name in `MeshConfiguration`, as in `gossip.fanout=5`.
package struct SettingChange: Sendable {
  private typealias Change = @Sendable (inout CoreConfiguration) -> Void

  /// The setting as it was written.
  let text: String
  package let apply: @Sendable (inout CoreConfiguration) -> Void

  package static var names: [String] { ProtocolSetting.all.map(\.name) }

  package init(_ text: String) throws {
    let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { throw ValidationError("write NAME=VALUE, as in detection.toleratedFreeze=4s") }
    guard let setting = ProtocolSetting.all.first(where: { $0.name == parts[0] }) else {
      let plain = parts[0].lowercased().replacing("-", with: "")
      let nearest =
        Self.names.first { $0.lowercased().hasSuffix(".\(plain)") }
        ?? SpellingSuggestion.nearest(to: parts[0], among: Self.names)
      throw ValidationError(
        "\(parts[0]) is not a setting; "
          + (nearest.map { "did you mean \($0)?" } ?? "there are \(Self.names.joined(separator: ", "))"))
    }
    self.text = text
    apply = try Self.change(setting, to: parts[1])
  }

  /// The end of a sentence that says why a setting has not changed a result.
  static func reasonForNoEffect(of name: String) -> String {
    switch name {
    case "gossip.fanout", "gossip.interval", "gossip.retransmitMultiplier":
      "updates travel along broadcast trees; random gossip takes over only for bursts of joins, or with --preset classic"
    case "detection.probeTimeout": "the timeout of a ping follows the measured round trip"
    case "detection.toleratedPause": "it applies only when a paused process is silent for longer"
    case "coordination.leaseTime", "coordination.voterTimeout": "it applies only when a member of a quorum fails"
    case _ where name.hasPrefix("messaging."): "no scenario sends messages of an application"
    default: "none of the phases above waits for it"
    }
  }

  private static func change(_ setting: ProtocolSetting, to text: String) throws -> Change {
    switch setting.storage {
    case .time(let path): try change(path, to: text)
    case .optionalTime(let path): try change(path, to: text)
    case .number(let path): try change(path, to: text)
    case .flag(let path): try change(path, to: text)
    case .policy: try change(\.coordination.policy, to: text)
    case .quorum: try change(\.coordination.quorum, to: text)
    }
  }

  private static func change<Value: SettingValue>(_ path: ProtocolSetting.Path<Value>, to text: String) throws -> Change
  {
    let value = try Value.read(text)
    return { $0[keyPath: path] = value }
  }
}

/// A type that settings have, as it is written on a command line.
private protocol SettingValue: Sendable {
  static func read(_ text: String) throws -> Self
}

extension Duration: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self { try Quantity.duration(text) }
}

extension Duration?: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self { text == "never" ? nil : try Quantity.duration(text) }
}

extension Int: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self {
    guard let number = Int(text) else { throw ValidationError("write a whole number") }
    return number
  }
}

extension Bool: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self {
    guard let flag = Bool(text) else { throw ValidationError("write true or false") }
    return flag
  }
}

extension CoordinatorPolicy: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self {
    guard let policy = CoordinatorPolicy(parsing: text) else {
      throw ValidationError("write oldest, highestID, lowestID or rendezvous=KEY")
    }
    return policy
  }
}

extension Quorum: SettingValue {
  fileprivate static func read(_ text: String) throws -> Self {
    if text == "none" { return .none }
    guard let match = text.wholeMatch(of: /(voters|expectedSize):([0-9]{1,5})/), let count = Int(match.2) else {
      throw ValidationError("write none, voters:N for the first N nodes, or expectedSize:N")
    }
    return match.1 == "voters" ? .firstNodes(count) : .expectedSize(count)
  }

  /// The first members of a scenario's cluster as its voters.
  static func firstNodes(_ count: Int) -> Quorum { .voters(Set((0..<count).map { "node-\($0)" })) }
}
#endif
