#if Tools
package import Shoal
import ShoalCore

/// What clients ask about members and about this process.
extension Mesh {
  /// The names of the members that explanations mention.
  func names(in explanations: [Explanation]) -> [NodeID: String] {
    var names: [NodeID: String] = [:]
    for explanation in explanations {
      let accusers = explanation.evidence.map { [$0.accuser] + $0.witnesses } ?? []
      for id in accusers + [explanation.detour?.helper].compactMap(\.self) { names[id] = member(id)?.name }
    }
    return names
  }

  /// Throws while the process has not joined its cluster: without this, the cluster would look empty.
  func requireJoined() throws(AdminFailure) {
    guard !hasJoined, [.idle, .joining].contains(phase) else { return }
    let reason = joinFailure ?? "no seed has answered so far"
    throw AdminFailure(
      .unavailable, "\(myself.name) has not joined its cluster yet: \(reason). It keeps retrying.", isNotJoined: true)
  }

  /// The living member with this name, or with a NodeID that begins with it: eight digits at least.
  func livingMember(_ name: String) throws(AdminFailure) -> Member {
    try requireJoined()
    let found =
      member(named: name) ?? members.first { name.utf8.count >= 8 && $0.id.description.hasPrefix(name.lowercased()) }
    guard let found else { throw AdminFailure(.notFound, "\(myself.name) knows no live member \"\(name)\".") }
    return found
  }

  /// Why this process should be restarted; nil while it works. Waits until the member's event loop has run once, so a
  /// loop that hangs gives no answer.
  package func deadness() async -> String? {
    await turn()
    return phase == .stopped ? "the node has stopped" : nil
  }
}
#endif
