#if Tools
import Foundation
import Hummingbird

/// A request with a path and a query, both still percent-encoded.
protocol QuerySource {
  var path: String { get }
  var query: Substring { get }
}

extension Request: QuerySource {
  var path: String { uri.path }
  var query: Substring { (uri.query ?? "")[...] }
}

/// The query parameters of a request. Unknown ones are refused, so that a misspelt one is never ignored.
struct QueryParameters {
  private let parameters: [(name: String, value: String)]

  /// Reads the parameters of a request. The route names those that it knows.
  ///
  /// - Parameters:
  ///   - flags: parameters that are `true` or `false`; each at most once.
  ///   - texts: parameters that hold a text; each at most once.
  ///   - lists: parameters that hold a text, any number of times.
  /// - Throws: `AdminFailure` with status 400, naming the parameter.
  @discardableResult
  init(of request: some QuerySource, flags: [String] = [], texts: [String] = [], lists: [String] = []) throws {
    parameters = try Array(request.query.utf8).split(separator: UInt8(ascii: "&")).map { pair in
      let name = pair.prefix { $0 != UInt8(ascii: "=") }
      return (try Self.decoded(name), try Self.decoded(pair.dropFirst(name.count + 1)))
    }
    for (name, value) in parameters {
      guard lists.contains(name) || flags.contains(name) || texts.contains(name) else {
        let known = flags + texts + lists
        let taken = known.isEmpty ? "no parameters" : known.joined(separator: " and ")
        throw AdminFailure(
          .invalid, "\(name.debugDescription) is not a parameter of \(request.path), which takes \(taken).")
      }
      guard !lists.contains(name) else { continue }
      guard !flags.contains(name) || value == "true" || value == "false" else {
        throw AdminFailure(.invalid, "\(name) is \(value.debugDescription), but must be true or false.")
      }
      guard parameters.count(where: { $0.name == name }) == 1 else {
        throw AdminFailure(.invalid, "\(name) is given several times; give it once.")
      }
    }
  }

  /// Decodes percent-encoding, and `+`, which forms write for a space.
  private static func decoded(_ bytes: ArraySlice<UInt8>) throws -> String {
    let text = String(decoding: bytes, as: UTF8.self)
    guard bytes.contains(UInt8(ascii: "+")) || bytes.contains(UInt8(ascii: "%")) else { return text }
    guard let decoded = text.replacing("+", with: " ").percentDecoded else {
      throw AdminFailure(.invalid, "\(text.debugDescription) is not text: its percent-encoding is broken.")
    }
    return decoded
  }

  func flag(_ name: String) -> Bool { parameters.contains { $0.name == name && $0.value == "true" } }

  func text(_ name: String) -> String? { parameters.first { $0.name == name }?.value }

  /// A number of seconds; nil when the parameter is missing.
  ///
  /// - Throws: `AdminFailure` with status 400 for anything else.
  func seconds(_ name: String, in range: ClosedRange<Int>) throws -> Duration? {
    try text(name).map { try ClientAPIService.seconds(Double($0), in: range, name, shown: $0.debugDescription) }
  }

  /// A whole number above 0; nil when the parameter is missing.
  ///
  /// - Throws: `AdminFailure` with status 400 for anything else.
  func count(_ name: String) throws -> Int? {
    guard let text = text(name) else { return nil }
    guard let count = Int(text), count > 0 else {
      throw AdminFailure(.invalid, "\(name) is \(text.debugDescription), but must be a whole number above 0.")
    }
    return count
  }

  /// A whole number that the request must have.
  func number(_ name: String) throws -> UInt64 {
    guard let number = text(name).flatMap({ UInt64($0) }) else {
      throw AdminFailure(.invalid, "\(name) must be given, as a whole number.")
    }
    return number
  }

  /// The pairs in a parameter that is given any number of times, as in `tag=role=web`.
  func pairs(_ name: String) throws -> [(key: String, value: String)] {
    try list(name).map { pair in
      // Refuses texts that were not UTF-8, whose bytes arrive as U+FFFD.
      guard let equals = pair.firstIndex(of: "="), equals != pair.startIndex, !pair.unicodeScalars.contains("\u{FFFD}")
      else {
        throw AdminFailure(.invalid, "\(pair.debugDescription) is not a tag; write \(name)=KEY=VALUE.")
      }
      return (String(pair[..<equals]), String(pair[pair.index(after: equals)...]))
    }
  }

  /// The parameter `token`, by which the holder of a lock or a job is known; nil when it is missing.
  var token: UInt64? {
    get throws {
      guard let text = text("token") else { return nil }
      guard let token = UInt64(text) else {
        throw AdminFailure(
          .invalid,
          "token is \(text.debugDescription), but must be the fencing token (a number) that came with the lock or job.")
      }
      return token
    }
  }

  /// The parameter `confirmation`, which says when a call for an entry returns; `all` when it is missing.
  var confirmation: WriteAckLevelName {
    get throws {
      guard let text = text("confirmation") else { return .all }
      guard let name = WriteAckLevelName(rawValue: text) else {
        throw AdminFailure(.invalid, "confirmation is \(text.debugDescription), but must be all, majority or owner.")
      }
      return name
    }
  }

  func list(_ name: String) -> [String] { parameters.filter { $0.name == name }.map(\.value) }
}

extension StringProtocol {
  /// Like `removingPercentEncoding`, which drops a U+FEFF at the start as a byte order mark.
  var percentDecoded: String? {
    let text = String(self)
    guard text.utf8.contains(UInt8(ascii: "%")) else { return text }
    return "/\(text)".removingPercentEncoding.map { String($0.unicodeScalars.dropFirst()) }
  }
}
#endif
