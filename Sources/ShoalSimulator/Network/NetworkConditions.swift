public import ShoalCore

/// How packets travel between machines. All randomness comes from the world's random seed.
public struct NetworkConditions: Sendable, Hashable {
  /// Minimum one-way latency. Default 200 µs.
  public var latency: Duration = .microseconds(200)
  /// Maximum random delay that is added to `latency`, uniformly distributed. Datagrams may overtake each other within
  /// it. Default 300 µs.
  public var jitter: Duration = .microseconds(300)
  /// How many of a million datagrams vanish. Default 0. A lost segment delays a stream's frame by 200 ms instead.
  public var lossPerMillion: Int = 0
  /// How many of a million datagrams arrive twice. Default 0.
  public var duplicatePerMillion: Int = 0
  /// How many of a million datagrams, and segments of streams, are held up by `spike`. Default 0.
  public var spikesPerMillion: Int = 0
  /// How long a held-up packet is late. Default 100 ms.
  public var spike: Duration = .milliseconds(100)
  /// Bandwidth of each machine's link in bytes per second, in each direction. Default nil, for no limit. Datagrams go
  /// ahead of streams, and are lost when they would wait for more than 250 ms.
  public var bytesPerSecond: Int?
  /// The regions and zones of the machines. Default nil: one data centre. Its latencies and losses add to the others.
  /// A process gets its tags `region` and `zone` when it starts.
  public var topology: Topology?

  /// One data centre without faults.
  public init() {}

  /// One data centre without faults.
  public static var lan: NetworkConditions { NetworkConditions() }

  /// Conditions of one data centre that loses this share of datagrams, in percent.
  public static func lossy(percent: Int) -> NetworkConditions {
    var conditions = NetworkConditions()
    conditions.lossPerMillion = percent * 10_000
    return conditions
  }
}
