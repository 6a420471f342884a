import Foundation
import Programs
import Testing

/// The three machines of OPERATIONS.md, on which the code blocks of the documentation run as written.
///
/// Shell functions stand in for systemd, ssh and the package manager. Each machine's system folders are below its home.
struct OperatedCluster {
  static let hosts = ["db-1", "db-2", "db-3"]
  static let keys = (1...8).map { "key-\($0)" }

  let network: FieldNetwork

  /// Starts an agent whenever `systemctl start` writes to the pipe, and answers with the agent's process ID. The agent
  /// has its host's name, unless the file `name` has another.
  private static let supervisor = """
    echo $$ > ~/supervisor
    while read < ~/pipe; do
      shoal agent --name "$(cat ~/name 2> /dev/null || basename ~)" --config ~/agent.yaml &
      echo $! > ~/pipe
      wait $! || true
    done
    """

  /// As under systemd, `systemctl start` returns when the agent has asked its seeds once, and `stop` when the agent has
  /// ended. `/v1/self` answers from the moment at which the agent notifies systemd; `/live` answers earlier.
  private static let standIns = """
    hostname() { basename ~; }
    systemctl() {
      case $1 in
        stop) kill "$(cat ~/pid)"; tail -s 0.05 --pid "$(cat ~/pid)" -f /dev/null ;;
        restart) systemctl stop; systemctl start ;;
        *) echo > ~/pipe; cat ~/pipe > ~/pid
          until curl -sf -m 1 -o /dev/null http://127.0.0.1:7947/v1/self; do
            kill -0 "$(cat ~/pid)" || return 1
            sleep 0.05
          done ;;
      esac
    }
    ssh() { local home=~/../${1#root@}; HOME=$home nsenter --target "$(cat "$home/supervisor")" --net bash -ec "$2"; }
    scp() { :; }
    apt-get() { echo "$@" > ~/installed; }
    export -f systemctl apt-get
    cd
    """

  /// The code blocks of one language in a section of a page, with the paths that they have on these machines.
  static func blocks(_ language: String, under heading: String, in page: String) throws -> [String] {
    let section = try #require(try sections(of: page)[heading], "\(page) has no section \(heading)")
    return section.matches(of: /```(\w+)\n([\s\S]*?)```/).filter { $0.1 == language }.map { block in
      String(block.2).replacing(/(?m)^ {3}/, with: "").replacing("/var/lib/shoal", with: "~/.local/state/shoal")
        .replacing("/var/backups", with: "~").replacing("detach /etc/shoal", with: "detach ~")
    }
  }

  /// The text of each section of a page in `docs`, by its heading.
  static func sections(of page: String) throws -> [String: String] {
    let text = try String(contentsOfFile: "\(FieldNetwork.project)/docs/\(page).md", encoding: .utf8)
    return Dictionary(
      uniqueKeysWithValues: text.components(separatedBy: "\n## ").map { (String($0.prefix { $0 != "\n" }), $0) })
  }

  /// Sets the machines up as "Three machines" says, writes `keys`, and runs a test.
  static func run(_ body: (OperatedCluster) async throws -> Void) async throws {
    try await FieldNetwork.run { network in
      let cluster = OperatedCluster(network: network)
      let key = "\(network.folder)/cluster.key"
      for (number, host) in hosts.enumerated() {
        try network.addMachine(host, "10.0.0.\(number + 5)")
        let state = cluster.stateFolder(of: host)
        try network.on(host, "[ -e \(key) ] || \(BuiltPrograms.shoal) keygen --out \(key)")
        try network.on(host, "mkdir -p \(state) && cp \(key) \(state) && mkfifo \(network.folder)/\(host)/pipe")
        try network.startScript(supervisor, on: host, as: host)
        try cluster.configure(host) { _ in
          try blocks("yaml", under: "Three machines", in: "operations/OPERATIONS").joined()
        }
      }
      try await cluster.follow("Three machines", in: "operations/OPERATIONS", on: hosts)
      try await cluster.awaitHealth(of: hosts)
      for key in keys { try await cluster.shell("shoal set box \(key) Grüße", on: ["db-1"]) }
      try await body(cluster)
    }
  }

  func stateFolder(of host: String) -> String { "\(network.folder)/\(host)/.local/state/shoal" }

  /// Rewrites a machine's configuration file.
  func configure(_ host: String, _ edit: (String) throws -> String) throws {
    let path = "\(network.folder)/\(host)/agent.yaml"
    let former = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    try edit(former).write(toFile: path, atomically: true, encoding: .utf8)
  }

  /// Runs a script on one machine after the other. Every command must succeed.
  func shell(_ script: String, on hosts: [String]) async throws {
    for host in hosts {
      try network.startScript("\(Self.standIns)\n\(script)", on: host, as: "script")
      let ending = try await network.ending(of: "script")
      try #require(ending == .success, "on \(host): \(script)\n\(network.log(of: "script"))")
    }
  }

  /// Runs the shell commands of a section on one machine after the other.
  func follow(_ heading: String, in page: String, on hosts: [String]) async throws {
    try await shell(try Self.blocks("sh", under: heading, in: page).joined(), on: hosts)
  }

  /// Sends a signal to several agents at once, and waits until they have ended.
  func stop(_ hosts: [String], by signal: String = "TERM") async throws {
    let ids = hosts.map { "$(cat \(network.folder)/\($0)/pid)" }.joined(separator: " ")
    try await shell(
      "kill -\(signal) \(ids); for id in \(ids); do tail -s 0.05 --pid $id -f /dev/null; done", on: [hosts[0]])
  }

  /// Waits until these machines are the living members of one healthy cluster.
  func awaitHealth(of hosts: [String]) async throws {
    try await network.until("\(hosts) are a healthy cluster") {
      hosts.allSatisfy { network.living(at: $0) == hosts.count && network.isHealthy($0) }
    }
  }

  /// Waits until a machine reads all entries of the setup, and can write.
  func awaitEntries(at host: String) async throws {
    try await network.until("\(host) has all entries") {
      try Self.keys.allSatisfy { try network.shoal(host, "get", "box", $0).text == "Grüße" }
        && network.shoal(host, "set", "box", "probe", "1").isSuccess
    }
  }
}
