#if Tools
import ArgumentParser
import Shoal
import ShoalCore

struct VersionCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version",
    abstract: "Print the version of this program and of the protocol that it speaks.",
    discussion: """
        shoal version
      """)

  static var sentence: String {
    let range = WireVersionRange.current
    return "shoal \(ShoalVersion.current), protocol \(range.lowest) to \(range.highest)"
  }

  func run() throws { try StandardOutput.say(Self.sentence) }
}
#endif
