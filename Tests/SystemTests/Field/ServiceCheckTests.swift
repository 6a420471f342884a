import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

extension FieldTests {
  /// Agents that check the service beside them, as the guide to health checks describes.
  @Suite struct ServiceCheckTests {
    private static let names = ["n1", "n2", "n3"]
    private static let quickly = ["--check-interval", "100ms", "--check-failures", "2"]

    private func awaitImpaired(_ names: [String], at agent: String = "n1", in network: FieldNetwork) async throws {
      try await network.until("\(names) are impaired") {
        network.members(at: agent)?.filter { $0.status == .alive && !$0.impairments.isEmpty }.map(\.name) == names
      }
    }

    @Test("both nginx recipes avoid a killed web server, and use all servers when all checks fail")
    func nginx() async throws {
      try await FieldNetwork.run { network in
        let folder = network.folder
        for (number, name) in zip(1..., Self.names) {
          let address = "10.77.0.\(number)"
          try network.addMachine(name, address)
          try network.on(
            name, "mkdir \(folder)/www-\(name); cd \(folder)/www-\(name); echo \(name) > index.html; touch health")
          try network.start(
            ["python3", "-m", "http.server", "-b", address, "-d", "\(folder)/www-\(name)", "9000"], on: name,
            as: "web-\(name)")
          try network.startAgent(
            on: name,
            Self.quickly + [
              "--seed", FieldNetwork.seed, "--tag", "role=web", "--tag", "service=\(address):9000", "--check-http",
              "http://\(address):9000/health", "--check-starts-unavailable",
            ])
        }
        try OperatedCluster.blocks("sh", under: "Put workers behind nginx", in: "guides/HEALTH_CHECKS")[1]
          .replacing("/etc/nginx/conf.d", with: folder).replacing("nginx -s", with: "nginx -c \(folder)/nginx.conf -s")
          .write(toFile: "\(folder)/update", atomically: true, encoding: .utf8)
        try network.on("n1", "echo 'upstream web { server 127.0.0.1:1 down; }' > \(folder)/web.conf")
        let picking = try OperatedCluster.blocks(
          "nginx", under: "Route requests through a proxy", in: "reference/HTTP_API")
        // Without retries, so that each request to a dead server shows.
        let watching = "server { listen 8081; location / { proxy_pass http://web; proxy_next_upstream off; } }"
        try network.startNginx("include \(folder)/web.conf; \(watching) \(picking.joined())", on: "n1", reloads: true)
        try network.startScript(
          "exec shoal watch --tag role=web --pool -- sh update", on: "n1", as: "watch")
        func awaitAnswers(from names: String) async throws {
          for port in [8080, 8081] {
            try await network.until("\(names) answer at \(port)") {
              network.succeeds(
                #"[ "$(curl -s '127.0.0.1:\#(port)/?[1-40]' | sort -u | xargs)" = "\#(names)" ]"#, on: "n1")
            }
          }
        }
        try await awaitAnswers(from: "n1 n2 n3")

        try network.on("n1", "rm \(folder)/www-*/health")
        try await awaitImpaired(Self.names, in: network)
        try await awaitAnswers(from: "n1 n2 n3")
        #expect(try network.shoal("n2", "status").text.contains("A shared dependency has probably failed."))
        #expect(try network.shoal("n1", "why", "n2").text.contains("GET 10.77.0.2:9000/health answered 404"))

        try network.on("n1", "for www in \(folder)/www-*; do touch $www/health; done")
        try await awaitImpaired([], in: network)
        network.signal("web-n3", SIGKILL)
        try await awaitAnswers(from: "n1 n2")
        #expect(try network.shoal("n1", "members").text.contains(/n3 +alive .* unhealthy/))
        #expect(
          network.succeeds(
            "[ $(curl -s 127.0.0.1:7947/metrics | grep -cE '^shoal_(members_impaired 1|service_healthy 0)') = 2 ]",
            on: "n3")
        )
        let browser = try await Browser.start(on: "n1", in: network)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#cards", says: "health check fails")
        #expect(try browser.consoleErrors() == [])
      }
    }

