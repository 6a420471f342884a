#if Bench
import ArgumentParser
import Foundation
import ShoalCore
import ShoalInput

/// The value of `--set`: one setting of the protocol under its name in `MeshConfiguration`, as in `gossip.fanout=5`.
package struct SettingChange: Sendable {
  private typealias Change = @Sendable (inout CoreConfiguration) -> Void
  private typealias Entry = (name: String, read: @Sendable (String) throws -> Change)

  /// The setting as it was written.
  let text: String
  let apply: @Sendable (inout CoreConfiguration) -> Void

  package static var names: [String] { entries.map(\.name) }

  init(_ text: String) throws {
    let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { throw ValidationError("write NAME=VALUE, as in detection.toleratedFreeze=4s") }
    guard let entry = Self.entries.first(where: { $0.name == parts[0] }) else {
      let plain = parts[0].lowercased().replacing("-", with: "")
      let nearest =
        Self.names.first { $0.lowercased().hasSuffix(".\(plain)") }
        ?? SpellingSuggestion.nearest(to: parts[0], among: Self.names)
      throw ValidationError(
        "\(parts[0]) is not a setting; "
          + (nearest.map { "did you mean \($0)?" } ?? "there are \(Self.names.joined(separator: ", "))"))
    }
    self.text = text
    apply = try entry.read(parts[1])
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

  private static func entry<Value: SettingValue>(
    _ name: String, _ path: any WritableKeyPath<CoreConfiguration, Value> & Sendable
  ) -> Entry {
    let read: @Sendable (String) throws -> Change = { text in
      let value = try Value.read(text)
      return { $0[keyPath: path] = value }
    }
    return (name, read)
  }

  private static let entries: [Entry] = [
    entry("detection.probeInterval", \.detection.probeInterval),
    entry("detection.probeTimeout", \.detection.probeTimeout),
    entry("detection.indirectProbeCount", \.detection.indirectProbeCount),
    entry("detection.toleratedFreeze", \.detection.toleratedFreeze),
    entry("detection.toleratedPause", \.detection.toleratedPause),
    entry("detection.returnProof", \.detection.returnProof),
    entry("detection.isolationPatience", \.detection.isolationPatience),
    entry("detection.crossRegionTimeout", \.detection.crossRegionTimeout),
    entry("detection.localHealthLimit", \.detection.localHealthLimit),
    entry("gossip.interval", \.gossip.interval),
    entry("gossip.fanout", \.gossip.fanout),
    entry("gossip.retransmitMultiplier", \.gossip.retransmitMultiplier),
    entry("gossip.datagramBytes", \.gossip.datagramBytes),
    entry("membership.joinTimeout", \.membership.joinTimeout),
    entry("membership.joinRetryInterval", \.membership.joinRetryInterval),
    entry("membership.joinRetryLimit", \.membership.joinRetryLimit),
    entry("membership.foundsAloneAfter", \.membership.foundsAloneAfter),
    entry("membership.foundingPatience", \.membership.foundingPatience),
    entry("membership.repairQuietTime", \.membership.repairQuietTime),
    entry("membership.repairPatience", \.membership.repairPatience),
    entry("membership.tombstoneLifetime", \.membership.tombstoneLifetime),
    entry("membership.tombstoneLimit", \.membership.tombstoneLimit),
    entry("membership.memberLimit", \.membership.memberLimit),
    entry("membership.metadataByteLimit", \.membership.metadataByteLimit),
    entry("coordination.isEnabled", \.coordination.isEnabled),
    entry("coordination.policy", \.coordination.policy),
    entry("coordination.isEligible", \.coordination.isEligible),
    entry("coordination.settleTime", \.coordination.settleTime),
    entry("coordination.settleLimitFactor", \.coordination.settleLimitFactor),
    entry("coordination.quorum", \.coordination.quorum),
    entry("coordination.leaseTime", \.coordination.leaseTime),
    entry("coordination.voterTimeout", \.coordination.voterTimeout),
    entry("coordination.leavesForGood", \.coordination.leavesForGood),
    entry("coordination.acceptsAnySpare", \.coordination.acceptsAnySpare),
    entry("messaging.messageLimit", \.messaging.messageLimit),
    entry("messaging.outboxLimit", \.messaging.outboxLimit),
    entry("messaging.outboxLimitInAll", \.messaging.outboxLimitInAll),
    entry("messaging.receiveLimit", \.messaging.receiveLimit),
    entry("messaging.receiveLimitInAll", \.messaging.receiveLimitInAll),
    entry("messaging.assemblyLimit", \.messaging.assemblyLimit),
    entry("messaging.broadcastFanOut", \.messaging.broadcastFanOut),
    entry("messaging.relayPatience", \.messaging.relayPatience),
    entry("messaging.reorderLimit", \.messaging.reorderLimit),
    entry("messaging.orderLimit", \.messaging.orderLimit),
    entry("messaging.latestLimit", \.messaging.latestLimit),
    entry("messaging.idleTimeout", \.messaging.idleTimeout),
    entry("messaging.keepAliveInterval", \.messaging.keepAliveInterval),
    entry("messaging.keepAliveBusyInterval", \.messaging.keepAliveBusyInterval),
    entry("messaging.keepAliveTimeout", \.messaging.keepAliveTimeout),
    entry("messaging.silenceTimeout", \.messaging.silenceTimeout),
    entry("messaging.acknowledgementDelay", \.messaging.acknowledgementDelay),
    entry("messaging.redialInterval", \.messaging.redialInterval),
    entry("messaging.redialLimit", \.messaging.redialLimit),
    entry("messaging.clientLimit", \.messaging.clientLimit),
    entry("messaging.clientTimeout", \.messaging.clientTimeout),
    entry("messaging.reportsUndecodableAsGap", \.messaging.reportsUndecodableAsGap),
  ]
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
