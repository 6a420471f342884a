import Foundation

/// Reads text files in the encodings that editors and other programs use: UTF-8, or UTF-16 with a byte order mark.
package enum TextFile {
  /// The reason why a file could not be read as text.
  package struct Failure: Error, CustomStringConvertible {
    /// Why the file could not be read, as a phrase that fits after a colon, without a full stop.
    package let description: String
  }

  /// Reads a file, or a pipe.
  ///
  /// - Parameter limit: the largest size in bytes. A longer file is refused, because a pipe may never end.
  /// - Throws: an error that `FileFailure.reason(for:)` can explain.
  package static func read(_ path: String, limit: Int = 1 << 24) throws -> String {
    let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: FilePath.expanded(path)))
    // `read` returns nil at the end of the file, for instance when the file is empty.
    let bytes = [UInt8](try file.read(upToCount: limit + 1) ?? Data())
    guard bytes.count <= limit else { throw Failure(description: "it has more than \(limit) bytes") }
    return try text(bytes)
  }

  /// Decodes a text, and removes its byte order mark. If a line is not valid UTF-8, its comment is dropped, which
  /// begins with a `#` at the start of a word.
  package static func text(_ bytes: [UInt8]) throws(Failure) -> String {
    if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
      guard let text = String(data: Data(bytes), encoding: .utf16) else {
        throw Failure(description: "it is invalid UTF-16; save it as UTF-8")
      }
      return text
    }
    let bytes = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes[...]
    guard !bytes.contains(0) else {
      throw Failure(description: "it is UTF-16 without a byte order mark, or binary; save it as UTF-8")
    }
    if let text = String(validating: bytes, as: UTF8.self) { return text }
    var lines: [String] = []
    for line in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      guard
        let text = String(validating: line, as: UTF8.self)
          ?? String(validating: withoutComment(line), as: UTF8.self)
      else {
        throw Failure(
          description: "line \(lines.count + 1) is not UTF-8; save the file as UTF-8")
      }
      lines.append(text)
    }
    return lines.joined(separator: "\n")
  }

  private static func withoutComment(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let blanks = [UInt8(ascii: " "), UInt8(ascii: "\t")]
    let start = line.indices.first { index in
      line[index] == UInt8(ascii: "#") && (index == line.startIndex || blanks.contains(line[index - 1]))
    }
    return line[..<(start ?? line.endIndex)]
  }
}
