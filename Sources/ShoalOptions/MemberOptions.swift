package import ArgumentParser

/// The options that an agent and a member in another program have in common.
package struct MemberOptions: ParsableArguments {
  @Option(
    help:
      "Name of this member, unique in the cluster and the same after a restart. Default: the name in the file of --state, or the host's name."
  )
  package var name: String?

  @Option(help: ArgumentHelp("Address to listen on, for UDP and TCP. Port 0 picks a free one.", valueName: "host:port"))
  package var bind = "0.0.0.0:7946"

  @Option(
    help: ArgumentHelp(
      "Address under which other members reach this one. Default: the bound address, or the address that the admitting member sees.",
      valueName: "host:port"))
  package var advertise: String?

  @Option(help: "sockets: UDP and TCP. tcp: TCP alone, for networks without UDP. Give all members the same.")
  package var transport = TransportOption.sockets

  @Option(
    name: .customLong("seed"), parsing: .singleValue,
    help: ArgumentHelp(
      "Address of a member to join through, or a source of such addresses: file:PATH, exec:COMMAND, srv:NAME, multicast:GROUP:PORT, http://…, https://…; repeatable.",
      valueName: "host:port"))
  package var seeds: [String] = []

  @Option(help: "Name of the cluster. Members of other clusters are refused.")
  package var cluster = "shoal"

  @Option(
    help: ArgumentHelp(
      "File with the cluster key, as shoal keygen prints it. Default: the key in SHOAL_KEY.", valueName: "path")
  )
  package var keyFile: String?

  @Option(help: "member, or observer: takes part in failure detection alone.")
  package var role = RoleOption.member

  @Flag(help: "Never coordinate, but take part in everything else.")
  package var notEligible = false

  @Option(
    name: .customLong("tag"), parsing: .singleValue,
    help: ArgumentHelp("Tag that all members see; repeatable.", valueName: "key=value"))
  package var tags: [TagOption] = []

  @Option(
    help: ArgumentHelp(
      "File with metadata that all members get: any bytes, at most \(MetadataFile.limit).", valueName: "path"))
  package var metadataFile: String?

  @Option(help: "Timings for one data centre (lan), several (wan), or one machine (local).")
  package var preset = PresetOption.lan

  @Option(
    help: ArgumentHelp(
      "Start a new cluster if no seed has answered for this many seconds. Default: never; keep looking.",
      valueName: "seconds"))
  package var foundAloneAfter: Double?

  @OptionGroup package var coordination: CoordinationOptions

  @Option(
    help: ArgumentHelp(
      "Number of members that have each key; equal on all agents. Default: keys are not placed.",
      valueName: "1...16"))
  package var copies: Int?

  @Option(
    help: ArgumentHelp(
      "With --copies: memory of this agent for stores, in MiB. Set it on all agents or on none. Default: no stores.",
      valueName: "number"))
  package var storeLimit: Int?

  @Option(
    help: ArgumentHelp(
      "With --store-limit and --state: file that keeps entries of stores when all agents lose power. Set it on all agents or on none. Default: entries are in memory only.",
      valueName: "path"))
  package var storeFile: String?

  @Option(
    help: ArgumentHelp(
      "With --store-file: seconds for which a partition waits when all agents with its entries are away, before it restarts without them. With the value never, only an operator restarts it. Less than 30 counts as 30. Default 3600.",
      valueName: "seconds"))
  package var lostPartitionWait: String?

  @Option(
    help: ArgumentHelp(
      "With --copies: number of partitions for keys. It never changes in a cluster. Default 256.",
      valueName: "number"))
  package var partitions: Int?

  @Option(
    help: ArgumentHelp(
      "Seconds for which a silent machine is not declared dead, 0.1 to 60. Raise it where machines freeze. Default: by the preset, 2 for lan.",
      valueName: "seconds"))
  package var toleratedFreeze: Double?

  @Option(
    help: ArgumentHelp(
      "Seconds for which a paused process is not declared dead while its machine answers. Default: by the preset, 10 for lan.",
      valueName: "seconds"))
  package var toleratedPause: Double?

  @Flag(help: "Compress messages and entries above 1 KiB for members that have this option, too. For slow links.")
  package var compress = false

  @Flag(help: "Run without a key: everyone who can reach the port is trusted. For experiments.")
  package var insecure = false

  package init() {}

  package func validate() throws {
    for (option, text) in [("name", name), ("cluster", cluster)] + coordination.voters.map({ ("voter", $0) }) {
      if let text, let fault = Quotes.fault(in: text) {
        throw ValidationError("The value '\(text)' is invalid for '--\(option)': it \(fault); leave that out.")
      }
    }
    let names = Dictionary(grouping: tags, by: \.name)
    if let twice = names.first(where: { $0.value.count > 1 }) {
      throw ValidationError("The tag \"\(twice.key)\" is given twice; give each once.")
    }
    if let foundAloneAfter, !(1...86_400).contains(foundAloneAfter) {
      throw ValidationError("--found-alone-after is \(foundAloneAfter), but must be 1 to 86400 seconds.")
    }
    if storeFile != nil, storeLimit == nil { throw ValidationError("--store-file does nothing without --store-limit.") }
    if storeFile != nil, coordination.stateFile == nil {
      throw ValidationError("--store-file needs --state, which keeps the places of keys.")
    }
    if storeFile?.isEmpty == true { throw ValidationError("--store-file is empty; name a file.") }
    if let storeFile, storeFile == coordination.stateFile {
      throw ValidationError("--state and --store-file are both \(storeFile); give each a file of its own.")
    }
    if let lostPartitionWait {
      if storeFile == nil { throw ValidationError("--lost-partition-wait does nothing without --store-file.") }
      guard lostPartitionWait == "never" || (0...31_536_000).contains(Double(lostPartitionWait) ?? -1) else {
        throw ValidationError(
          "--lost-partition-wait is \(lostPartitionWait), but must be 0 to 31536000 seconds, or never.")
      }
    }
    if storeLimit != nil, copies == nil { throw ValidationError("--store-limit does nothing without --copies.") }
    if let storeLimit, !(1...1_048_576).contains(storeLimit) {
      throw ValidationError("--store-limit is \(storeLimit), but must be 1 to 1048576 MiB.")
    }
    if partitions != nil, copies == nil { throw ValidationError("--partitions does nothing without --copies.") }
    if let toleratedFreeze, !(0.1...60).contains(toleratedFreeze) {
      throw ValidationError("--tolerated-freeze is \(toleratedFreeze), but must be 0.1 to 60 seconds.")
    }
    if let toleratedPause, !((toleratedFreeze ?? 0.1)...600).contains(toleratedPause) {
      throw ValidationError(
        "--tolerated-pause is \(toleratedPause), but must be at least --tolerated-freeze, and at most 600 seconds.")
    }
    if insecure, keyFile != nil { throw ValidationError("--insecure and --key-file exclude each other; drop one.") }
  }
}
