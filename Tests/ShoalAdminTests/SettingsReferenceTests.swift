import Foundation
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import ShoalStore
import TestSupport
import Testing

/// The reference of settings says what the library has.
struct SettingsReferenceTests {
  private static func page(_ name: String) throws -> String {
    try ProjectFile.text("docs/\(name).md")
  }

  /// The ways in which the documentation may write a value.
  private func texts(for value: Any) -> Set<String> {
    switch value {
    case let value as Duration:
      let milliseconds = Int(value / .milliseconds(1))
      let units = [(1, "ms"), (1_000, "s"), (60_000, "min"), (3_600_000, "h")]
      return Set(units.filter { milliseconds % $0.0 == 0 }.map { "\(milliseconds / $0.0) \($0.1)" })
    case let value as Int:
      return [value.formatted(.number.locale(Locale(identifier: "en_US"))), "\(value >> 20) MiB"]
    case let value as Bool: return ["\(value)"]
    case let value as CoordinatorPolicy: return ["`.\(value.name)`"]
    default: return ["nil", "none"]
    }
  }

  private static func settings(_ preset: MeshConfiguration.Preset) -> [String: Any] {
    let configuration = MeshConfiguration(name: "a", key: nil, preset: preset)
    let parts: [(String, Any)] = [
      ("detection", configuration.detection), ("coordination", configuration.coordination),
      ("gossip", configuration.gossip), ("membership", configuration.membership),
      ("messaging", configuration.messaging), ("placement", PlacementConfiguration()),
      ("client", MeshClientConfiguration().client),
    ]
    // Deprecated ones have no effect, and the others are not for applications.
    let hidden = [
      "suspicionMultiplier", "suspicionMaxTimeoutMultiplier", "isOnDisk", "isStandalone", "offersCompression",
      "storedPolicy", "majorityIdleTime",
    ]
    return parts.reduce(into: [:]) { settings, part in
      for child in Mirror(reflecting: part.1).children where !hidden.contains(child.label ?? "") {
        settings["\(part.0).\(child.label ?? "")"] = child.value
      }
    }
  }

  @Test("CONFIGURATION.md has every setting of a node with its default, and those that differ between presets")
  func settings() throws {
    let page = try Self.page("reference/CONFIGURATION")
    func cells(_ row: Substring) -> [String] { row.split(separator: " | ").map(String.init) }
    let rows = Dictionary(page.matches(of: /(?m)^\| `(\w+\.\w+)` \| (.*) \|$/).map { ($0.1, cells($0.2)) }) { $0 + $1 }
    let (lan, wan, local) = (Self.settings(.lan), Self.settings(.wan), Self.settings(.local))
    #expect(lan.count > 50)
    for (name, value) in lan {
      let cells = rows[name[...]] ?? []
      let (usual, far, near) = (texts(for: value), texts(for: wan[name] as Any), texts(for: local[name] as Any))
      let meaning = try #require(cells.last, "\(name)")
      let isStated = usual.contains { text in
        [".", ",", ":", ";"].contains { meaning.contains("Default \(text)\($0)") }
      }
      #expect(isStated, "the doc comment of \(name) lacks its default \(value)")
      // The table of presets stands first.
      let presets = far != usual || near != usual ? [usual, far, near] : []
      #expect(cells.count == presets.count + 1 && zip(presets, cells).allSatisfy { $0.contains($1) }, "\(name)")
    }
  }
}
