package import ShoalCore

/// Inbound connections that have not authenticated yet. When the table is full, a new connection replaces another.
///
/// The replaced connection is chosen from the address with the most connections. So an address that fills the table
/// only harms itself, and no peer can choose which connection is closed.
package struct PendingHandshakes {
  /// The largest number of inbound connections that have not authenticated. Beyond it, a new connection replaces an old
  /// one.
  package static let limit = 512
  /// The number of connections that are sampled to find the remote address with the most connections.
  private static let sampleSize = 8

  private struct Handshake {
    let id: StreamID
    /// The remote address without its port; nil when it is not known.
    let host: Endpoint?
  }

  private var all: [Handshake] = []

  package init() {}

  package var isFull: Bool { all.count >= Self.limit }

  /// Adds a connection with its remote address, if that is known.
  package mutating func add(_ id: StreamID, from endpoint: Endpoint?) {
    all.append(Handshake(id: id, host: endpoint?.with(port: 0)))
  }

  package mutating func remove(_ id: StreamID) { all.removeAll { $0.id == id } }

  package mutating func removeAll() { all.removeAll() }

  /// Removes and returns the connection to replace; nil when the table is empty.
  ///
  /// - Parameter draw: returns a random number below its argument.
  package mutating func displace(draw: (Int) -> Int) -> StreamID? {
    guard !all.isEmpty else { return nil }
    let sample = (0..<Self.sampleSize).map { _ in draw(all.count) }
    var (chosen, most) = (sample[0], 0)
    for position in sample {
      let neighbours = sample.count { all[$0].host == all[position].host }
      if neighbours > most { (chosen, most) = (position, neighbours) }
    }
    return all.remove(at: chosen).id
  }
}
