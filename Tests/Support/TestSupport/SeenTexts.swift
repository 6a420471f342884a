import Synchronization

/// The texts that handlers have seen, by process.
package final class SeenTexts: Sendable {
  private let seen = Mutex<[String: [String]]>([:])

  package init() {}

  package func note(_ text: String, at process: String) { seen.withLock { $0[process, default: []].append(text) } }
  package func all(_ process: String) -> [String] { seen.withLock { $0[process] ?? [] } }
  /// All texts but "ready", which tests publish to find out whether a subscription has begun.
  package subscript(process: String) -> [String] { all(process).filter { $0 != "ready" } }
}
