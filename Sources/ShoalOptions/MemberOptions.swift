#if Configuration
package import ArgumentParser
import ShoalInput

/// The options that an agent and a member in another program have in common.
package struct MemberOptions: ParsableArguments {
  @Option(
    help:
      "Member name, unique in the cluster and stable across restarts. Default: the name in --identity or the --state file, or the host name."
  )
  package var name: String?

  @Option(
    help: ArgumentHelp(
      "Address or interface to listen on, for UDP and TCP. The default port is 7946; port 0 picks a free port.",
      valueName: "host:port"))
  package var bind = "0.0.0.0:7946"

  @Option(
    help: ArgumentHelp(
      """
      Address that other members use to reach this member. Default: the bind address, or this member's address as \
      seen by the member it joins through. The default port is the bound one.
      """,
      valueName: "host:port"))
  package var advertise: String?

  @Option(
    help: "Either sockets (UDP and TCP) or tcp (for networks without UDP). Members with either value work together.")
  package var transport = TransportOption.sockets

  @Option(
    name: .customLong("seed"), parsing: .singleValue,
    help: ArgumentHelp(
      "Address of a seed node to join through (default port 7946), or a discovery source: file:PATH, exec:COMMAND, srv:NAME, multicast:GROUP:PORT, http://…, https://…, consul:URL/SERVICE; repeatable.",
      valueName: "host:port"))
  package var seeds: [String] = []

  @Option(
    name: .customLong("seed-header"), parsing: .singleValue,
    help: ArgumentHelp("HTTP header for all discovery sources that are URLs; repeatable.", valueName: "key=value"))
  package var seedHeaders: [HTTPHeaderOption] = []

  @Option(
    help: ArgumentHelp(
      "Shell command that registers this member for seed discovery, and deregisters it at a graceful leave.",
      valueName: "command"
    ))
  package var registerCommand: String?

  @Option(
    help: ArgumentHelp(
      "Seconds that an exec: seed or --register-command may take, 1 to 600. Default 5.", valueName: "seconds"),
    transform: UnitParser.seconds)
  package var seedCommandTimeout: Double?

  @Option(help: "Name of the cluster. Members of other clusters are refused.")
  package var cluster = "shoal"

  @Option(
    help: ArgumentHelp(
      "File with the cluster key from shoal keygen. Default: the key in SHOAL_KEY.", valueName: "path")
  )
  package var keyFile: String?

  @Option(
    help: ArgumentHelp(
      "File with this member's identity from shoal ca issue; read again when it changes. Default: only the cluster key counts.",
      valueName: "path"))
  package var identity: String?

  @Option(
    help: ArgumentHelp(
      "With --identity: file with the public keys of trusted CAs; read again when it changes.", valueName: "path"))
  package var caFile: String?

  @Option(
    help: ArgumentHelp(
      "With --identity: require (the default), or accept while a running cluster moves to identities.",
      valueName: "mode"))
  package var identities: CertificateModeOption?

  @Option(
    help:
      "Either member, server, worker or observer. A server may vote, and needs a quorum. A worker is given no vote, and never coordinates or starts a cluster. Observers take part only in failure detection."
  )
  package var role = RoleOption.member

  @Flag(help: "Never become coordinator (leader); otherwise act as a normal member.")
  package var notEligible = false

  @Option(
    name: .customLong("tag"), parsing: .singleValue,
    help: ArgumentHelp("Tag that all members see; repeatable.", valueName: "key=value"))
  package var tags: [TagOption] = []

  @Option(
    help: ArgumentHelp(
      "File with metadata that all members receive: at most \(MetadataFile.limit) arbitrary bytes.", valueName: "path"))
  package var metadataFile: String?

  @Option(
    help:
      "Timing profile: data centres (lan), slow links between members without region tags (wan), or one machine (local)."
  )
  package var preset = PresetOption.lan

  @Option(
    help: ArgumentHelp(
      "Start a new cluster if no seed has answered for this many seconds. Default: never; keep looking.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var foundAloneAfter: Double?

  @Option(
    help: ArgumentHelp(
      "Seconds that new servers wait for further seeds before they start a cluster, if they are at most half of their seeds. Default 30.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var foundingPatience: Double?

  @Flag(help: "Never start a new cluster; only join one. For all servers, once the cluster exists.")
  package var joinOnly = false

  @OptionGroup package var coordination: CoordinationOptions

  @Option(
    help: ArgumentHelp(
      "Number of replicas per key; must match on all agents that have it. Default: keys are not assigned to members.",
      valueName: "1...16"))
  package var copies: Int?

  @Option(
    help: ArgumentHelp(
      """
      With --copies: this agent's memory limit for key-value stores: MiB, or a size such as 1GB. Set it on all agents \
      with --copies or none. Default: no stores.
      """,
      valueName: "size"), transform: UnitParser.mebibytes)
  package var storeLimit: Double?

  @Option(
    name: .customLong("store-file"),
    help: ArgumentHelp(
      "With --store-limit and --state: file that keeps store entries through a cluster-wide power loss. Set it on all agents or none. Default: memory only.",
      valueName: "path"))
  var namedStoreFile: String?

  package var storeFile: String? {
    namedStoreFile ?? (storeLimit == nil ? nil : coordination.dataDir.map { $0 + "/entries" })
  }

  @Option(
    help: ArgumentHelp(
      """
      With --store-file: seconds to wait when all replicas of a partition are down, before restarting it without \
      their data. The value "never" leaves the restart to an operator. Values below 30 count as 30. Default 3600.
      """,
      valueName: "seconds"),
    transform: { $0.lowercased() == "never" ? .infinity : try UnitParser.seconds($0) })
  package var lostPartitionWait: Double?

  @Option(
    help: ArgumentHelp(
      "With --copies: number of key partitions, fixed for the cluster's lifetime. Default 256.",
      valueName: "number"))
  package var partitions: Int?

  @Option(
    help: ArgumentHelp(
      "With --copies: keep all replicas in one region (bound:REGION), or only the owners (preferred:REGION). Default: all regions are equal.",
      valueName: "home"))
  package var sharedHome: HomeRegionOption?

  @Option(
    name: .customLong("store-home"), parsing: .singleValue,
    help: ArgumentHelp(
      "With --store-limit: the home region of one store, as in orders=bound:eu-west; a final * matches several stores. Fixed for the cluster's lifetime; repeatable.",
      valueName: "store=home"))
  package var storeHomes: [StoreHomeRegionOption] = []

  @Option(
    help: ArgumentHelp(
      """
      Seconds before an unresponsive machine is declared dead, 0.1 to 60. Raise it if your machines often freeze \
      briefly. Default: set by the preset, 2 for lan.
      """,
      valueName: "seconds"), transform: UnitParser.seconds)
  package var toleratedFreeze: Double?

  @Option(
    help: ArgumentHelp(
      "Seconds before a paused process is declared dead, if its machine still answers. Default: set by the preset, 10 for lan.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var toleratedPause: Double?

  @Option(
    help: ArgumentHelp(
      "Seconds before the members of another region are declared dead, if that whole region is silent. 0.1 to 3600. Default 10.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var crossRegionTimeout: Double?

  @Option(
    help: ArgumentHelp(
      "How long a suspect has to answer: lifeguard (--tolerated-freeze), or phi (phi accrual, which follows recent response times).",
      valueName: "policy"))
  package var suspicion = SuspicionOption.lifeguard

  @Option(
    help: ArgumentHelp(
      "Send calls to unhealthy members too while less than this share of the members is healthy, 0 to 100. Default: only when none is.",
      valueName: "percent"),
    transform: { text in
      guard let percent = Double(text.hasSuffix("%") ? String(text.dropLast()) : text),
        percent == 0 || (1...100).contains(percent)
      else {
        throw ValidationError("write a percentage: 0, or 1 to 100")
      }
      return percent
    })
  package var panicThreshold: Double?

  @Option(
    help: ArgumentHelp(
      "Seconds for which a pool with too few available members keeps those that have died or left. 0 to 86400. Default 300.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var poolHold: Double?

  @Flag(help: "Compress messages and store entries above 1 KiB if both members set this option. For slow links.")
  package var compress = false

  @Flag(help: "Run without a key, trusting everyone who can reach the port. For experiments.")
  package var insecure = false

  package init() {}

  package func validate() throws {
    for (option, text) in [("name", name), ("cluster", cluster)] + coordination.voters.map({ ("voter", $0) }) {
      if let text, let fault = StrayQuoteDetector.fault(in: text) {
        throw ValidationError("The value '\(text)' is invalid for '--\(option)': it \(fault); remove it.")
      }
    }
    guard seedHeaders.allSatisfy(\.isValid) else {
      throw ValidationError("A value is invalid for '--seed-header': write NAME=VALUE, as in X-Consul-Token=3f6a.")
    }
    let names = Dictionary(grouping: tags, by: \.name)
    if let twice = names.first(where: { $0.value.count > 1 }) {
      throw ValidationError("The tag \"\(twice.key)\" is given twice; give each once.")
    }
    if let foundAloneAfter, !(1...86_400).contains(foundAloneAfter) {
      throw ValidationError("--found-alone-after is \(foundAloneAfter), but must be 1 to 86400 seconds.")
    }
    if let foundingPatience, !(0...86_400).contains(foundingPatience) {
      throw ValidationError("--founding-patience is \(foundingPatience), but must be 0 to 86400 seconds.")
    }
    if foundAloneAfter != nil, joinOnly || role == .worker {
      throw ValidationError("--found-alone-after contradicts \(joinOnly ? "--join-only" : "--role worker"); drop one.")
    }
    if role == .server, coordination.voters.isEmpty, coordination.expectedSize == nil {
      throw ValidationError("--role server needs a quorum; give --expected-size or --voter, too.")
    }
    if storeFile != nil, storeLimit == nil {
      throw ValidationError("--store-file has no effect without --store-limit.")
    }
    if storeFile != nil, coordination.stateFile == nil {
      throw ValidationError("--store-file needs --state, which keeps the partition map.")
    }
    if storeFile?.isEmpty == true { throw ValidationError("--store-file is empty; name a file.") }
    if let storeFile, storeFile == coordination.stateFile {
      throw ValidationError("--state and --store-file are both \(storeFile); give each a file of its own.")
    }
    if let lostPartitionWait {
      if storeFile == nil { throw ValidationError("--lost-partition-wait has no effect without --store-file.") }
      guard lostPartitionWait == .infinity || (0...31_536_000).contains(lostPartitionWait) else {
        throw ValidationError(
          "--lost-partition-wait is \(lostPartitionWait), but must be 0 to 31536000 seconds, or never.")
      }
    }
    if storeLimit != nil, copies == nil { throw ValidationError("--store-limit has no effect without --copies.") }
    if let storeLimit, !(1...1_048_576).contains(storeLimit) {
      throw ValidationError(
        "--store-limit is \("\((storeLimit * 1_000).rounded() / 1_000)".replacing(/\.0$/, with: "")) MiB, but must be 1 to 1048576 MiB."
      )
    }
    if partitions != nil, copies == nil { throw ValidationError("--partitions has no effect without --copies.") }
    if sharedHome != nil, copies == nil { throw ValidationError("--shared-home has no effect without --copies.") }
    if !storeHomes.isEmpty, storeLimit == nil {
      throw ValidationError("--store-home has no effect without --store-limit.")
    }
    if let twice = Dictionary(grouping: storeHomes, by: \.store).first(where: { $0.value.count > 1 }) {
      throw ValidationError("--store-home names \"\(twice.key)\" twice; give each store one home region.")
    }
    if let crossRegionTimeout, !(0.1...3_600).contains(crossRegionTimeout) {
      throw ValidationError("--cross-region-timeout is \(crossRegionTimeout), but must be 0.1 to 3600 seconds.")
    }
    if let seedCommandTimeout, !(1...600).contains(seedCommandTimeout) {
      throw ValidationError("--seed-command-timeout is \(seedCommandTimeout), but must be 1 to 600 seconds.")
    }
    if let poolHold, !(0...86_400).contains(poolHold) {
      throw ValidationError("--pool-hold is \(poolHold), but must be 0 to 86400 seconds.")
    }
    if suspicion == .phi, toleratedFreeze != nil {
      throw ValidationError("--suspicion phi computes its own timeouts; drop it, or drop --tolerated-freeze.")
    }
    if let toleratedFreeze, !(0.1...60).contains(toleratedFreeze) {
      throw ValidationError("--tolerated-freeze is \(toleratedFreeze), but must be 0.1 to 60 seconds.")
    }
    if let toleratedPause, !((toleratedFreeze ?? 0.1)...600).contains(toleratedPause) {
      throw ValidationError(
        "--tolerated-pause is \(toleratedPause), but must be at least --tolerated-freeze, and at most 600 seconds.")
    }
    if (identity == nil) != (caFile == nil) {
      throw ValidationError("An identity takes two files: give --identity and --ca-file.")
    }
    if identities != nil, identity == nil { throw ValidationError("--identities has no effect without --identity.") }
    if insecure, keyFile != nil { throw ValidationError("--insecure and --key-file are mutually exclusive; drop one.") }
  }
}
#endif
