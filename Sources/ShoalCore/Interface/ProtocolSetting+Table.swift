/// The table of the protocol's settings.
extension ProtocolSetting {
  /// All settings that every member of a cluster may share, in the order of their validation. A replay sends no
  /// messages of an application, so it needs no settings for them.
  package static let all: [ProtocolSetting] =
    detection + gossip + membership + messaging.map(\.notReplayed) + coordination

  private static let detection: [ProtocolSetting] = [
    .time(
      "detection.probeInterval", \.detection.probeInterval, from: .milliseconds(10), to: .seconds(3_600), "10 ms to 1 h"
    ),
    .time("detection.probeTimeout", \.detection.probeTimeout) { value, all in
      let probeInterval = all.detection.probeInterval
      return (value > .zero && value < probeInterval, "above zero and below probeInterval (\(probeInterval))")
    },
    .number("detection.indirectProbeCount", \.detection.indirectProbeCount, from: 0, to: 16, "0 to 16"),
    .time(
      "detection.toleratedFreeze", \.detection.toleratedFreeze, from: .milliseconds(100), to: .seconds(60),
      "100 ms to 1 min"),
    .time("detection.toleratedPause", \.detection.toleratedPause) { value, all in
      let toleratedFreeze = all.detection.toleratedFreeze
      return (
        value >= toleratedFreeze && value <= .seconds(600),
        "not below toleratedFreeze (\(toleratedFreeze)) and at most 10 min"
      )
    },
    .time("detection.returnProof", \.detection.returnProof, from: .zero, to: .seconds(300), "0 to 5 min"),
    .time(
      "detection.isolationPatience", \.detection.isolationPatience, from: .seconds(1), to: .seconds(3_600), "1 s to 1 h"
    ),
    .time(
      "detection.crossRegionTimeout", \.detection.crossRegionTimeout, from: .milliseconds(100), to: .seconds(3_600),
      "100 ms to 1 h"),
    .number("detection.localHealthLimit", \.detection.localHealthLimit, from: 0, to: 32, "0 to 32"),
  ]

  private static let gossip: [ProtocolSetting] = [
    .time("gossip.interval", \.gossip.interval, from: .milliseconds(10), to: .seconds(3_600), "10 ms to 1 h"),
    .number("gossip.fanout", \.gossip.fanout, from: 0, to: 16, "0 to 16"),
    .number("gossip.retransmitMultiplier", \.gossip.retransmitMultiplier, from: 1, to: 100, "1 to 100"),
    .number("gossip.datagramBytes", \.gossip.datagramBytes, from: 1_100, to: 4_000, "1,100 to 4,000"),
  ]

  private static let membership: [ProtocolSetting] = [
    .time(
      "membership.joinTimeout", \.membership.joinTimeout, from: .milliseconds(100), to: .seconds(3_600), "100 ms to 1 h"
    ),
    .time("membership.joinRetryInterval", \.membership.joinRetryInterval, from: .milliseconds(10), "at least 10 ms"),
    .time("membership.joinRetryLimit", \.membership.joinRetryLimit) { value, all in
      let joinRetryInterval = all.membership.joinRetryInterval
      return (
        value >= joinRetryInterval && value <= .seconds(86_400),
        "not below joinRetryInterval (\(joinRetryInterval)), and at most a day"
      )
    },
    // Workers must not have this setting, so a replay cannot give it to all members.
    foundsAloneAfter.notReplayed,
    .time(
      "membership.foundingPatience", \.membership.foundingPatience, from: .zero, to: .seconds(86_400), "0 to 1 day"),
    .time("membership.repairQuietTime", \.membership.repairQuietTime, from: .zero, "not negative"),
    .time("membership.repairPatience", \.membership.repairPatience) { value, all in
      let repairQuietTime = all.membership.repairQuietTime
      return (value >= repairQuietTime, "not below repairQuietTime (\(repairQuietTime))")
    },
    .time("membership.tombstoneLifetime", \.membership.tombstoneLifetime, from: .seconds(1), "at least 1 s"),
    .number("membership.tombstoneLimit", \.membership.tombstoneLimit, from: 16, to: 1_048_576, "16 to 1,048,576"),
    .number("membership.memberLimit", \.membership.memberLimit, from: 2, to: 1_048_576, "2 to 1,048,576"),
    .number(
      "membership.metadataByteLimit", \.membership.metadataByteLimit, from: 65_536, to: 4_294_967_296,
      "65,536 to 4,294,967,296"),
  ]

