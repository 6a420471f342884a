/// The regions and zones of a simulated or test cluster, and the latencies between them. Its members get the tags
/// `region` and `zone`, and their datagrams and streams are delayed accordingly.
///
/// ```swift
/// var topology = Topology([.init("eu-west", zones: 3), .init("us-east"), .init("ap-south")], latency: .milliseconds(40))
/// topology.setLatency(.milliseconds(110), between: "eu-west", and: "ap-south")
/// ```
/// Members go to the regions in turn, by their numbers, and within a region to its zones in turn.
public struct Topology: Sendable, Hashable {
  /// One region of a topology.
  public struct Region: Sendable, Hashable {
    /// The tag `region` of its members.
    public let name: String
    /// How many members the region gets before it is full. When all regions are full, they are filled once more.
    public let members: Int
    /// The number of its zones, named `zone-0` and so on. With one zone, its members get no tag `zone`.
    public let zones: Int

    /// Describes a region. Numbers below 1 count as 1, and numbers above a million as a million.
    public init(_ name: String, members: Int = 1, zones: Int = 1) {
      self.name = name
      self.members = min(max(1, members), 1_000_000)
      self.zones = min(max(1, zones), 1_000_000)
    }
  }

  /// The numbers of a member's region and of its zone there.
  package struct Place: Sendable, Hashable {
    package var region = 0
    package var zone = 0

    package init() {}
  }

  /// The regions; at least one.
  public let regions: [Region]
  /// One-way latency between two zones of a region, on top of that within a zone. Default 500 µs.
  public var zoneLatency: Duration = .microseconds(500)
  /// How many of a million packets between two regions are lost. Default 0.
  public var lossPerMillion: Int = 0
  /// One-way latencies, by the sender's region and then the receiver's.
  private var latencies: [[Duration]]

  /// Makes a topology with the same one-way latency between all regions. Without any region, it gets one, `region-0`.
  public init(_ regions: [Region], latency: Duration) {
    self.regions = regions.isEmpty ? [Region("region-0")] : regions
    latencies = Array(repeating: Array(repeating: latency, count: self.regions.count), count: self.regions.count)
  }

  /// Makes a topology of equal regions, named `region-0` and so on, with the same one-way latency between all of them.
  public init(regions count: Int, zones: Int = 1, latency: Duration) {
    self.init((0..<max(0, count)).map { Region("region-\($0)", zones: zones) }, latency: latency)
  }

  /// Sets the one-way latency between two regions, in both directions.
  ///
  /// - Precondition: the topology has both regions.
  public mutating func setLatency(_ latency: Duration, between one: String, and other: String) {
    setLatency(latency, from: one, to: other)
    setLatency(latency, from: other, to: one)
  }

  /// Sets the latency from one region to another. The way back stays as it is.
  ///
  /// - Precondition: the topology has both regions.
  public mutating func setLatency(_ latency: Duration, from sender: String, to receiver: String) {
    func number(_ name: String) -> Int {
      guard let number = regions.firstIndex(where: { $0.name == name }) else {
        preconditionFailure("the topology has no region \(name); its regions are \(regions.map(\.name))")
      }
      return number
    }
    latencies[number(sender)][number(receiver)] = latency
  }

  /// The place of the member with this number, counted from 0.
  package func place(of number: Int) -> Place {
    let total = regions.reduce(0) { $0 + $1.members }
    var rest = number % total
    var filled = 0
    while true {
      let open = regions.indices.filter { regions[$0].members > filled }
      let rounds = (open.map { regions[$0].members }.min() ?? filled) - filled
      guard rest >= rounds * open.count else {
        var place = Place()
        place.region = open[rest % open.count]
        let region = regions[place.region]
        place.zone = (number / total * region.members + filled + rest / open.count) % region.zones
        return place
      }
      rest -= rounds * open.count
      filled += rounds
    }
  }

  package func tags(at place: Place) -> [String: String] {
    var tags = [MemberLocation.regionTag: regions[place.region].name]
    if regions[place.region].zones > 1 { tags[MemberLocation.zoneTag] = "zone-\(place.zone)" }
    return tags
  }

  /// The latency from one place to another, on top of that within a zone.
  package func latency(from sender: Place, to receiver: Place) -> Duration {
    guard sender.region == receiver.region else { return max(.zero, latencies[sender.region][receiver.region]) }
    return sender.zone == receiver.zone ? .zero : max(.zero, zoneLatency)
  }

  /// The shortest and the longest latency between two regions; nil with a single region.
  package var regionLatencies: ClosedRange<Duration>? {
    let all = regions.indices.flatMap { from in regions.indices.filter { $0 != from }.map { latencies[from][$0] } }
    guard let shortest = all.min(), let longest = all.max() else { return nil }
    return shortest...longest
  }
}
