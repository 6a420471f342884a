/// Seed addresses that have led a joiner to itself, or to a joiner with another address. Each is the joiner's own, or
/// that of a load balancer with other processes behind it as well.
///
/// The joiner dials such an address again and again. It takes the address for its own only when no attempt has found a
/// member, or a joiner with a lower NodeID, which founds the cluster instead.
struct LoadBalancerAddresses {
  /// Number of attempts. Behind a balancer that draws among ten processes, they miss a certain one in 3 % of cases.
  private static let attemptLimit = 32
  /// Number of attempts that a timeout counts for, so that silent machines do not delay the start for long.
  private static let slowWeight = 8

  /// Attempts at each address. For look-ups only, never iterated. Emptied when it has `DialQueue.batch` entries.
  private var attempts: [Endpoint: Int] = [:]

  var isEmpty: Bool { attempts.isEmpty }

  func contains(_ endpoint: Endpoint) -> Bool { attempts[endpoint] != nil }

  /// Counts an attempt that has found no other founder, and returns whether to make another one.
  mutating func countAttempt(at endpoint: Endpoint, isSlow: Bool) -> Bool {
    guard !endpoint.isLoopback else { return false }
    if !contains(endpoint), attempts.count >= DialQueue.batch { attempts.removeAll() }
    let count = min(Self.attemptLimit, attempts[endpoint, default: 0] + (isSlow ? Self.slowWeight : 1))
    attempts[endpoint] = count
    return count < Self.attemptLimit
  }

  /// Notes that a member, or a joiner that founds the cluster before this one, has answered at an address.
  mutating func restart(at endpoint: Endpoint) { if contains(endpoint) { attempts[endpoint] = 0 } }
}
