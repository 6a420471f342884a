#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

struct MetadataCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metadata",
    abstract: "Print a member's metadata as raw bytes.",
    discussion: """
      Metadata is up to 65,536 arbitrary bytes that a member publishes in addition to its tags. NODE is a live \
      member's name, or at least the first eight digits of its ID. Prints nothing if the member has no metadata.

        shoal metadata orders-2 > orders-2.json
      """)

  @OptionGroup var agent: AdminOptions

  @OptionGroup var member: MemberArgument

  func run() async throws {
    let metadata = try await agent.client().metadata(of: member.node)
    try StandardOutput.write(Data(metadata))
  }
}
#endif
