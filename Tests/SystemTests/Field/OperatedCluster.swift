import Foundation
import Programs
import ShoalCore
import Testing

/// The three machines of OPERATIONS.md, on which the code blocks of the documentation run as written.
///
/// Shell functions stand in for systemd, ssh and the package manager. Each machine's system folders are below its home.
struct OperatedCluster {
  static let hosts = ["db-1", "db-2", "db-3"]
  static let keys = (1...8).map { "key-\($0)" }

  let network: FieldNetwork

  /// Starts an agent whenever `systemctl start` writes to the pipe, and answers with the agent's process ID. The file
  /// `name` can give the machine another host name, and `bin/shoal` another release.
  private static let supervisor = """
    echo $$ > ~/supervisor
    while read < ~/pipe; do
      name=$(cat ~/name 2> /dev/null || basename ~)
      PATH=~/bin:$PATH unshare --uts sh -ec "hostname $name; exec shoal agent --config ~/agent.yaml" &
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
        stop | disable) kill "$(cat ~/pid)"; tail -s 0.05 --pid "$(cat ~/pid)" -f /dev/null ;;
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

  /// Further stand-ins for `perform`. Files are really copied, a mounted disk is a link to the folder `disk`, and a
  /// downgrade installs the last release.
  private static let machineStandIns = """
    PATH=~/bin:$PATH
    scp() { [ "$1" != -p ] || shift; to=${2#*:}; ssh "${2%%:*}" "cd; umask 077; cat > ${to/%\\//\\/${1##*/}}" < "$1"; }
    chown() { [ -f "$2" ]; }
    mount() { mkdir -p ~/disk "$2"; mv "$2" "$2.covered"; ln -s ~/disk "$2"; }
    umount() { rm "$1"; }
    apt-get() {
      echo "$@" > ~/installed
      if [[ $* == *--allow-downgrades* ]]; then mkdir ~/bin; ln -s '\(BuiltPrograms.lastRelease ?? "")' ~/bin/shoal; hash -r; fi
    }
    export -f chown apt-get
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
      for (number, host) in hosts.enumerated() { try await cluster.addMachine(host, "10.0.0.\(number + 5)") }
      try await cluster.perform("Three machines")
      try await cluster.awaitHealth(of: hosts)
      for key in keys { try await cluster.shell("shoal set box \(key) Grüße", on: ["db-1"]) }
      try await body(cluster)
    }
  }

  /// Adds a machine that has the package, but no key, no configuration file and no running agent.
  func addMachine(_ host: String, _ address: String) async throws {
    let home = "\(network.folder)/\(host)"
    try network.addMachine(host, address)
    try network.on(host, "mkdir -p \(stateFolder(of: host)) && mkfifo \(home)/pipe")
    try network.on(host, "touch \(home)/shoal_\(ShoalVersion.current)_amd64.deb")
    try network.startScript(Self.supervisor, on: host, as: host)
    try await network.until("\(host) has booted") { network.succeeds("[ -s \(home)/supervisor ]", on: host) }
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

  /// Takes the steps of a section on the machines that it names, and compares their output with the page.
  ///
  /// - Parameter prepare: is called before each step, to do what the page says in prose.
  func perform(
    _ heading: String, in page: String = "OPERATIONS",
    prepare: (inout Procedure.Step) async throws -> Void = { _ in }
  ) async throws {
    func localized(_ text: String) -> String {
      text.replacing("/var/lib/shoal", with: "~/.local/state/shoal").replacing(/\/var\/backups|\/etc\/shoal/, with: "~")
        .replacing("/mnt", with: "~/mnt")
    }
    try await Procedure(heading, in: page).perform(prepare: prepare) { step, host in
      if let settings = step.settings { try configure(host) { _ in localized(settings) } }
      let script = [Self.standIns, Self.machineStandIns, step.isQuery ? "set +e" : "", localized(step.script)]
      try network.startScript(script.joined(separator: "\n"), on: host, as: "script")
      let isSuccess = try await network.ending(of: "script") == .success
      let output = network.log(of: "script").replacing(stateFolder(of: host), with: "/var/lib/shoal")
        .replacing("\(network.folder)/\(host)/shoal.backup", with: "/var/backups/shoal.backup")
      return FieldNetwork.Answer(isSuccess: isSuccess, text: output)
    }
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
