import CResolver
package import Foundation
import NIOPosix
import ShoalInput

/// The built-in providers that only list addresses.
package enum SeedSource: SeedProvider {
  /// The path of a file that lists one address per line.
  case file(String)
  /// A shell command that prints addresses.
  case command(String, timeout: Duration)
  /// A web page that lists addresses: as lines, as a JSON list of texts, or as services of Consul's catalogue.
  case web(URL, SeedDiscoveryHTTPClient)
  /// The name of a DNS service record, whose servers are the addresses.
  case service(String)

  /// The largest list of addresses that a command or a name server may return, in bytes. A longer list is cut off.
  static let answerLimit = 1 << 20
  /// The largest web page that is read, in bytes: about 25,000 services of Consul. The rest of a longer one is ignored.
  static let pageLimit = 32 << 20
  /// Longest time, in seconds, that a server may take. After it, the source counts as failed.
  static let patience = 5

  /// Parses a source of seeds, such as `file:PATH`; returns nil for a plain `HOST:PORT`.
  package init?(
    _ text: String, web: SeedDiscoveryHTTPClient = SeedDiscoveryHTTPClient(), commandTimeout: Duration? = nil
  ) {
    func rest(_ prefix: String) -> String? {
      text.hasPrefix(prefix) && text.utf8.count > prefix.utf8.count ? String(text.dropFirst(prefix.count)) : nil
    }
    if let path = rest("file:") {
      self = .file(path)
    } else if let command = rest("exec:") {
      self = .command(command, timeout: commandTimeout ?? ShellCommand.usualTimeout)
    } else if let name = rest("srv:") {
      self = .service(name)
    } else if let url = SeedDiscoveryHTTPClient.url(text) {
      self = .web(url, web)
    } else {
      return nil
    }
  }

  package func addresses() async throws -> [String] { Self.addresses(in: try await answer()) }

  private func answer() async throws -> String {
    switch self {
    case .file(let path):
      do { return try await HostResolver.threads.runIfActive { try TextFile.read(path) } } catch {
        throw SeedFailure("the file cannot be read: \(FileFailure.reason(for: error))")
      }
    case .command(let command, let timeout):
      let (output, failure) = try await ShellCommand.run(command, timeout: timeout)
      if let failure, output.isEmpty { throw failure }
      return output
    case .web(let url, let client): return try await client.send("GET", url)
    case .service(let name): return try await HostResolver.threads.runIfActive { Self.servers(of: name) }
    }
  }

  private static func servers(of service: String) -> String {
    unsafe String(
      unsafeUninitializedCapacity: answerLimit,
      initializingUTF8With: { buffer in
        unsafe buffer.withMemoryRebound(to: CChar.self) {
          max(0, Int(unsafe shoal_resolve_service(service, $0.baseAddress, Int32($0.count))))
        }
      })
  }

  /// Returns the addresses in the text that a source of seeds has returned. The text is a JSON list of texts, a JSON
  /// list of Consul's services, or lines. Lines may have commas and comments.
  package static func addresses(in answer: String) -> [String] {
    guard let elements = elements(ofList: Array(answer.utf8)) else {
      return answer.split(whereSeparator: \.isNewline).flatMap { line in
        line.prefix { $0 != "#" }.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
      }.filter { !$0.isEmpty }
    }
    return elements.compactMap { element in
      let entry = try? JSONSerialization.jsonObject(with: Data(element), options: .fragmentsAllowed)
      if let text = entry as? String { return text }
      guard let entry = entry as? [String: Any] else { return nil }
      let (service, node) = (entry["Service"] as? [String: Any], entry["Node"] as? [String: Any])
      let hosts = [service?["Address"], entry["ServiceAddress"], node?["Address"], entry["Address"]].compactMap {
        $0 as? String
      }
      guard let host = hosts.first(where: { !$0.isEmpty }),
        let port = (service?["Port"] ?? entry["ServicePort"]) as? Int
      else {
        return nil
      }
      return host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
  }

  /// Cuts a JSON list into its elements, so that a long list is parsed piece by piece. Of a list that was cut off, the
  /// complete elements remain. Returns nil for other texts, such as lines that begin with `[::1]:7946`.
  private static func elements(ofList text: [UInt8]) -> [ArraySlice<UInt8>]? {
    let signs = text.indices.lazy.filter { text[$0] > UInt8(ascii: " ") && text[$0] < 0x80 }
    guard let first = signs.first, text[first] == UInt8(ascii: "["), let second = signs.dropFirst().first,
      #"{"]"#.utf8.contains(text[second])
    else { return nil }
    var (elements, start) = ([ArraySlice<UInt8>](), second)
    var (depth, isInText, isEscaped) = (0, false, false)
    for position in second..<text.count {
      switch Unicode.Scalar(text[position]) {
      case _ where isEscaped: isEscaped = false
      case "\\": isEscaped = isInText
      case "\"": isInText.toggle()
      case _ where isInText: break
      case "," where depth == 0, "]" where depth == 0:
        elements.append(text[start..<position])
        start = position + 1
      case "{", "[": depth += 1
      case "}", "]": depth -= 1
      default: break
      }
    }
    return elements
  }
}
