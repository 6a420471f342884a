import CResolver
package import Foundation
import NIOPosix

/// The built-in providers that only list addresses.
package enum SeedSource: SeedProvider {
  /// The path of a file that lists one address per line.
  case file(String)
  /// A shell command that prints addresses.
  case command(String)
  /// A web page that lists addresses: as lines, as a JSON list of texts, or as services of Consul's catalogue.
  case web(URL, WebClient)
  /// The name of a DNS service record, whose servers are the addresses.
  case service(String)

  /// The largest list of addresses that a source may return, in bytes. A longer list is cut off. If the source is a
  /// web address, a longer answer is an error.
  static let answerLimit = 1 << 20
  /// Longest time, in seconds, that a command or server may take. After it, the source counts as failed.
  static let patience = 5

  /// Parses a source of seeds, such as `file:PATH`; returns nil for a plain `HOST:PORT`.
  package init?(_ text: String, web: WebClient = WebClient()) {
    func rest(_ prefix: String) -> String? {
      text.hasPrefix(prefix) && text.utf8.count > prefix.utf8.count ? String(text.dropFirst(prefix.count)) : nil
    }
    if let path = rest("file:") {
      self = .file(path)
    } else if let command = rest("exec:") {
      self = .command(command)
    } else if let name = rest("srv:") {
      self = .service(name)
    } else if let url = WebClient.url(text) {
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
    case .command(let command):
      let (output, failure) = try await ShellCommand.run(command)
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
    guard let json = try? JSONSerialization.jsonObject(with: Data(answer.utf8)) as? [Any] else {
      return answer.split(whereSeparator: \.isNewline).flatMap { line in
        line.prefix { $0 != "#" }.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
      }.filter { !$0.isEmpty }
    }
    return json.compactMap { entry in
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
}