    @Test("checks by TCP and by a command are reported to a waiting client, and a hung command is killed")
    func tcpAndCommand() async throws {
      try await FieldNetwork.run { network in
        let folder = network.folder
        for (number, name) in zip(1..., Self.names) { try network.addMachine(name, "10.77.0.\(number)") }
        try """
        check-command: |
          sleep 600 & echo $! >> \(folder)/sleepers
          test -e \(folder)/hang && { echo >> \(folder)/hangs; wait; }
          test ! -e \(folder)/fail || { printf 'no \\033[2J database'; exit 3; }
        check-timeout: 2s
        """.write(toFile: "\(folder)/n2.yaml", atomically: true, encoding: .utf8)
        try network.startAgent(on: "n1")
        try network.startAgent(on: "n2", Self.quickly + ["--seed", FieldNetwork.seed, "--config", "\(folder)/n2.yaml"])
        try network.startAgent(on: "n3", Self.quickly + ["--seed", FieldNetwork.seed, "--check-tcp", "127.0.0.1:9000"])
        try await awaitImpaired(["n3"], in: network)
        #expect(try network.shoal("n1", "why", "n3").text.contains("127.0.0.1:9000 failed: connection refused"))
        try network.start(["python3", "-m", "http.server", "-b", "127.0.0.1", "9000"], on: "n3", as: "web")
        try await network.until("all are available") { network.members(at: "n1")?.count(where: \.isAvailable) == 3 }

        try network.startScript(
          """
          set -ex; url='127.0.0.1:7947/v1/members?available=false&status=alive'
          version=$(curl -s "$url" | jq -r .version)
          [ $(curl -s -w '%{http_code}' "$url&after=$version&wait=0.2") = 304 ]
          [ $(curl -s -o /dev/null -w '%{http_code}' "$url&status=asleep") = 400 ]
          touch fail
          [ "$(curl -s "$url&after=$version&wait=60" | jq -c '[.members[] | .name, .impairments]')" = '["n2",["service"]]' ]
          """, on: "n1", as: "poll")
        #expect(try await network.ending(of: "poll") == .success, "\(network.log(of: "poll"))")
        #expect(try network.shoal("n1", "why", "n2").text.contains(#"status 3: no \u{1B}[2J database"#))

        try network.on("n2", "touch \(folder)/hang")
        try await network.until("a second check runs") {
          network.succeeds("[ $(wc -l < \(folder)/hangs) -ge 2 ]", on: "n2")
        }
        network.signal("n2", SIGTERM)
        #expect(try await network.ending(of: "n2") == .success)
        try await network.until("no check runs") {
          network.succeeds(
            "for id in $(cat \(folder)/sleepers); do ! grep -qs 600 /proc/$id/cmdline || exit 1; done", on: "n2")
        }
      }
    }

    @Test("in a deploy, undrain says that a service is still down, and the drain of the last backend is warned of")
    func hastyDeploy() async throws {
      try await FieldNetwork.run { network in
        func awaitAvailable(_ names: String) async throws {
          try await network.until("\(names) are available") {
            ["n1", "n2"].allSatisfy { machine in
              let text = (try? network.shoal(machine, "members", "--available").text) ?? ""
              return text.matches(of: /(n\d) +alive/).map(\.1).joined(separator: " ") == names
            }
          }
        }
        for number in 1...2 {
          let name = "n\(number)"
          try network.addMachine(name, "10.77.0.\(number)")
          let check = ["--check-command", "test ! -e \(network.folder)/\(name).down", "--check-interval", "100ms"]
          try network.startAgent(on: name, check + ["--seed", FieldNetwork.seed, "--tag", "role=web"])
        }
        try await awaitAvailable("n1 n2")
        #expect(try network.shoal("n1", "drain").text == "n1 is drained.\n")
        try network.on("n1", "touch \(network.folder)/n1.down")
        try await network.until("n2 knows that the service is down") {
          (try? network.shoal("n2", "members").text.contains("unhealthy")) == true
        }
        for answer in [try network.shoal("n1", "undrain"), try network.shoal("n2", "undrain", "n1")] {
          #expect(answer.isSuccess && answer.text.hasPrefix("n1 is no longer drained, but is not healthy yet."))
        }
        try await network.until("the restart of n2 is refused") {
          (try? network.shoal("n2", "safe", "n2").text.contains("last healthy member")) == true
        }
        for answer in [try network.shoal("n2", "drain"), try network.shoal("n1", "drain", "n2")] {
          #expect(answer.isSuccess && answer.text.contains("No other member with role=web is available."))
        }
        #expect(try network.shoal("n2", "undrain").text.hasPrefix("n2 is in service"))
        try network.on("n1", "rm \(network.folder)/n1.down")
        try await awaitAvailable("n1 n2")
      }
    }

