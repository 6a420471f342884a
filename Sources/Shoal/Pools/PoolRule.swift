package import ShoalCore

/// Decides when impaired members get calls, because too few members are healthy. The name is from Envoy.
package struct PanicThreshold: Sendable {
  /// The share of healthy members below which all members get calls, 0 to 1.
  package let share: Double

  package init(share: Double) { self.share = share }

  static func validate(_ share: Double) throws(MeshError) {
    guard !(0...1).contains(share) else { return }
    throw MeshError(.invalidConfiguration, "panicThreshold is \(share), but must be a share of 0 to 1")
  }

  /// - Parameter reachable: the number of members that are `isReachable`, the healthy ones included.
  func isReached(healthy: Int, of reachable: Int) -> Bool {
    healthy < reachable && (healthy == 0 || Double(healthy) / Double(reachable) < share)
  }

  /// Returns the members that get calls: the available ones, or all reachable ones if too few are available.
  package func serving(_ members: [Member]) -> [Member] {
    let reachable = members.filter(\.isReachable)
    let healthy = reachable.filter(\.isAvailable)
    return isReached(healthy: healthy.count, of: reachable.count) ? reachable : healthy
  }
}

extension Member {
  /// Whether the member would be available without its impairments. A service that has never started does not count.
  var isReachable: Bool {
    status == .alive && isResponsive && !flags.contains(.leaving) && !isDrained && !impairments.contains(.starting)
  }

  package func has(tags wanted: [String: String]) -> Bool {
    let tags = wanted.isEmpty ? [:] : tags
    return wanted.allSatisfy { tags[$0] == $1 }
  }
}
