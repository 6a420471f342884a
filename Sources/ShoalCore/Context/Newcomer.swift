/// A process that wants to become a member.
struct Newcomer {
  /// The newcomer's member record. Its seniority is set at admission.
  let record: Record
  /// The protocol version that the newcomer and this member use.
  /// The address that the newcomer believes to have. `record` may have the address that this member sees instead.
  let ownEndpoint: Endpoint
  let version: UInt8
  let answersChecks: Bool
  /// False if only an open port was found at its address. That port may belong to a later process of its name.
  var hasAnswered = true
}

/// The progress of the check that a newcomer can be reached at its address.
struct AddressCheck {
  let newcomer: Newcomer
  /// The sequence number of the first ping. Further pings use the next numbers.
  let exchange: UInt32
  var attempts: UInt32 = 0
  /// Whether the newcomer's port accepts connections, and no other process has answered there.
  var isPortOpen = false

  static let firstWait = Nanoseconds.milliseconds(20)
  /// How many times the wait for an answer doubles from ping to ping. In all, a newcomer has two and a half seconds to
  /// answer.
  private static let doublings: UInt32 = 5
  /// The number of unanswered pings after which this member also tries a TCP connection to the newcomer. That is 300 ms
  /// after the first ping.
  static let attemptsBeforeDial: UInt32 = 4
  /// Newcomers that answer the pings to their addresses within this time are announced to the cluster together.
  static let gatherTime = Nanoseconds.milliseconds(3)

  /// How long to wait for the answer to the next ping.
  var wait: Nanoseconds { Self.firstWait << UInt64(min(attempts, Self.doublings)) }
}

/// A seed, or a member that a seed has named instead of itself, to which this process connects in order to join.
struct DialledSeed {
  /// The address of the seed as the user wrote it.
  let address: String
  let endpoint: Endpoint
}
