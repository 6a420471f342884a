import Foundation
import Programs
import Testing

extension FieldTests {
  /// The HTTP API as proxies, browsers and scripts use it.
  @Suite struct OtherProgramTests {
    /// Runs a script on a machine. Every command must succeed.
    private func run(_ script: String, on machine: String, in network: FieldNetwork) async throws {
      try network.startScript("set -x\n\(script)", on: machine, as: "script")
      #expect(try await network.ending(of: "script") == .success, "\(network.log(of: "script"))")
    }

    /// Starts nginx on n1 with these servers, which may stand in for services.
    private func startNginx(_ servers: String, in network: FieldNetwork) async throws {
      try network.startNginx(servers, on: "n1")
      try await network.until("nginx answers") { network.succeeds("curl -s 127.0.0.1:8080", on: "n1") }
    }

    @Test("nginx with the documented configuration spreads requests, and avoids drained and dead members")
    func pick() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3", "n4"])
        let proxy = try OperatedCluster.blocks(
          "nginx", under: "Route requests through a proxy", in: "reference/HTTP_API"
        )
        .joined()
        let services = (1...3).map { "server { listen 127.0.0.1:900\($0); return 200 'n\($0)\\n'; }" }
        try await startNginx(proxy + services.joined(), in: network)
        for number in 1...3 {
          #expect(try network.shoal("n\(number)", "tags", "role=web", "service=127.0.0.1:900\(number)").isSuccess)
        }
        func awaitAnswers(from names: String) async throws {
          try await network.until("\(names) answer") {
            network.succeeds(#"[ "$(curl -s '127.0.0.1:8080/[1-60]' | sort -u | xargs)" = "\#(names)" ]"#, on: "n1")
          }
        }
        try await awaitAnswers(from: "n1 n2 n3")
        try await run(
          "[ $(curl -s '127.0.0.1:7947/v1/pick?key=user7{,,,,,,,}' | jq .name | sort -u | wc -l) = 1 ]", on: "n1",
          in: network)
        #expect(try network.shoal("n2", "drain").isSuccess)
        network.signal("n3", SIGKILL)
        try await awaitAnswers(from: "n1")
        // The pool now holds n3, whose service runs on, until an operator evicts it.
        #expect(try network.shoal("n1", "drain").isSuccess)
        try await awaitAnswers(from: "n3")
        #expect(try network.shoal("n1", "evict", "n3").isSuccess)
        try await run("[ $(curl -s -o /dev/null -w '%{http_code}' 127.0.0.1:8080) = 503 ]", on: "n1", in: network)
      }
    }

