import Logging
import ShoalCore

/// Writes the lines of the log topics `probes`, `gossip` and `repair`.
extension EngineDriver {
  /// Most updates that a line lists. Further ones are only counted.
  private static let listedUpdateLimit = 8

  func logDatagram(_ bytes: RawSpan, _ verb: String, peer: NodeID) {
    guard let datagram = DatagramSummary(bytes) else { return }
    let (header, debug) = (datagram.header, reporter.debug)
    let line: Logger.Message = "\(verb) \(header.type)"
    var fields: [String: String?] = ["peer": name(of: peer), "bytes": "\(bytes.byteCount)"]
    if debug.isOn(.probes), [.ping, .pingRequest, .ack, .nack].contains(header.type) {
      let target = header.type == .pingRequest ? name(of: header.target) : nil
      debug.write(.probes, line, fields.merging(["sequence": "\(header.sequence)", "target": target]) { $1 })
    }
    if debug.isOn(.repair), [.digest, .entries].contains(header.type) { debug.write(.repair, line, fields) }
    guard debug.isOn(.gossip), !datagram.updates.isEmpty else { return }
    fields["count"] = "\(datagram.updates.count)"
    fields["updates"] = datagram.updates.prefix(Self.listedUpdateLimit).map { status, claim in
      "\(name(of: claim.id)):\(status.name)@\(claim.incarnation)"
    }.joined(separator: ",")
    debug.write(.gossip, line, fields)
  }

  /// Logs a frame that this member sends, if its stream repairs member lists.
  func logFrame(_ bytes: RawSpan, on stream: StreamID) {
    var reader = ByteReader(bytes)
    guard let peer = engine.repairPeer(on: stream), let type = (try? reader.readUInt8()).flatMap(FrameType.init) else {
      return
    }
    reporter.debug.write(
      .repair, "sent \(type)", ["peer": name(of: peer), "stream": "\(stream.raw)", "bytes": "\(bytes.byteCount)"])
  }

  func name(of id: NodeID) -> String { engine.member(id)?.name ?? id.short }
}
