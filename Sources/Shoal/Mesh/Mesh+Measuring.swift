package import NIOCore
package import ShoalCore

/// Access for benchmarks, which observe a member on its event loop.
extension Mesh {
  package var eventLoop: any EventLoop { driver.eventLoop }
  package var configuration: MeshConfiguration { driver.configuration }

  /// Returns after the event loop has finished the work that is queued now.
  package func turn() async { try? await eventLoop.submit {}.get() }

  /// Counts of what this member has sent, and of its stalls. Call it on the event loop.
  package var figures: NodeFigures {
    eventLoop.preconditionInEventLoop()
    return NodeFigures(transport: driver.reporter.counters, engine: driver.engine.counters)
  }

  /// Adds members that exist only as records, for tests of large clusters. No other member is told of them.
  package func addStandIns(_ records: [MemberRecord]) async {
    eventLoop.execute { [driver] in
      driver.step { node, now, outbox in node.engine.add(records, now: now, into: &outbox) }
    }
    await turn()
  }

  /// Reads the state of this member's protocol engine.
  package func readEngine<Value: Sendable>(_ body: (borrowing Engine) -> Value) -> Value { driver.read(body) }
}

/// Counts of what one member has sent through its sockets since its start, and of its stalls.
package struct NodeFigures: Sendable, Codable {
  package let datagrams: UInt64
  /// The size of all sent datagrams after encryption, without IP and UDP headers.
  package let datagramBytes: UInt64
  package let streams: UInt64
  package let streamWrites: UInt64
  /// The encrypted bytes that were written to TCP connections, without IP and TCP headers.
  package let streamBytes: UInt64
  package let stalls: UInt64
  package let dials: UInt64
  package let repairs: UInt64
  /// The number of received updates about members, new or not.
  package let updates: UInt64

  init(transport: TransportCounters, engine: EngineCounters) {
    datagrams = transport.datagramsWritten
    datagramBytes = transport.datagramBytesWritten
    streams = transport.streamsDialled + transport.streamsAccepted
    streamWrites = transport.streamWrites
    streamBytes = transport.streamBytesWritten
    stalls = engine.stallsNoticed
    (dials, repairs) = (transport.streamsDialled, engine.repairsStarted)
    updates = engine.updatesApplied + engine.updatesStale
  }
}
