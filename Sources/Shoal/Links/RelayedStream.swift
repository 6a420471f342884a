import ShoalCore
import ShoalSecurity

/// An encrypted stream between two members inside a connection that a third member relays, and cannot read.
///
/// ```
/// dialler ── relay(target) ──▶ helper
/// dialler ── piece ──────────▶ helper ── relayed(dialler), piece ──▶ target     the handshake begins
/// dialler ◀═══ pieces ═══════▶ helper ◀═══════════ pieces ═════════▶ target     then the session's frames
/// ```
final class RelayedStream {
  /// The first byte of a frame that holds a piece of the stream.
  static let pieceType: UInt8 = 22
  /// Length of a frame of type `relay`, and of the head of a `relayed` one: the type and a NodeID.
  static let headBytes = 17

  /// The member at the other end, as the helper was asked for it or has named it.
  let peer: NodeID
  private var secure: SecureStream
  /// Frames that were written before the handshake ended. A session writes only its hello until the peer answers.
  private var waiting: [[UInt8]] = []
  private var output: [UInt8] = []

  init(_ secure: consuming SecureStream, peer: NodeID, isDialler: Bool) {
    self.secure = secure
    self.peer = peer
    if isDialler { self.secure.start(into: &output) }
  }

  /// The other end's certificate; nil during the handshake.
  var certificate: MeshCertificate? { secure.identified?.peer?.certificate }

  /// Returns the member that a frame of type `relay` or `relayed` names; nil for a frame of another type.
  static func member(in frame: RawSpan, ofType type: FrameType) -> NodeID? {
    var reader = ByteReader(frame)
    return (try? reader.readUInt8()) == type.rawValue ? try? reader.readNodeID() : nil
  }

  func write(_ frame: RawSpan) {
    guard !secure.write(frame, into: &output) else { return }
    var copy: [UInt8] = []
    copy.write(frame)
    waiting.append(copy)
  }

  /// Returns the frames that a piece completes; nil when the stream has failed.
  func receive(piece: RawSpan) -> [[UInt8]]? {
    var reader = ByteReader(piece)
    guard (try? reader.readUInt8()) == Self.pieceType else { return nil }
    var (events, frames): ([SecureStream.StreamEvent], [[UInt8]]) = ([], [])
    secure.receive(piece.extracting(1...), output: &output, events: &events)
    for event in events {
      switch event {
      case .opened(let proved):
        guard proved == peer, certificate != nil else { return nil }
        for frame in exchange(&waiting, with: []) { write(frame.rawSpan) }
      case .frame(let frame): frames.append(frame)
      case .failed: return nil
      }
    }
    return frames
  }

  /// Returns the pieces that are to be sent through the helper now.
  func takePieces() -> [[UInt8]] {
    let (bytes, length) = (exchange(&output, with: []), StreamLimits.frameBytes - 1)
    return stride(from: 0, to: bytes.count, by: length).map {
      [Self.pieceType] + bytes[$0..<min($0 + length, bytes.count)]
    }
  }
}