    @Test("a page of an allowed origin uses the stores of its token and nothing else; other origins get nothing")
    func browser() async throws {
      try await FieldNetwork.run { network in
        let (file, token) = ("\(network.folder)/tokens", "limited-0123456789")
        try "stores:carts,cache.*,s* \(token)\n".write(toFile: file, atomically: true, encoding: .utf8)
        let options = ["--admin-token-file", file, "--admin-allow-origin", "http://127.0.0.1:8080"]
        try await network.startCluster(["n1"], options + ["--copies", "1", "--store-limit", "16MiB"])
        try await startNginx(
          "server { listen 127.0.0.1:8080; listen 127.0.0.1:8081; default_type text/html; return 200 page; }",
          in: network)
        let browser = try await Browser.start(on: "n1", in: network)
        /// The status of a request from the page, with its ETag if the page can read one; "blocked" without an answer.
        func ask(_ method: String, _ path: String, hasToken: Bool = true) throws -> String {
          try browser.run(
            """
            const headers = \(hasToken) ? { Authorization: 'Bearer \(token)' } : {};
            return fetch('http://127.0.0.1:7947/v1/\(path)', { method: '\(method)', headers })
              .then(answer => answer.status + (answer.headers.has('ETag') ? ' ETag' : ''), () => 'blocked');
            """)
        }
        try browser.open("http://127.0.0.1:8080/")
        for store in ["carts", "cache.a"] { #expect(try ask("PUT", "stores/\(store)/entries/k") == "204 ETag") }
        #expect(try ask("GET", "placement/k") == "200" && ask("GET", "members", hasToken: false) == "401")
        for path in [
          "stores/carts2/entries/k", "stores/cache/entries", "stores/locks/changes", "stores/shoal.restore/entries",
          "backup", "members",
        ] {
          #expect(try ask("GET", path) == "403", "\(path)")
        }
        #expect(try ask("PUT", "locks/carts") == "403" && ask("POST", "leave") == "403")
        try browser.open("http://127.0.0.1:8081/")
        #expect(try ask("DELETE", "stores/carts/entries/k") == "blocked")
        #expect(try network.shoal("n1", "get", "carts", "k", "--token-file", file).isSuccess)
      }
    }

    @Test("a watch follows its agent through a pause and a graceful leave; gauges, voters and SIGHUP are as documented")
    func habits() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"], ["--expected-size", "2"])
        try await run(
          """
          soon() { until eval "$1"; do sleep 0.1; done; }
          start() { nohup shoal agent --name n3 --preset local --insecure --expected-size 2 --seed \(FieldNetwork.seed) \\
            --bind 10.77.0.1:8946 --admin 127.0.0.1:8947 --tag run=$1 2> n3.log & agent=$!; }
          start 1
          shoal watch --admin 127.0.0.1:8947 -- jq -r '.members[] | select(.name == "n3") | .tags.run' > runs 2>> watch.log &
          watch=$!; trap 'kill -9 $agent $watch' EXIT
          soon 'grep -q 1 runs'
          kill -HUP $agent; soon 'grep -q -i "settings\\|reload" n3.log'; kill -0 $agent
          : > watch.log
          kill -STOP $agent; soon 'grep -q Retrying watch.log'; kill -CONT $agent; soon 'grep -q Connected watch.log'
          kill $agent; wait $agent; start 2; soon 'grep -q 2 runs'
          soon '[ $(shoal members | grep -c "^.\\{0,4\\}n[12].*voter") = 2 ]'
          curl -s 127.0.0.1:7947/v1/details > /dev/null
          soon 'curl -s 127.0.0.1:7947/metrics > gauges; grep -q "^shoal_cpu_cores 0\\.[0-9]*[1-9]\\|^shoal_cpu_cores .*e-" gauges'
          grep '^shoal_open_calls 0' gauges; grep '^shoal_open_sessions [1-3]' gauges
          # The first run must find the pipe closed, because no later change causes a second run.
          { soon '! (echo)'; shoal watch -- cat || echo $? > status; } | true; grep 141 status
          """, on: "n1", in: network)
      }
    }

    @Test("with --suspicion phi, a suspicion is shorter than the preset's tolerated freeze of 6 s")
    func phi() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"], ["--suspicion", "phi", "--preset", "wan"])
        try network.separate(["n3"])
        try await run(
          """
          until shoal members --status dead | grep n3; do sleep 0.1; done
          shoal incident --json | jq -e '[.histories[].observations[] | select(.name == "n3")]
            | (map(select(.kind == "died").time) | min) - (map(select(.kind == "suspected").time) | min) < 5'
          """, on: "n1", in: network)
      }
    }

    @Test("a script switches log topics, reads each member's load, and hears when health changes; the page shows load")
    func inspection() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2", "n3"], ["--expected-size", "3", "--log-level", "warn"])
        let browser = try await Browser.start(on: "n1", in: network)
        try browser.open("http://127.0.0.1:7947/#member=n2")
        try await browser.until("#properties", says: "% CPU")
        try await run(
          """
          shoal log probes | grep 'n1 logs probes'; until grep 'debug sent ping.*topic=probes' n1.log; do sleep 0.1; done
          shoal log off; shoal log | grep 'no topics'; shoal log noise && exit 1
          curl -s 127.0.0.1:7947/v1/details | jq -e '[.members[].load | .cpu >= 0 and .memoryBytes > 0] == [true, true, true]'
          until shoal status; do sleep 0.1; done
          """, on: "n1", in: network)
        try network.startScript("exec curl -sN 127.0.0.1:7947/v1/events", on: "n1", as: "events")
        try await network.until("events come") { network.log(of: "events").contains(#""level":"well""#) }
        network.signal("n3", SIGKILL)
        try await network.until("health has changed") {
          network.log(of: "events").contains(#/"kind":"health".*"why":"degraded/#)
        }
      }
    }
  }
}
