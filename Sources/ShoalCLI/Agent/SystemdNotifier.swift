#if Tools
import Foundation
import Shoal

/// Tells systemd the state of the agent, if systemd has started it with `Type=notify`.
struct SystemdNotifier: Sendable {
  private let path: String
  /// The interval in which systemd wants a heartbeat; nil when it does not watch the process.
  private let watchdog: Duration?

  /// Returns nil when systemd has not asked for notifications.
  init?(environment: [String: String] = ProcessInfo.processInfo.environment) {
    guard let path = environment["NOTIFY_SOCKET"], path.hasPrefix("/") || path.hasPrefix("@") else { return nil }
    self.path = path
    let isMeant = environment["WATCHDOG_PID"].map { $0 == "\(getpid())" } ?? true
    watchdog = isMeant ? environment["WATCHDOG_USEC"].flatMap { Int64($0) }.map { .microseconds($0) } : nil
  }

  /// Sends lines such as `READY=1` to systemd. The agent runs on even if they do not arrive.
  func tell(_ lines: String...) {
    let handle = socket(AF_UNIX, Self.datagram, 0)
    guard handle >= 0 else { return }
    defer { close(handle) }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    // A leading @ stands for the zero byte that begins the name of an abstract socket.
    let name = path.hasPrefix("@") ? [0] + path.utf8.dropFirst() : Array(path.utf8)
    let room = MemoryLayout.size(ofValue: address.sun_path)
    guard name.count < room else { return }
    unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
    let length = socklen_t(MemoryLayout<sockaddr_un>.size - room + name.count)
    let message = Array(lines.joined(separator: "\n").utf8)
    _ = unsafe withUnsafePointer(to: &address) { pointer in
      unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        unsafe sendto(handle, message, message.count, 0, $0, length)
      }
    }
  }

  /// Sends signs of life to systemd until the task is cancelled. If the member's event loop hangs, they stop, and
  /// systemd restarts the process.
  func watch(_ mesh: Mesh) async {
    guard let watchdog else { return }
    while (try? await Task.sleep(for: watchdog / 3)) != nil {
      await mesh.turn()
      tell("WATCHDOG=1")
    }
  }

  #if canImport(Glibc)
  private static let datagram = Int32(SOCK_DGRAM.rawValue)
  #else
  private static let datagram = SOCK_DGRAM
  #endif
}
#endif
