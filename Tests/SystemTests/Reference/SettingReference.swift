import Foundation

/// The tables of the library's settings in CONFIGURATION.md, from the doc comments of the settings.
struct SettingReference {
  /// The types of the groups of settings, by the names of the groups in `MeshConfiguration`.
  private static let groups: KeyValuePairs = [
    "detection": "FailureDetectionConfiguration", "coordination": "CoordinationConfiguration",
    "gossip": "GossipConfiguration", "membership": "MembershipConfiguration", "placement": "PlacementConfiguration",
    "messaging": "MessagingConfiguration",
  ]

  /// The lines of each file that declares or extends a type of settings.
  private let files: [[Substring]]

  init(sourcesIn folder: String) throws {
    let paths = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".swift") }.sorted()
    let texts = try paths.map { try String(contentsOfFile: "\(folder)/\($0)", encoding: .utf8) }
    files = texts.filter { $0.contains("Configuration") }.map { $0.split(separator: "\n") }
  }

  var properties: String { Markdown.table(["property", "meaning"], rows(of: "MeshConfiguration", prefix: "")) }
  var client: String { Markdown.table(["setting", "meaning"], rows(of: "ClientConfiguration", prefix: "client.")) }
  var timings: String {
    Markdown.table(["setting", "meaning"], Self.groups.flatMap { rows(of: $0.value, prefix: "\($0.key).") })
  }

  /// The name and the doc comment of each public property of a type, except for deprecated ones.
  private func rows(of type: String, prefix: String) -> [[String]] {
    var rows: [[String]] = []
    for lines in files {
      var isInType = false
      var comment: [Substring] = []
      for line in lines {
        if line.hasPrefix("public struct \(type):") || line == "extension \(type) {" { isInType = true }
        if line == "}" { isInType = false }
        guard isInType else { continue }
        if line.hasPrefix("  ///") {
          comment.append(line.dropFirst(6))
          continue
        }
        // The attribute of a deprecated property stands between its comment and its declaration.
        if let name = line.prefixMatch(of: /\s{2}public var (\w+)/)?.1, !comment.isEmpty {
          rows.append(["`\(prefix)\(name)`", comment.filter { !$0.isEmpty }.joined(separator: " ")])
        }
        comment = []
      }
    }
    return rows
  }
}
