import Foundation
import Programs
import ShoalAdmin
import ShoalCore
import Testing

extension FieldTests {
  /// What operators who know Consul or Kubernetes try first.
  @Suite struct FirstDayTests {
    private static let quickly = ["--check-interval", "100ms", "--check-failures", "1", "--check-successes", "1"]

    private func restart(_ name: String, in network: FieldNetwork, _ options: [String]) async throws {
      network.signal(name, SIGKILL)
      _ = try await network.ending(of: name)
      try network.startAgent(on: name, options)
    }

    private func awaitWhy(_ text: String, in network: FieldNetwork) async throws {
      try await network.until("shoal why says \(text)") { try network.shoal("n1", "why", "n1").text.contains(text) }
    }

    @Test("a check follows a redirect to HTTPS under the service's public name, and otherwise logs the redirect once")
    func redirects() async throws {
      try await FieldNetwork.run { network in
        let folder = network.folder
        try network.addMachine("n1", "10.77.0.1")
        try network.on(
          "n1",
          "cd \(folder); openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=shop.example -addext subjectAltName=DNS:shop.example"
        )
        try network.startNginx(
          """
          server { listen 8080; location / { return 308 https://$host:8443/health; } location /loop { return 302 /loop; } }
          server {
            listen 8443 ssl; ssl_certificate \(folder)/cert; ssl_certificate_key \(folder)/key;
            return 503 "$host $ssl_server_name is down";
          }
          """, on: "n1")
        let page = Self.quickly + ["--check-http", "http://127.0.0.1:8080/health"]
        try network.startAgent(on: "n1", page)
        try await network.until("some checks have passed") {
          network.succeeds(
            "curl -s 127.0.0.1:7947/v1/members/n1 | jq -e '.records[0].check | .runs - .failures > 3'", on: "n1")
        }
        try await network.until("the redirect is logged") { network.log(of: "n1").contains("gets a redirect") }
        #expect(network.log(of: "n1").matches(of: /gets a redirect.*--check-follow-redirects/).count == 1)

        try await restart(
          "n1", in: network, Self.quickly + ["--check-http", "http://127.0.0.1:8080/loop", "--check-follow-redirects"])
        try await awaitWhy("was redirected more than 10 times", in: network)
        network.signal("n1", SIGKILL)
        _ = try await network.ending(of: "n1")
        let options = page + ["--check-follow-redirects", "--check-host", "shop.example", "--check-starts-unavailable"]
        try network.startScript(
          "SSL_CERT_FILE=cert exec shoal agent --name n1 --insecure \(options.joined(separator: " "))", on: "n1",
          as: "agent")
        try await awaitWhy("GET 127.0.0.1:8443/health answered 503: shop.example shop.example is down", in: network)
        try await network.until("the failure is logged") {
          network.log(of: "agent").contains("a health check has failed")
        }
      }
    }

    @Test("a hung check leaves no process and no zombie, also under timeout, in a container, and beside a seed command")
    func hungCommand() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.startScript(
          #"""
          exec unshare --pid --fork --kill-child --mount-proc shoal agent --name n1 --insecure --seed 'exec:echo 10.77.0.1' \
            --check-interval 0.05 --check-timeout 0.3 --check-command \
            'echo $(ls /proc/$$/fd | wc -l) $(cat /proc/[0-9]*/comm 2>&1 | grep -c "sleep\|timeout") >> counts; timeout 600 sleep 600 | cat'
          """#, on: "n1", as: "agent")
        try await network.until("ten checks have run") {
          network.succeeds("[ $(wc -l < \(network.folder)/counts) -ge 10 ]", on: "n1")
        }
        // Each line has the open files of a check's shell, and the processes of earlier checks. The last may still be ending.
        try network.on("n1", "cat \(network.folder)/counts; awk '$1 > 8 || $2 > 4 { exit 1 }' \(network.folder)/counts")
      }
    }

    @Test("a command whose beginning YAML would drop is refused, and runs as written in quotes")
    func yaml() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        let file = "\(network.folder)/agent.yaml"
        for command in ["! test -e /", "!test -e /", "[ -e / ]"] {
          try "check-command: \(command)".write(toFile: file, atomically: true, encoding: .utf8)
          let answer = try network.shoal("n1", "config", "check", file)
          #expect(!answer.isSuccess && answer.text.contains("put quotes around"), "\(answer)")
        }
        try "check-command: '! test -e /'".write(toFile: file, atomically: true, encoding: .utf8)
        try network.startAgent(on: "n1", Self.quickly + ["--config", file])
        try await awaitWhy("exited with status 1", in: network)
      }
    }

    @Test(
      "a worker binds an interface, joins by a slow command, keeps tags that persist, and starts with emptied files")
    func worker() async throws {
      try await FieldNetwork.run { network in
        let data = "\(network.folder)/data"
        let options = [
          "--role", "worker", "--bind", "eth0", "--data-dir", data, "--tag", "role=web", "--tag", "zone=a",
        ]
        let quick = options + ["--seed", FieldNetwork.seed]
        func awaitTags(_ tags: [String: String]) async throws {
          try await network.until("w1 has \(tags)") {
            network.living(at: "w1") == 2
              && network.members(at: "w1")?.last { $0.status == .alive && $0.name == "w1" }?.tags == tags
          }
        }
        try await network.startCluster(["n1"])
        #expect(try network.shoal("n1", "tags", "a=b", "--persist").text.contains("give it --data-dir"))
        try network.addMachine("w1", "10.77.0.2")
        try network.startAgent(
          on: "w1", options + ["--seed", "exec:sleep 11; echo 10.77.0.1", "--seed-command-timeout", "60"])
        try await awaitTags(["role": "web", "zone": "a"])
        #expect(network.log(of: "w1").contains("listening on 10.77.0.2:7946"))

        #expect(try network.shoal("w1", "tags", "role=standby", "zone=", "--persist").isSuccess)
        #expect(try !network.shoal("w1", "tags", "long=\(String(repeating: "x", count: 600))", "--persist").isSuccess)
        #expect(try network.shoal("w1", "tags", "passing=1").isSuccess && network.shoal("w1", "reload").isSuccess)
        try await awaitTags(["role": "standby"])
        try await restart("w1", in: network, quick)
        try await awaitTags(["role": "standby"])
        #expect(try network.shoal("w1", "tags", "role=other").isSuccess)
        try await restart("w1", in: network, quick)
        try await awaitTags(["role": "web"])

        network.signal("w1", SIGSTOP)
        try network.on("w1", "truncate -s 0 \(data)/*")
        try await restart("w1", in: network, quick)
        try await awaitTags(["role": "web", "zone": "a"])
      }
    }

    @Test("the man page and the completions are installed")
    func help() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try network.on(
          "n1",
          """
          set -e; cd \(network.folder); \(FieldNetwork.project)/scripts/install-help \(BuiltPrograms.shoal) share
          grep -q '^.SH SHOAL AGENT' share/man/man1/shoal.1
          bash -ec '. share/bash-completion/completions/shoal; complete -p shoal'
          grep -q -- --dns share/zsh/site-functions/_shoal; grep -q dns share/fish/vendor_completions.d/shoal.fish
          """)
      }
    }
  }
}
