import Foundation
import Programs
import Testing

extension FieldTests {
  /// A real Prometheus beside the agents.
  @Suite struct MonitoringTests {
    private static let alerts = "\(FieldNetwork.project)/docs/monitoring/alerts.yaml"

    @Test("each alert fires for its fault and not for a healthy cluster, by promtool")
    func rules() async throws {
      let cases = "\(FieldNetwork.project)/Tests/SystemTests/Field/alerts.yaml"
      func alerts(in file: String, _ pattern: Regex<(Substring, Substring)>) throws -> Set<Substring> {
        Set(try String(contentsOfFile: file, encoding: .utf8).matches(of: pattern).map(\.1))
      }
      #expect(try alerts(in: Self.alerts, /alert: (\w+)/) == alerts(in: cases, /alertname="(\w+)"/))
      try await FieldNetwork.run { try $0.onSwitch("promtool test rules '\(cases)'") }
    }

    @Test("a remote Prometheus needs one setting, and shows a paused replica and a death, while local commands work")
    func prometheus() async throws {
      try await FieldNetwork.run { network in
        let options = ["--expected-size", "3", "--copies", "3", "--store-limit", "16", "--tolerated-pause", "600"]
        try await network.startCluster(["n1", "n2", "n3"], options + ["--metrics-address", "0.0.0.0:7949"])
        try network.addMachine("monitor", "10.77.0.9")
        try network.on("monitor", "curl --silent --fail http://10.77.0.1:7949/metrics | promtool check metrics")
        try network.on("monitor", "curl --silent --fail --head http://10.77.0.1:7949/ready")
        for path in ["v1/members", "", "metrics/../v1/members"] {
          try network.on("monitor", "curl --silent --path-as-is http://10.77.0.1:7949/\(path) | grep -q 'serves only'")
        }
        let tells = try startPrometheus(in: network, port: 7949)
        try await network.until("it has the metrics of all") { tells("count(shoal_voters_alive == 3) == 3") }
        let p99 =
          #"histogram_quantile(0.99, sum by (le) (rate(shoal_store_call_seconds_bucket{operation="write"}[10s])))"#
        try await network.until("writes are quick") {
          try network.shoal("n1", "set", "s", "k", "1").isSuccess && tells("\(p99) < 0.25")
        }
        network.signal("n3", SIGSTOP)
        try await network.until("the p99 of writes has risen") {
          _ = try network.shoal("n1", "set", "s", "k", "2")
          return tells("\(p99) > 0.25")
        }
        #expect(try network.shoal("n1", "lock", "deploy", "--wait", "60", "--", "true").isSuccess)
        network.signal("n3", SIGKILL)
        try await network.until("the alert fires") {
          tells(#"ALERTS{alertname="ShoalMemberDied",alertstate="firing"}"#)
        }
      }
    }

    @Test("beside a token file for Prometheus, local commands have a token of their own, which others lack")
    func tokenFile() async throws {
      try await FieldNetwork.run { network in
        let (file, token) = ("\(network.folder)/tokens", "0123456789abcdef")
        try Data("read \(token)\n".utf8).write(to: URL(fileURLWithPath: file))
        try network.addMachine("n1", "10.77.0.1")
        try network.addMachine("monitor", "10.77.0.9")
        try network.startAgent(
          on: "n1", ["--admin", "0.0.0.0:7947", "--admin-token-file", file, "--copies", "1", "--store-limit", "16"])
        let tells = try startPrometheus(in: network, port: 7947, "authorization: {credentials: \(token)}")
        try await network.until("it has the metrics") { tells("shoal_admitted == 1") }
        #expect(try network.shoal("n1", "lock", "deploy", "--wait", "60", "--", "true").isSuccess)
        #expect(!network.succeeds("curl --silent --fail http://10.77.0.1:7947/metrics", on: "monitor"))
        #expect(try network.shoal("n1", "locks", "--admin", "0.0.0.0:7947").isSuccess)
        #expect(try !network.shoal("n1", "locks", "--token-file", file).isSuccess)
      }
    }

    @Test("a token file at the place of the agent's own token is neither replaced nor removed")
    func tokenFileInPlace() async throws {
      try await FieldNetwork.run { network in
        let token = try network.shareToken(with: ["n1"])
        let file = "\(network.folder)/n1/.local/state/shoal/admin-7947.token"
        try await network.startCluster(["n1"], ["--admin", "0.0.0.0:7947", "--admin-token-file", file])
        #expect(try network.shoal("n1", "leave").isSuccess)
        #expect(try await network.ending(of: "n1") == .success)
        #expect(FileManager.default.contentsEqual(atPath: token, andPath: file))
      }
    }

    /// Starts Prometheus on the machine `monitor`. Returns a function that tells whether a query has a result.
    private func startPrometheus(in network: FieldNetwork, port: Int, _ setting: String = "") throws -> (String) -> Bool
    {
      let configuration = """
        global: {scrape_interval: 1s, evaluation_interval: 1s}
        rule_files: ["\(Self.alerts)"]
        scrape_configs:
          - job_name: shoal
            static_configs: [{targets: \((1...3).map { "10.77.0.\($0):\(port)" })}]
            \(setting)
        """
      let file = "\(network.folder)/prometheus.yaml"
      try Data(configuration.utf8).write(to: URL(fileURLWithPath: file))
      try network.start(
        [
          "prometheus", "--config.file=\(file)", "--storage.tsdb.path=\(network.folder)/tsdb",
          "--web.listen-address=127.0.0.1:9090",
        ], on: "monitor", as: "prometheus")
      return { network.succeeds("promtool query instant http://127.0.0.1:9090 '\($0)' | grep -q '=>'", on: "monitor") }
    }
  }
}
