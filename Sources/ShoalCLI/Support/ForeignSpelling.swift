#if Tools
/// Commands and options of Serf and Consul, each with what to use in Shoal.
enum ForeignSpelling {
  private static let commands = [
    "force-leave": #""shoal evict NAME""#,
    "info": #""shoal status" for the cluster's health, or "shoal members""#,
    "leader": #""shoal coordinator""#,
    "operator": #""shoal coordinator" for the leader and the voters, or "shoal recover" after a lost quorum"#,
    "logs": #""shoal monitor" for events; the agent logs to stderr, and "shoal log" adds debug topics"#,
    "event": #""shoal broadcast TEXT --topic NAME", and "shoal listen --local --topic NAME" to receive it"#,
    "kv": #""shoal get", "shoal set", "shoal remove" and "shoal entries""#,
    "keyring": #""shoal keys""#,
    "maint": #""shoal drain" and "shoal undrain""#,
    "snapshot": #""shoal backup" and "shoal restore""#,
    "validate": #""shoal config check FILE""#,
    "catalog": #""shoal members --tag role=NAME", or "shoal status" for all pools"#,
    "services": #""shoal tags role=NAME service=HOST:PORT", since an agent has one service"#,
    "dns": #""shoal agent --dns 127.0.0.1:8600", and then "dig @127.0.0.1 -p 8600 web.pool.shoal""#,
    "reachability": #""shoal ping NAME", or "shoal status""#,
    "debug": #""shoal incident""#,
    "troubleshoot": #""shoal why NAME""#,
  ]

  /// Commands that have no counterpart, each with what comes closest.
  private static let missingCommands = [
    "exec": "Shoal runs no commands on other machines",
    "query": #"Shoal has no queries, but "shoal broadcast" sends a message to all members"#,
    "unlock": #"a lock is released when the command of "shoal lock" ends, and "shoal locks" names its holder"#,
    "acl": "Shoal has no ACLs, but the roles of --admin-token-file limit access to an agent",
    "login": "Shoal has no logins, but the roles of --admin-token-file limit access to an agent",
    "connect": "Shoal has no service mesh",
    "intention": "Shoal has no service mesh",
    "peering": "Shoal does not connect clusters, but one cluster can span regions",
    "tls": #"Shoal makes no TLS certificates, but "shoal ca" makes the identities of members"#,
  ]

  private static let agentOptions = [
    "join": "--seed HOST:PORT",
    "retry-join": "--seed HOST:PORT, which always retries",
    "bootstrap-expect": "--expected-size NUMBER",
    "server": "--role server with --expected-size NUMBER, and --role worker on the other agents",
    "node": "--name NAME",
    "encrypt": "--key-file PATH, or the variable SHOAL_KEY",
    "rpc-addr": "--admin HOST:PORT",
    "client": "--admin HOST:PORT",
    "config-file": "--config PATH",
    "data-dir": "--data-dir FOLDER",
    "snapshot": "--state FILE",
    "profile": "--preset lan, wan or local",
    "log-json": "--log-format json",
    "iface": "--bind INTERFACE",
    "dns-port": "--dns HOST:PORT",
    "http-port": "--admin HOST:PORT",
    "datacenter": "--cluster NAME for a cluster of its own, or --tag region=NAME",
    "node-meta": "--tag KEY=VALUE",
    "tags-file": #"--data-dir FOLDER, and the command "shoal tags --persist""#,
    "config-dir": "--config PATH, with one file",
    "keyring-file": "--key-file PATH",
    "discover": "--seed multicast:GROUP:PORT",
    "enable-script-checks": "--check-command COMMAND",
    "event-handler": #"the command "shoal watch -- COMMAND""#,
  ]

  /// Returns advice if the arguments begin with one of these commands, or give an agent one of these options.
  static func hint(for arguments: [String]) -> String? {
    guard let command = arguments.first else { return nil }
    if let ours = commands[command] { return "There is no command \"\(command)\"; use \(ours)." }
    if let reason = missingCommands[command] { return "There is no command \"\(command)\": \(reason)." }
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
