#if Tools
package import Shoal

/// The cluster's keys: the answer to `GET /v1/keys` and to each change of the keys.
package struct KeysReport: Codable, Sendable, Hashable {
  /// The ids of all encryption keys that members accept.
  package var accepted: [String]
  /// The id of the key that encrypts packets.
  package var sealing: String
  /// Living members that have not acknowledged these keys.
  package var unconfirmed: [String]
  /// Members that are dead. A dead member can come back only while one of its keys is accepted.
  package var dead: [String]

  package init(_ status: KeyStatus, _ mesh: Mesh) {
    accepted = status.accepted.map(\.description)
    sealing = status.sealing.description
    unconfirmed = status.unconfirmed.map(\.name)
    let living = Set(mesh.members.map(\.name))
    dead = Set(mesh.departed.filter { $0.status == .dead }.map(\.name)).subtracting(living).sorted()
  }

  /// The report in plain sentences, for operators.
  package var sentences: String {
    var lines = accepted.map { id in id == sealing ? "\(id)  in use" : "\(id)  accepted" }
    lines.append(
      unconfirmed.isEmpty
        ? "All live members have acknowledged this keyring."
        : "Not acknowledged by \(unconfirmed.joined(separator: ", ")): their logs may say why. Run this again once that is fixed."
    )
    if !dead.isEmpty {
      lines.append(
        "Dead: \(dead.joined(separator: ", ")). They cannot rejoin with a removed key; put the new one in their key files."
      )
    }
    return lines.joined(separator: "\n")
  }
}
#endif
