#if Tools
/// Commands and options of Serf and Consul, each with what to use in Shoal.
enum ForeignSpelling {
  private static let commands = [
    "force-leave": #""shoal evict NAME""#,
    "info": #""shoal status" for the cluster's health, or "shoal members""#,
    "leader": #""shoal coordinator""#,
    "operator": #""shoal coordinator" for the leader and the voters, or "shoal recover" after a lost quorum"#,
    "logs": #""shoal monitor" for events; the agent logs to stderr, and "shoal log" adds debug topics"#,
    "event": #""shoal broadcast TEXT --topic NAME", and "shoal listen --topic NAME" to receive it"#,
    "kv": #""shoal get", "shoal set", "shoal remove" and "shoal entries""#,
    "keyring": #""shoal keys""#,
    "maint": #""shoal drain" and "shoal undrain""#,
    "snapshot": #""shoal backup" and "shoal restore""#,
    "validate": #""shoal config check FILE""#,
  ]

  private static let agentOptions = [
    "join": "--seed HOST:PORT",
    "retry-join": "--seed HOST:PORT, which always retries",
    "bootstrap-expect": "--expected-size NUMBER",
    "server": "--expected-size NUMBER on all agents; the first ones become voters",
    "node": "--name NAME",
    "encrypt": "--key-file PATH, or the variable SHOAL_KEY",
    "rpc-addr": "--admin HOST:PORT",
    "client": "--admin HOST:PORT",
    "config-file": "--config PATH",
    "data-dir": "--data-dir FOLDER",
    "snapshot": "--state FILE",
    "profile": "--preset lan, wan or local",
    "log-json": "--log-format json",
    "event-handler": #"the command "shoal watch -- COMMAND""#,
  ]

  /// Returns advice if the arguments begin with one of these commands, or give an agent one of these options.
  static func hint(for arguments: [String]) -> String? {
    guard let command = arguments.first else { return nil }
    if let ours = commands[command] { return "There is no command \"\(command)\"; use \(ours)." }
    guard command == "agent" else { return nil }
    for word in arguments where word.hasPrefix("-") {
      let option = word.prefix { $0 != "=" }
      if let ours = agentOptions[String(option.drop { $0 == "-" })], !ours.hasPrefix("\(option) ") {
        return "There is no option \(option); use \(ours)."
      }
    }
    return nil
  }
}
#endif
