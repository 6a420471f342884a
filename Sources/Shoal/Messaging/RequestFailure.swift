import ShoalCore

/// The reason why a request was not answered, in its wire format.
///
/// | bytes | field |
/// |---|---|
/// | 1 | kind |
/// | varint + n | of kind `thrown`: the name of the error's type |
/// | varint + n | of kind `thrown`: the error, as the serializer writes it |
/// | rest | a sentence, at most 4,096 bytes |
struct RequestFailure: Equatable {
  enum Kind: UInt8 {
    case noHandler = 1
    case handlerFailed = 2
    case notDecodable = 3
    /// The handler threw an error that the caller can decode.
    case thrown = 4
    /// The member is leaving and takes no new requests.
    case leaving = 5
  }

  /// An error that a handler has thrown, encoded for the process that sent the request.
  struct Thrown: Hashable {
    let name: String
    let bytes: [UInt8]
  }

  let kind: Kind
  let text: String
  var thrown: Thrown?

  /// Longest description of a failure, in bytes. A longer one is cut.
  static let textLimit = 4_096
  /// Longest encoded error, in bytes. Of a longer error, only the description is sent.
  static let errorLimit = 65_536

  var bytes: [UInt8] {
    var bytes = [kind.rawValue]
    if let thrown {
      bytes.writeString(thrown.name)
      bytes.writeVarint(UInt64(thrown.bytes.count))
      bytes += thrown.bytes
    }
    return bytes + text.utf8.prefix(Self.textLimit)
  }

  init(_ kind: Kind, _ text: String) {
    self.kind = kind
    self.text = text
  }

  /// Describes a request that no handler takes.
  init(unhandled name: String) {
    switch name {
    case Message.tooLongName: self.init(.notDecodable, "it is longer than messaging.messageLimit there")
    case Message.unreadableName: self.init(.notDecodable, "its name has control characters")
    default: self.init(.noHandler, "\"\(name)\"")
    }
  }

  /// Describes an error of a handler: always its description, and also the error itself if it is `Codable`.
  init(thrown error: any Error, serializer: any MessageSerializer) {
    text = "\(error)"
    let name = MessageTypeName.of(type(of: error))
    guard let value = error as? any Error & Codable, Message.isValid(name: name),
      let bytes = try? serializer.encode(value), bytes.count <= Self.errorLimit
    else {
      kind = .handlerFailed
      return
    }
    kind = .thrown
    thrown = Thrown(name: name, bytes: bytes)
  }

  /// Reads a failure. A kind that only later versions know counts as a failure of the handler.
  init(bytes: [UInt8]) {
    var reader = ByteReader(bytes.rawSpan)
    let tag = (try? reader.readUInt8()) ?? 0
    var kind = Kind(rawValue: tag) ?? .handlerFailed
    if kind == .thrown {
      do {
        let name = try reader.readString(limit: Message.nameLimit)
        var content: [UInt8] = []
        content.write(try reader.readSpan(try reader.readLength()))
        thrown = Thrown(name: name, bytes: content)
      } catch { kind = .handlerFailed }
    }
    self.kind = kind
    text = String(decoding: bytes.suffix(reader.remaining).prefix(Self.textLimit), as: UTF8.self)
  }

  func error(from peer: NodeID, serializer: any MessageSerializer) -> MessageError {
    switch kind {
    case .noHandler: MessageError(.noHandler, "node \(peer) has no handler for this: \(text)")
    case .handlerFailed: MessageError(.remoteFailure, text, mayHaveArrived: true)
    case .thrown:
      MessageError(
        .remoteFailure, text, mayHaveArrived: true,
        remote: thrown.map { MessageError.Remote(thrown: $0, serializer: serializer) })
    case .notDecodable: MessageError(.notDecodable, "node \(peer) could not read the request: \(text)")
    case .leaving:
      MessageError(.leaving, "node \(peer) is leaving and accepts no new requests; ask another member")
    }
  }
}
