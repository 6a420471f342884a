#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions
import ShoalSecurity

struct AuthorityCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ca",
    abstract: "Run a certificate authority (CA) that gives each member its own identity.",
    discussion: """
      These commands need no agent and no network. Keep ca.key offline, and give ca.pub to all members.

        shoal ca init --out ca
        shoal ca issue db-1 --ca ca.key --out db-1.identity
        shoal agent --key-file cluster.key --identity db-1.identity --ca-file ca.pub
      """,
    subcommands: [Create.self, Issue.self, Keygen.self, Show.self, Ban.self, Unban.self])

  /// The options of commands that sign something about one name.
  struct Signing: ParsableArguments {
    @Argument(help: "The name of the member or client.")
    var name: String

    @Option(help: ArgumentHelp("File with the CA's secret key.", valueName: "path"))
    var ca: String

    @Option(help: "Name of the cluster.")
    var cluster = "shoal"

    @Option(help: ArgumentHelp("Write to a new file that only this user can read. Default: print.", valueName: "path"))
    var out: String?

    /// Writes the text that `body` signs.
    func write(_ body: (MeshAuthority) throws -> String) throws {
      let authority = try AuthorityCommand.read("CA key file", ca, as: MeshAuthority.init(text:))
      let text: String
      do { text = try body(authority) } catch let error as KeyError {
        throw CommandFailure("\(error).", status: .wrongUse)
      }
      guard let out else { return try StandardOutput.say(text.trimmingCharacters(in: .newlines)) }
      try PrivateFile.create(out, containing: Data(text.utf8))
      if let summary = try? Show.summary(of: text) { try StandardOutput.say("\(out): \(summary)") }
    }
  }

  static func read<Value>(_ title: String, _ path: String, as parse: (String) throws -> Value) throws -> Value {
    do { return try IdentityConfiguration.read(title, path, as: parse) } catch { throw Agent.explained(error) }
  }

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "init", abstract: "Create a CA: a secret key and a public key.")

    @Option(help: ArgumentHelp("Write the new files PATH.key and PATH.pub.", valueName: "path"))
    var out = "ca"

    func validate() throws {
      if out.isEmpty || out.hasSuffix("/") {
        throw ValidationError("--out is the start of two file names, as in \(out)ca.")
      }
    }

    func run() throws {
      let authority = try MeshAuthority.generate()
      try PrivateFile.create("\(out).key", containing: Data(authority.text.utf8))
      do { try PrivateFile.create("\(out).pub", containing: Data(authority.publicKey.text.utf8)) } catch {
        try? FileManager.default.removeItem(atPath: "\(out).key")
        throw error
      }
      _ = unsafe chmod("\(out).pub", 0o644)
      try StandardOutput.say(
        "Created \(authority.publicKey). Keep \(out).key offline, and give \(out).pub to all members.")
    }
  }

  struct Issue: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Create an identity, or certify a public key.",
      discussion: """
        To keep a secret key on its machine, create it there, and append the certificate to its file:

          shoal ca keygen --out db-1.identity > db-1.pub
          shoal ca issue db-1 --ca ca.key --public-key db-1.pub --out db-1.cert
          cat db-1.cert >> db-1.identity
        """)

    enum Role: String, CaseIterable, ExpressibleByArgument { case member, client }

    @OptionGroup var signing: Signing

    @Option(help: "A member may join. A client may only connect as a client.")
    var role = Role.member

    @Option(
      help: ArgumentHelp("How long the certificate is valid, as in 12h or 365d. Default 90d.", valueName: "time"),
      transform: UnitParser.seconds)
    var valid: Double?

    @Option(help: ArgumentHelp("Certify this key from \"shoal ca keygen\", and create no secret.", valueName: "path"))
    var publicKey: String?

    func validate() throws {
      guard (1...36_500 * 86_400).contains(valid ?? 1) else { throw ValidationError("--valid must be 1s to 36500d.") }
    }

    func run() throws {
      let (name, cluster, lifetime) = (signing.name, signing.cluster, Duration.seconds(valid ?? 90 * 86_400))
      let role: MeshCertificate.Role = role == .member ? .member : .client
      let key = try publicKey.map { try AuthorityCommand.read("key file", $0, as: MeshIdentity.PublicKey.init(text:)) }
      try signing.write { authority in
        guard let key else { return try authority.issue(name, role: role, clusterID: cluster, validFor: lifetime).text }
        return try authority.certify(key, as: name, role: role, clusterID: cluster, validFor: lifetime).text
      }
    }
  }

  struct Keygen: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Create the secret key of an identity on its own machine, and print its public key.")

    @Option(help: ArgumentHelp("Write the secret key to a new file that only this user can read.", valueName: "path"))
    var out: String

    func run() throws {
      let key = try MeshIdentity.SecretKey.generate()
      try PrivateFile.create(out, containing: Data(key.text.utf8))
      try StandardOutput.say(key.publicKey.text.trimmingCharacters(in: .newlines))
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print a certificate's contents, or the IDs of the CAs in a CA file.")

    @Argument(help: "An identity file, a certificate, or a CA file.")
    var file: String

    func run() throws {
      try StandardOutput.say(try AuthorityCommand.read("file", file, as: Self.summary))
    }

    static func summary(of text: String) throws -> String {
      if let authorities = try? MeshAuthority.PublicKey.all(in: text) {
        return authorities.map(\.description).joined(separator: "\n")
      }
      let certificate = try MeshCertificate(text: text)
      if let secret = try? MeshIdentity.SecretKey(text: text) { _ = try MeshIdentity(secret, certificate: certificate) }
      return "\(certificate.role) \(certificate.name) of cluster \(certificate.clusterID), valid from "
        + "\(UTCTime.text(certificate.validity.lowerBound)) until \(UTCTime.text(certificate.validity.upperBound)), "
        + "signed by CA \(certificate.authorityID)"
    }
  }

  struct Ban: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Sign a ban that no member can lift. Apply it with \"shoal ban --signed FILE\".")

    @OptionGroup var signing: Signing

    func run() throws { try signing.write { try $0.signBan(of: signing.name, clusterID: signing.cluster) } }
  }

  struct Unban: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Sign the removal of a signed ban. Apply it with \"shoal ban --signed FILE\".")

    @OptionGroup var signing: Signing

    @Flag(
      help: "Keep refusing all certificates of this name that were issued before now. Issue the new one afterwards.")
    var onlyNew = false

    func run() throws {
      try signing.write { try $0.signUnban(of: signing.name, clusterID: signing.cluster, onlyNewCertificates: onlyNew) }
    }
  }
}
#endif