  private static let messaging: [ProtocolSetting] = [
    .number(
      "messaging.messageLimit", \.messaging.messageLimit, from: MessagingConfiguration.lowestMessageLimit,
      to: MessagingConfiguration.highestMessageLimit, "1 KiB to 256 MiB"),
    .number("messaging.outboxLimit", \.messaging.outboxLimit, from: 64 << 10, to: 1 << 30, "64 KiB to 1 GiB"),
    .number("messaging.outboxLimitInAll", \.messaging.outboxLimitInAll) { value, all in
      let outboxLimit = all.messaging.outboxLimit
      return (value >= outboxLimit, "not below outboxLimit (\(outboxLimit))")
    },
    .number("messaging.receiveLimit", \.messaging.receiveLimit, from: 64 << 10, to: 256 << 20, "64 KiB to 256 MiB"),
    .number("messaging.receiveLimitInAll", \.messaging.receiveLimitInAll) { value, all in
      let receiveLimit = all.messaging.receiveLimit
      return (value >= receiveLimit, "not below receiveLimit (\(receiveLimit))")
    },
    .number("messaging.assemblyLimit", \.messaging.assemblyLimit) { value, all in
      let messageLimit = all.messaging.messageLimit
      return (value >= 2 * messageLimit, "at least twice messageLimit (\(messageLimit))")
    },
    .number("messaging.broadcastFanOut", \.messaging.broadcastFanOut, from: 2, to: 256, "2 to 256"),
    .time(
      "messaging.relayPatience", \.messaging.relayPatience, from: .milliseconds(100), to: .seconds(60),
      "100 ms to 1 min"),
    .number("messaging.reorderLimit", \.messaging.reorderLimit, from: 64 << 10, to: 1 << 30, "64 KiB to 1 GiB"),
    .number("messaging.orderLimit", \.messaging.orderLimit, from: 64 << 10, to: 1 << 30, "64 KiB to 1 GiB"),
    .number("messaging.latestLimit", \.messaging.latestLimit, from: 64 << 10, to: 1 << 30, "64 KiB to 1 GiB"),
    .time("messaging.idleTimeout", \.messaging.idleTimeout, from: .seconds(1), to: .seconds(86_400), "1 s to 1 day"),
    .time(
      "messaging.keepAliveInterval", \.messaging.keepAliveInterval, from: .milliseconds(100), to: .seconds(3_600),
      "100 ms to 1 h"),
    .time(
      "messaging.keepAliveBusyInterval", \.messaging.keepAliveBusyInterval, from: .milliseconds(100),
      to: .seconds(3_600), "100 ms to 1 h"),
    .time(
      "messaging.keepAliveTimeout", \.messaging.keepAliveTimeout, from: .milliseconds(100), to: .seconds(600),
      "100 ms to 10 min"),
    .time(
      "messaging.silenceTimeout", \.messaging.silenceTimeout, from: .milliseconds(10), to: .seconds(60),
      "10 ms to 1 min"),
    .time("messaging.acknowledgementDelay", \.messaging.acknowledgementDelay, from: .zero, to: .seconds(1), "0 to 1 s"),
    .time(
      "messaging.redialInterval", \.messaging.redialInterval, from: .milliseconds(1), to: .seconds(60), "1 ms to 1 min"),
    .time("messaging.redialLimit", \.messaging.redialLimit) { value, all in
      let redialInterval = all.messaging.redialInterval
      return (
        value >= redialInterval && value <= .seconds(600),
        "not below redialInterval (\(redialInterval)) and at most 10 min"
      )
    },
    .number("messaging.clientLimit", \.messaging.clientLimit, from: 0, to: 16_384, "0 to 16,384"),
    .time(
      "messaging.clientTimeout", \.messaging.clientTimeout, from: .milliseconds(100), to: .seconds(3_600),
      "100 ms to 1 h"),
    .flag("messaging.reportsUndecodableAsGap", \.messaging.reportsUndecodableAsGap),
  ]

  private static let coordination: [ProtocolSetting] = [
    .flag("coordination.isEnabled", \.coordination.isEnabled),
    // The bench cannot build a custom policy, and the others depend on NodeIDs that a replay lacks.
    policy.notReplayed,
    // Each member has its own value.
    .flag("coordination.isEligible", \.coordination.isEligible).notReplayed,
    .time(
      "coordination.settleTime", \.coordination.settleTime, from: .milliseconds(10), to: .seconds(60), "10 ms to 1 min"),
    .number("coordination.settleLimitFactor", \.coordination.settleLimitFactor, from: 1, to: 100_000, "1 to 100000"),
    quorum,
    .time(
      "coordination.leaseTime", \.coordination.leaseTime, from: .milliseconds(200), to: .seconds(60), "200 ms to 1 min"),
    .time(
      "coordination.voterTimeout", \.coordination.voterTimeout, from: .seconds(1), to: .seconds(86_400), "1 s to 1 day"),
    // Each member has its own value.
    .flag("coordination.leavesForGood", \.coordination.leavesForGood).notReplayed,
    .flag("coordination.acceptsAnySpare", \.coordination.acceptsAnySpare),
  ]

  private static let foundsAloneAfter = ProtocolSetting(
    name: "membership.foundsAloneAfter", storage: .optionalTime(\.membership.foundsAloneAfter)
  ) { all throws(ConfigurationError) in
    guard let wait = all.membership.foundsAloneAfter else { return }
    let isInRange = wait >= .seconds(1) && wait <= .seconds(86_400)
    try ConfigurationError.require(isInRange, "membership.foundsAloneAfter", wait, "1 s to 1 day, or nil")
  }

  private static let policy = ProtocolSetting(name: "coordination.policy", storage: .policy) {
    all throws(ConfigurationError) in
    try all.coordination.policy.validate()
  }

  private static let quorum = ProtocolSetting(name: "coordination.quorum", storage: .quorum) {
    all throws(ConfigurationError) in
    try all.coordination.quorum.validate()
  }
}
