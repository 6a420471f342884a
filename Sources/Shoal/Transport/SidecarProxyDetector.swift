import Foundation
import ShoalCore
import ShoalInput

/// Finds out whether a proxy on this machine accepts outgoing connections, as in a service mesh. An accepted connection
/// then does not show that the other machine runs.
struct SidecarProxyDetector {
  /// Time for which a result is kept, since the kernel's table of sockets is slow to read.
  private static let resultTime = Nanoseconds.seconds(60)

  private var latest: (isPresent: Bool, at: Instant)?

  /// Whether a proxy has accepted a connection that this process has dialled. Always false on other systems than Linux.
  mutating func hasAccepted(_ path: StreamEndpoints, at now: Instant) -> Bool {
    guard !path.remote.isLoopback else { return false }
    if let latest, now.since(latest.at) < Self.resultTime { return latest.isPresent }
    let isPresent = ["/proc/self/net/tcp", "/proc/self/net/tcp6"].contains { file in
      (try? TextFile.read(file)).map { Self.table($0, hasRedirected: path) } ?? false
    }
    latest = (isPresent, now)
    return isPresent
  }

  /// Whether a table of sockets has the other end of a connection, under another port than the dialled one.
  private static func table(_ text: String, hasRedirected path: StreamEndpoints) -> Bool {
    // The table shows an address as 32-bit words in the machine's byte order. An IPv4 address is the last word.
    func word(_ value: UInt64) -> String { String(format: "%08X", UInt32(truncatingIfNeeded: value).bigEndian) }
    let words = [path.local.high >> 32, path.local.high, path.local.low >> 32, path.local.low].map(word)
    let dialler = (path.local.family == .v4 ? words[3] : words.joined()) + String(format: ":%04X", path.local.port)
    let dialledPort = String(format: ":%04X", path.remote.port)
    return text.split(separator: "\n").contains { line in
      let fields = line.split(separator: " ", maxSplits: 3)
      return fields.count == 4 && fields[2].hasSuffix(dialler) && !fields[1].hasSuffix(dialledPort)
    }
  }
}
