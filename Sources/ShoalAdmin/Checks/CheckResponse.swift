#if Tools
/// Reads the response to an HTTP check, up to the first 10 KiB of its body.
///
/// Health pages are often scripts behind `nc`. So this reader takes what curl takes and SwiftNIO's parser refuses: a
/// response before the request, lines that end with LF alone, folded headers, and a repeated `Content-Length`.
package struct CheckResponse {
  package enum Failure: String, Error {
    case notHTTP = "its response is not HTTP"
    case longHeaders = "its headers are too long"
    case unanswered = "it closed the connection without an answer"
    case brokenOff = "its response broke off"
  }

  /// Bytes of a body after which the response counts as complete, as in Kubernetes.
  package static let bodyLimit = 10 << 10
  /// Most bytes of headers and chunk sizes, as in curl. A response with more fails.
  private static let framingLimit = 300 << 10

  private enum Part: Equatable {
    case statusLine, headers, chunkSize, end
    /// A body or a chunk, with the number of its missing bytes.
    case content(Int)
    /// A body that ends with the connection.
    case rest
  }

  package private(set) var status = 0
  package private(set) var body: [UInt8] = []
  private var part = Part.statusLine
  /// The last value of each header, by its name in lower case.
  private var headers: [String: String] = [:]
  private var line: [UInt8] = []
  private var framingBytes = 0

  package init() {}

  package var isComplete: Bool { part == .end }

  /// Where a redirect leads; nil for other responses.
  package var location: String? { [301, 302, 303, 307, 308].contains(status) ? headers["location"] : nil }

  private var isChunked: Bool { headers["transfer-encoding"]?.lowercased().hasSuffix("chunked") ?? false }

  /// Takes the next bytes of the connection, and ignores those behind a complete response.
  package mutating func receive(_ bytes: some Sequence<UInt8>) throws(Failure) {
    for byte in bytes {
      switch part {
      case .end: return
      case .statusLine, .headers, .chunkSize: try addToLine(byte)
      case .rest: body.append(byte)
      case .content(let missing):
        body.append(byte)
        let next: Part = isChunked ? .chunkSize : .end
        part = missing > 1 ? .content(missing - 1) : next
      }
      if body.count == Self.bodyLimit { part = .end }
    }
  }

  /// Takes the end of the connection.
  package mutating func close() throws(Failure) {
    switch part {
    case .end, .rest: part = .end
    // A script may print its status line, and no empty line behind it.
    case .headers where status >= 200 && line.isEmpty && headers["content-length"] == nil && !isChunked: part = .end
    case .statusLine: throw framingBytes == 0 ? .unanswered : .notHTTP
    case .headers, .chunkSize, .content: throw .brokenOff
    }
  }

  private mutating func addToLine(_ byte: UInt8) throws(Failure) {
    framingBytes += 1
    guard framingBytes <= Self.framingLimit else { throw .longHeaders }
    guard byte == UInt8(ascii: "\n") else { return line.append(byte) }
    if line.last == UInt8(ascii: "\r") { line.removeLast() }
    let text = String(decoding: line, as: UTF8.self)
    line.removeAll(keepingCapacity: true)
    if part == .statusLine {
      if !text.isEmpty { try readStatus(text) }
    } else if part == .headers {
      if text.isEmpty { part = try partAfterHeaders() } else { readHeader(text) }
    } else if !text.isEmpty {
      guard let size = Int(text.prefix(while: \.isHexDigit), radix: 16) else { throw .notHTTP }
      part = size == 0 ? .end : .content(size)
    }
  }

  private mutating func readStatus(_ text: String) throws(Failure) {
    let words = text.split(separator: " ", maxSplits: 2)
    guard words.count >= 2, words[0].uppercased().hasPrefix("HTTP/"), let code = Int(words[1]),
      (100...999).contains(code)
    else { throw .notHTTP }
    status = code
    headers = [:]
    part = .headers
  }

  private mutating func readHeader(_ text: String) {
    guard let colon = text.firstIndex(of: ":") else { return }
    let name = text[..<colon].lowercased()
    guard ["location", "content-length", "transfer-encoding"].contains(name) else { return }
    let words = text[text.index(after: colon)...].split(whereSeparator: \.isWhitespace)
    headers[name] = words.joined(separator: " ")
  }

  /// Decides how the body ends (RFC 9112 §6.3).
  private func partAfterHeaders() throws(Failure) -> Part {
    if [101, 204, 304].contains(status) { return .end }
    if status < 200 { return .statusLine }
    if isChunked { return .chunkSize }
    guard let text = headers["content-length"] else { return .rest }
    guard let length = Int(text.prefix { $0 != "," }), length >= 0 else { throw .notHTTP }
    return length == 0 ? .end : .content(length)
  }
}
#endif
