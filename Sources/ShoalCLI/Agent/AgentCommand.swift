#if Tools
import ArgumentParser
import Foundation
import Logging
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions

struct AgentCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "agent",
    abstract: "Run a cluster member in the foreground, and serve its HTTP API.",
    discussion: """
      The common cases are a trial on one machine, the first agent of a cluster, and every other agent:

        shoal agent --dev
        shoal agent --key-file cluster.key --data-dir /var/lib/shoal
        shoal agent --key-file cluster.key --data-dir /var/lib/shoal --seed 10.0.0.5:7946

      The first agent needs no seed node and starts the cluster. Every other agent needs the address of a live member, \
      and retries its seeds until one answers. One port serves UDP and TCP. Logs go to stderr; the first line names \
      both addresses. SIGINT or SIGTERM starts a graceful leave; a second signal stops the agent at once. SIGHUP \
      reloads the configuration, and never stops the agent.

      Every option except --dev can also be set in the file, as in "bind: 10.0.0.5:7946", or in the environment, as in SHOAL_BIND. \
      The environment overrides the file, and the command line overrides both.

      Exit statuses: 0 the agent left gracefully, 10 it was evicted or banned, 11 a newer process took over its name, 12 another \
      member has its name, 13 the cluster refused it, 64 an option is invalid, 1 it could not start for another \
      reason.
      """)

  @Option(
    help: ArgumentHelp("YAML or JSON file with any of these options; see \"shoal config\".", valueName: "path"))
  var config: String?

  @Flag(help: "Run one throw-away agent on loopback, with stores in memory and a random key. Only on the command line.")
  var dev = false

  @OptionGroup var member: MemberOptions

  @OptionGroup var service: CheckOptions

  @Option(help: ArgumentHelp("Address of the HTTP API. Port 0 picks a free port.", valueName: "host:port"))
  var admin = "\(AdminAddress.standard)"

  @Option(
    help: ArgumentHelp(
      """
      File of access tokens for the HTTP API. Each line holds a role (read, operate, admin or stores:NAME,NAME), then a token. \
      Required if the API listens on a non-loopback address.
      """,
      valueName: "path"))
  var adminTokenFile: String?

  @Option(
    name: .customLong("admin-allow-origin"), parsing: .singleValue,
    help: ArgumentHelp(
      "Origin of web pages that may call the HTTP API with a token, as in https://app.example.com; repeatable. Default: none.",
      valueName: "origin"),
    transform: { text in
      guard let origin = CORSMiddleware.origin(text) else {
        throw ValidationError("write a scheme and a host without a path, as in https://app.example.com")
      }
      return origin
    })
  var adminOrigins: [String] = []

  @Option(help: ArgumentHelp("Server certificate; enables TLS for the HTTP API.", valueName: "path"))
  var adminTlsCert: String?

  @Option(help: ArgumentHelp("Private key of the HTTP API's certificate.", valueName: "path"))
  var adminTlsKey: String?

  @Option(
    help: ArgumentHelp(
      "CA that must have signed the certificates of HTTP API clients.", valueName: "path"))
  var adminTlsClientCa: String?

  @Option(
    help: ArgumentHelp(
      "Further address that serves only metrics and probes, without a token or TLS, as in 0.0.0.0:7949. Default: off.",
      valueName: "host:port"))
  var metricsAddress: String?

  @Option(
    help: ArgumentHelp(
      "Address of the gRPC API, which shares the HTTP API's tokens and certificate. Port 0 picks a free port. Default: off.",
      valueName: "host:port"))
  var grpc: String?

  @Option(
    help: ArgumentHelp(
      "Address at which DNS answers for pools and members, without a token, as in 127.0.0.1:8600. Default: off.",
      valueName: "host:port"))
  var dns: String?

  @Option(
    help: ArgumentHelp(
      "OpenTelemetry collector (HTTP) for metrics and spans, as in http://127.0.0.1:4318.",
      valueName: "url"))
  var otlp: String?

  @Option(
    name: .customLong("otlp-header"), parsing: .singleValue,
    help: ArgumentHelp("HTTP header for the OpenTelemetry collector; repeatable.", valueName: "key=value"))
  var otlpHeaders: [HTTPHeaderOption] = []

  @Option(help: "Minimum log level: trace, debug, info, notice, warning, error or critical.")
  var logLevel = LogLevelOption.info

  @Option(help: ArgumentHelp("Format of the log: text, or json for one object per line.", valueName: "format"))
  var logFormat = AgentLog.Format.text

  func validate() throws {
    if member.bindAddress == admin, !admin.hasSuffix(":0") {
      throw ValidationError("--bind and --admin are both \(admin); give the HTTP API a port of its own.")
    }
    if let grpc, [member.bindAddress, admin].contains(grpc), !grpc.hasSuffix(":0") {
      throw ValidationError("--grpc is \(grpc), as is another address; give gRPC a port of its own.")
    }
    if let metricsAddress, [member.bindAddress, admin, grpc].contains(metricsAddress), !metricsAddress.hasSuffix(":0") {
      throw ValidationError("--metrics-address is \(metricsAddress), as is another address; give it a port of its own.")
    }
    if let dns, (try? AdminAddress(dns)) == nil {
      throw ValidationError("The value '\(dns)' is invalid for '--dns': write HOST:PORT, as in 127.0.0.1:8600.")
    }
    if let dns, [member.bindAddress, admin, grpc, metricsAddress].contains(dns), !dns.hasSuffix(":0") {
      throw ValidationError("--dns is \(dns), as is another address; give DNS a port of its own.")
    }
    if dev, !member.seeds.isEmpty || member.coordination.stateFile != nil {
      throw ValidationError(
        "--dev runs alone and keeps no files, but the options, variables or file have a seed, data-dir or state; drop one."
      )
    }
    let voters = member.coordination.expectedSize ?? member.coordination.voters.count
    if dev, member.joinOnly || member.notEligible || [.worker, .observer].contains(member.role) || voters > 1 {
      throw ValidationError(
        "--dev runs alone, so it must be the coordinator and the only voter; drop one of the options.")
    }
    if let metricsAddress, (try? AdminAddress(metricsAddress)) == nil {
      throw ValidationError(
        "The value '\(metricsAddress)' is invalid for '--metrics-address': write HOST:PORT, as in 0.0.0.0:7949.")
    }
    if (adminTlsCert == nil) != (adminTlsKey == nil) || (adminTlsClientCa != nil && adminTlsCert == nil) {
      throw ValidationError("TLS takes a certificate and its key: give --admin-tls-cert and --admin-tls-key.")
    }
    guard otlpHeaders.allSatisfy(\.isValid) else {
      throw ValidationError("A value is invalid for '--otlp-header': write NAME=VALUE, as in api-key=3f6a.")
    }
    if member.insecure, try EnvironmentVariables().value(KeySource.variable) != nil {
      throw ValidationError(
        "--insecure and \(KeySource.variable) are mutually exclusive; unset the variable or drop the option.")
    }
  }

  func run() async throws { try await run(by: try AgentSettings(Array(CommandLine.arguments.dropFirst(2)))) }

  /// Runs the agent until it leaves or is stopped.
  ///
  /// - Parameter settings: the settings that this command was parsed from. They are not read again, since a pipe can be
  ///   read only once.
  func run(by settings: AgentSettings) async throws {
    FileLimit.raise(to: Self.fewestFiles)
    FileLimit.economize()
    let log = AgentLog(format: logFormat)
    let logger = Logger(label: "shoal") { _ in AgentLogHandler(log: log) }
    if member.insecure {
      logger.warning(
        "--insecure: everyone who reaches the port can read, join and impersonate members; all insecure agents with the same --cluster can merge into one cluster"
      )
    }
    for warning in settings.warnings + warnings { logger.warning("\(warning)") }
    if FileLimit.current < Self.fewestFiles {
      logger.warning(
        "the open file limit is low; raise it (ulimit -n, or LimitNOFILE in a unit file)",
        metadata: ["limit": "\(FileLimit.current)", "wanted": "\(Self.fewestFiles)"])
    }
    log.level = logLevel.level
    let signals = SignalWatch(endsAtHangUp: false)
    let exporter = try exporter(logger: logger)
    var mesh = try meshConfiguration(logger: logger)
    mesh.tracer = exporter?.tracer
    let tags = try persistentTags(of: mesh.name, logger: logger)
    mesh.tags = PersistentTags.applying(tags?.changes ?? [:], to: mesh.tags)
    let peers = PeerFile(for: member)
    mesh.formerPeers = peers?.read(logger: logger) ?? []
    let agent = Agent(
      mesh: mesh, peers: peers,
      admin: try await listening(by: settings, logger: logger).adminConfiguration(logger: logger),
      grpc: try grpc.map { try AdminAddress($0) }, dns: try dns.map { try AdminAddress($0) }, tags: tags,
      exporter: exporter, log: log, signals: signals, settings: settings,
      typed: Array(CommandLine.arguments.dropFirst(2)))
    try await agent.run()
  }

  /// Returns the changes of `shoal tags --persist`; nil without a state file.
  private func persistentTags(of name: String, logger: Logger) throws -> PersistentTags? {
    guard let stateFile = member.coordination.stateFile else { return nil }
    let tags: PersistentTags
    do { tags = try PersistentTags(of: name, beside: stateFile) } catch { throw Agent.explained(error) }
    if !tags.changes.isEmpty {
      logger.notice(
        "changes by \"shoal tags --persist\" override the configured tags; to end one, set that tag without --persist, or remove the file to end all",
        metadata: ["tags": "\(tags.changes.keys.sorted().joined(separator: ", "))", "file": "\(tags.path)"])
    }
    return tags
  }

  /// Returns this command, with the default `admin` address if the agent cannot listen where `SHOAL_ADMIN` says. That
  /// variable also tells other commands which agent to ask, perhaps on another machine.
  private func listening(by settings: AgentSettings, logger: Logger) async throws -> AgentCommand {
    guard settings.all.contains(where: { $0.name == "admin" && $0.source == "SHOAL_ADMIN" }),
      !(await AdminServer.canListen(at: try AdminAddress(admin)))
    else { return self }
    var command = self
    command.admin = "\(AdminAddress.standard)"
    logger.warning(
      "SHOAL_ADMIN is \(admin), where this agent cannot listen; its HTTP API is at \(command.admin), unless --admin says otherwise"
    )
    return command
  }

  /// Throws an error for settings that an agent would refuse at its start. The key may be missing: it may come from the
  /// agent's own environment.
  func check() throws {
    var command = self
    command.member.insecure = try member.insecure || keySource() == nil
    let logger = Logger(label: "shoal")
    try command.meshConfiguration(logger: logger).validate()
    let admin = try adminConfiguration(logger: logger)
    try AdminServer.check(admin)
    if let grpc { try admin.requireTokens(for: "gRPC", at: try AdminAddress(grpc)) }
    _ = try exporter(logger: logger)
    try member.coordination.dataDir.map(Self.checkDataFolder)
    // The start creates the data folder.
    let missing = member.coordination.dataDir.flatMap {
      FileManager.default.fileExists(atPath: FilePath.target(of: $0)) ? nil : $0 + "/"
    }
    for case (let path?, let option) in [(member.coordination.stateFile, "state"), (member.storeFile, "store-file")]
    where missing.map(path.hasPrefix) != true {
      try Self.checkPlace(of: path, option)
    }
  }

  /// Checks that a path is a folder, or that one can be created there.
  private static func checkDataFolder(_ path: String) throws {
    var url = URL(fileURLWithPath: FilePath.target(of: path)).standardized
    for _ in url.pathComponents where !FileManager.default.fileExists(atPath: url.path) {
      url.deleteLastPathComponent()
    }
    guard isFolder(url) else {
      throw ValidationError("--data-dir is \(path), but \(url.path) is a file; name a folder.")
    }
  }

  private static func isFolder(_ url: URL) -> Bool {
    (try? url.resolvingSymlinksInPath().resourceValues(forKeys: [.isDirectoryKey]))?.isDirectory ?? false
  }

  /// Checks that a file can be at a path. The file itself is not opened, since a running agent may use it.
  private static func checkPlace(of path: String, _ option: String) throws {
    let url = URL(fileURLWithPath: FilePath.target(of: path))
    guard !isFolder(url) else { throw ValidationError("--\(option) is the folder \(path); name a file in it.") }
    let folder = url.deletingLastPathComponent()
    guard isFolder(folder) else {
      throw ValidationError("--\(option) is \(path), but there is no folder \(folder.path); make it first.")
    }
  }

  /// Open files, sockets included, that an agent needs in a cluster of any size. With a lower limit, it starts with a
  /// warning.
  private static let fewestFiles = 1_024

  /// Warnings about settings that are unsafe or will fail later.
  var warnings: [String] {
    [
      member.keyFile.flatMap { KeySource.file($0).warning }, tls?.warning,
      member.identity.flatMap { KeySource.file($0).warning },
      member.storeLimit.flatMap { MemoryLimit.warning(storeLimit: Int($0)) },
      member.coordination.voters.first { $0.contains(" ") }.map {
        "the voter \"\($0)\" is one name; separate several by commas"
      },
    ].compactMap { $0 }
  }

  /// Makes the exporter. A wrong address from the environment only causes a warning, since an orchestrator may set it
  /// for all programs.
  private func exporter(logger: Logger) throws -> OTLPExporter? {
    do {
      return try OTLPExporter(
        endpoint: otlp, headers: otlpHeaders.map { ($0.name, $0.value) },
        environment: ProcessInfo.processInfo.environment, logger: logger)
    } catch {
      guard otlp == nil else { throw error }
      logger.warning("telemetry export is disabled: \(error)")
      return nil
    }
  }

  private var tls: AdminTLS? {
    guard let adminTlsCert, let adminTlsKey else { return nil }
    return AdminTLS(certificate: adminTlsCert, key: adminTlsKey, clientAuthority: adminTlsClientCa)
  }

  private func adminConfiguration(logger: Logger) throws -> AdminServer.Configuration {
    var configuration = AdminServer.Configuration(
      address: try AdminAddress(admin), tokenFile: adminTokenFile, tls: tls, logger: logger)
    configuration.origins = Set(adminOrigins)
    configuration.metricsAddress = try metricsAddress.map { try AdminAddress($0) }
    configuration.hasLocalToken = true
    return configuration
  }

  /// The place of the cluster's keys; nil when neither an option nor the environment names one.
  private func keySource() throws -> KeySource? {
    if let file = member.keyFile { return .file(file) }
    if dev, !member.insecure { return .text(try ClusterKey.generate().base64, from: "--dev") }
    return try EnvironmentVariables().value(KeySource.variable).map {
      .text($0, from: "the variable \(KeySource.variable)")
    }
  }

  private func meshConfiguration(logger: Logger) throws -> MeshConfiguration {
    let keys = try keySource()
    guard member.insecure || keys != nil else {
      throw CommandFailure(
        "There is no cluster key: make one with \"shoal keygen --out cluster.key\" and give --key-file cluster.key, or set "
          + "\(KeySource.variable). To run without encryption, pass --insecure.", status: .wrongUse)
    }
    do {
      var configuration = try member.configuration(keys: keys, logger: logger)
      configuration.secureSender = { try await SeedDiscoveryHTTPSClient.send($0) }
      configuration.healthCheck = try service.healthCheck(logger: logger)
      return configuration
    } catch { throw Agent.explained(error) }
  }
}
#endif
