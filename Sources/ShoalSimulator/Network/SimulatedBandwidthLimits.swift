import ShoalCore

/// The links between machines and the network, where these carry a limited number of bytes per second.
///
/// A packet waits behind the earlier ones on its sender's uplink and on its receiver's downlink. Datagrams do not wait
/// behind segments of streams, as with the fair queueing of Linux.
struct SimulatedBandwidthLimits {
  /// Longest wait of a datagram for one link. A datagram that would wait longer is dropped.
  static let longestWait = Nanoseconds.milliseconds(250)

  /// The times until which one direction of a link is busy.
  private struct Queue {
    var segments = Instant.zero
    var datagrams = Instant.zero
  }

  private struct Link {
    /// Bytes per second for the streams of this machine alone; nil when only the common limit applies.
    var streamLimit: UInt64?
    var inbound = Queue()
    var outbound = Queue()
  }

  /// Bytes per second for every link, in each direction; nil for no limit.
  var commonLimit: UInt64?
  /// The links by machine. Empty while there has been no limit.
  private var links: [Link] = []

  mutating func limitStreams(of machine: Int32, to bytesPerSecond: UInt64?) {
    addLinks(through: machine)
    links[Int(machine)] = Link(streamLimit: bytesPerSecond)
  }

  /// Returns when a segment has passed both links.
  mutating func transmit(segment bytes: Int, from sender: Int32, to receiver: Int32, at now: Instant) -> Instant {
    guard commonLimit != nil || !links.isEmpty else { return now }
    addLinks(through: max(sender, receiver))
    var end = now
    for (machine, way) in [(Int(sender), \Link.outbound), (Int(receiver), \Link.inbound)] {
      guard let limit = links[machine].streamLimit ?? commonLimit else { continue }
      links[machine][keyPath: way].segments = max(now, links[machine][keyPath: way].segments) + Self.time(bytes, limit)
      end = max(end, links[machine][keyPath: way].segments)
    }
    return end
  }

  /// Returns how long a datagram takes to pass both links; nil when it is dropped.
  mutating func transmit(datagram bytes: Int, from sender: Int32, to receiver: Int32, at now: Instant) -> Nanoseconds? {
    guard let commonLimit else { return 0 }
    addLinks(through: max(sender, receiver))
    let span = Self.time(bytes, commonLimit)
    guard let up = Self.add(span, to: &links[Int(sender)].outbound, at: now),
      let down = Self.add(span, to: &links[Int(receiver)].inbound, at: now)
    else { return nil }
    return max(up, down)
  }

  private static func add(_ span: Nanoseconds, to queue: inout Queue, at now: Instant) -> Nanoseconds? {
    guard queue.datagrams.since(now) <= longestWait else { return nil }
    queue.datagrams = max(now, queue.datagrams) + span
    queue.segments = max(now, queue.segments) + span
    return queue.datagrams.since(now)
  }

  private static func time(_ bytes: Int, _ bytesPerSecond: UInt64) -> Nanoseconds {
    UInt64(bytes) * .seconds(1) / bytesPerSecond
  }

  private mutating func addLinks(through machine: Int32) {
    while links.count <= machine { links.append(Link()) }
  }
}
