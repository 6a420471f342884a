#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct KeygenCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keygen",
    abstract: "Generate a cluster key and print it: 32 random bytes in base64.",
    discussion: """
      Every process with the key is trusted by the whole cluster. Keep it in a file that only the agent's user can read:

        shoal keygen --out cluster.key
      """)

  @Option(help: ArgumentHelp("Write the key to a new file that only this user can read.", valueName: "path"))
  var out: String?

  func run() throws {
    let key = try ClusterKey.generate().base64
    guard let out else { return try StandardOutput.say(key) }
    try PrivateFile.create(out, containing: Data("\(key)\n".utf8))
  }
}
#endif