    @Test("a drain with --persist and a reason outlasts a crash, until it is undrained")
    func persistentDrain() async throws {
      try await FieldNetwork.run { network in
        func restart() async throws {
          network.signal("n2", SIGKILL)
          _ = try await network.ending(of: "n2")
          try network.startAgent(on: "n2", ["--seed", FieldNetwork.seed, "--state", "\(network.folder)/n2.state"])
          try await network.until("n2 is back") { network.living(at: "n2") == 2 && network.living(at: "n1") == 2 }
        }
        try await network.startCluster(["n1", "n2"])
        #expect(try network.shoal("n1", "drain", "n2", "--persist").text.contains("has no state file"))
        try await restart()
        #expect(try network.shoal("n1", "drain", "n2", "--persist", "--reason", "new disk & fan").isSuccess)
        try await restart()
        #expect(try network.shoal("n1", "why", "n2").text.contains("also after a restart. Reason: new disk & fan"))
        #expect(try !network.shoal("n1", "members", "--available").text.contains("n2"))
        #expect(try network.shoal("n2", "undrain").isSuccess)
        try await restart()
        #expect(try network.shoal("n1", "members", "--available").text.contains("n2"))
      }
    }

    @Test(
      "an agent of the last release avoids an unhealthy one, and keeps all replicas when most are unhealthy",
      .enabled(if: BuiltPrograms.lastRelease != nil, "the last release is not built; run make upgrade"))
    func lastRelease() async throws {
      try await FieldNetwork.run { network in
        let stores = ["--seed", FieldNetwork.seed, "--copies", "3", "--store-limit", "16", "--partitions", "16"]
        for (number, name) in zip(1..., Self.names) { try network.addMachine(name, "10.77.0.\(number)") }
        try network.startAgent(on: "n1", stores, program: try #require(BuiltPrograms.lastRelease))
        try await network.until("n1 runs") { network.living(at: "n1") == 1 }
        for name in ["n2", "n3"] {
          try network.startAgent(
            on: name, stores + Self.quickly + ["--check-command", "test ! -e \(network.folder)/\(name).fails"])
        }
        func awaitPicks(_ names: String) async throws {
          try await network.until("n1 picks \(names)") {
            network.succeeds(
              #"[ "$(curl -s '127.0.0.1:7947/v1/pick?key=[1-60]' | jq -r .name | sort -u | xargs)" = "\#(names)" ]"#,
              on: "n1")
          }
        }
        try await awaitPicks("n1 n2 n3")
        try network.on("n2", "touch \(network.folder)/n2.fails")
        try await awaitPicks("n1 n3")
        try network.on("n3", "touch \(network.folder)/n3.fails")
        try await awaitImpaired(["n2", "n3"], at: "n2", in: network)
        try await awaitPicks("n1")
        try await network.until("every key has three replicas") {
          try network.shoal("n1", "status").text.contains("Most members fail their health check")
            && network.shoal("n1", "placement").text.matches(of: /(?m)^n\d +\w+ +\d+ +16 +0/).count == 3
        }
      }
    }
  }
}
