/// Why a member has drained itself. The drain lasts until the last cause has ended.
struct DrainCause: OptionSet, Sendable, BitwiseCopyable {
  let rawValue: UInt8

  init(rawValue: UInt8) { self.rawValue = rawValue }

  static let packetLoss = DrainCause(rawValue: 1 << 0)
  /// The member's disk or its health check fails.
  static let failure = DrainCause(rawValue: 1 << 1)
  /// None of the member's TCP connections works.
  static let noStreams = DrainCause(rawValue: 1 << 2)
}
