/// Protects numbers that only rise, such as incarnations: one bad packet must not drive them to their maximum.
package enum IncarnationJumpLimit {
  /// Largest step from the known number to a received one. A larger step is refused and counted.
  package static let limit: UInt64 = 1 << 32

  package static func isAcceptable(from known: UInt64, to received: UInt64) -> Bool {
    received <= known || received - known <= limit
  }
}
