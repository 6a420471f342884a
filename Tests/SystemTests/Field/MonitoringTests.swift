import Foundation
import Testing

extension FieldTests {
  /// A real Prometheus beside the agents.
  @Suite struct MonitoringTests {
    private static let alerts = "\(FieldNetwork.project)/docs/monitoring/alerts.yaml"

    @Test("Prometheus takes the metrics of three agents, finds no fault with them, and tells when one of them dies")
    func prometheus() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        let token = try network.shareToken(with: names)
        try await network.startCluster(names, ["--admin", "0.0.0.0:7947", "--admin-token-file", token])
        let request =
          #"printf 'GET /metrics HTTP/1.0\r\nHost: n1\r\nAuthorization: Bearer %s\r\n\r\n' "$(cat \#(token))""#
        try network.on(
          "n1",
          "bash -c 'exec 3<>/dev/tcp/127.0.0.1/7947; \(request.replacing("'", with: "'\\''")) >&3; cat <&3' "
            + "| sed '1,/^\\r$/d' | promtool check metrics")
        let configuration = """
          global: {scrape_interval: 1s, evaluation_interval: 1s}
          rule_files: ["\(Self.alerts)"]
          scrape_configs:
            - job_name: shoal
              authorization: {credentials_file: "\(token)"}
              static_configs: [{targets: ["10.77.0.1:7947", "10.77.0.2:7947", "10.77.0.3:7947"]}]
          """
        let file = "\(network.folder)/prometheus.yaml"
        try Data(configuration.utf8).write(to: URL(fileURLWithPath: file))
        try network.start(
          [
            "prometheus", "--config.file=\(file)", "--storage.tsdb.path=\(network.folder)/tsdb",
            "--web.listen-address=127.0.0.1:9090",
          ], on: "n1", as: "prometheus")
        func tells(_ query: String) -> Bool {
          network.succeeds("promtool query instant http://127.0.0.1:9090 '\(query)' | grep -q '=>'", on: "n1")
        }
        try await network.until("it has the metrics of all") { tells("count(shoal_admitted == 1) == 3") }
        network.signal("n3", SIGKILL)
        try await network.until("the alert fires") {
          tells(#"ALERTS{alertname="ShoalMemberDied",alertstate="firing"}"#)
        }
      }
    }
  }
}
