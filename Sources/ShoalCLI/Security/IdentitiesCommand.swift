#if Tools
import ArgumentParser

struct IdentitiesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "identities",
    abstract: "List the members' certificates, or move a running cluster to identities.",
    discussion: """
      First restart the agents one by one with --identity, --ca-file and --identities accept. Then require identities. \
      That step is refused until all live members are ready, and loses no message. Changes need the agent's token.

        shoal identities            # names the members that are not ready
        shoal identities require
        shoal identities accept     # takes the last step back
      """,
    subcommands: [List.self, Require.self, Accept.self], defaultSubcommand: List.self)

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "List the certificates, and the members that are not ready for required identities.")

    @OptionGroup var options: TrustOptions

    func run() async throws { try await options.identities(requiring: nil) }
  }

  struct Require: AsyncParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make all members refuse processes without an identity.")

    @OptionGroup var options: TrustOptions

    func run() async throws { try await options.identities(requiring: true) }
  }

  struct Accept: AsyncParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make identities optional: the cluster key is enough.")

    @OptionGroup var options: TrustOptions

    func run() async throws { try await options.identities(requiring: false) }
  }
}
#endif
