/// Decides how often dead members are pinged to find out whether they have come back.
package enum ReconnectSchedule {
  /// The shortest time between two pings that a member sends to dead members. They are sent together with probes, so
  /// they need no timer.
  package static let pause = Nanoseconds.seconds(1)
  /// In the first minute after a member's death, all living members together ping the dead one once in this time.
  static let interval = Nanoseconds.seconds(5)
  private static let steadyTime = Nanoseconds.seconds(60)
  private static let longestInterval = Nanoseconds.seconds(600)

  /// Decides by chance whether a member pings the dead member that it has drawn. So `living` members together ping each
  /// of the `dead` ones once per interval.
  ///
  /// - Parameters:
  ///   - elapsed: the time since the member last had its turn at pinging dead members.
  ///   - age: how long the drawn member has been dead.
  package static func asks(
    dead: Int, living: Int, elapsed: Nanoseconds, age: Nanoseconds, random: inout PRNG
  ) -> Bool {
    let wanted = Int(UInt64(stretch(age: age)) * interval / .milliseconds(1))
    return random.below(wanted * max(1, living)) < dead * min(Int(elapsed / .milliseconds(1)), wanted)
  }

  /// The factor by which the time between pings to a dead member has grown. It is 1 in the first minute, and doubles
  /// whenever the time since the death has doubled, until pings are about ten minutes apart.
  package static func stretch(age: Nanoseconds) -> Int {
    var stretch = 1
    var end = steadyTime
    while age >= end, UInt64(stretch) * interval < longestInterval {
      stretch *= 2
      end *= 2
    }
    return stretch
  }
}
