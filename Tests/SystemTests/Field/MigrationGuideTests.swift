import Foundation
import Programs
import Testing

extension FieldTests {
  /// The recipes for operators who come from Serf or Consul, as the documentation has them.
  @Suite struct MigrationGuideTests {
    @Test("shoal watch keeps nginx's upstreams current through a join, a kill and a restart of its agent")
    func nginx() async throws {
      try await FieldNetwork.run { network in
        let folder = network.folder
        let script = try OperatedCluster.blocks(
          "sh", under: "Put workers behind nginx", in: "guides/HEALTH_CHECKS")[1]
          .replacing("/etc/nginx/conf.d", with: folder).replacing("nginx -s", with: "nginx -c \(folder)/nginx.conf -s")
        try "\(script)\ncat \(folder)/web.conf >> \(folder)/runs".write(
          toFile: "\(folder)/update", atomically: true, encoding: .utf8)
        try "upstream web { server 127.0.0.1:1 down; }".write(
          toFile: "\(folder)/web.conf", atomically: true, encoding: .utf8)
        func startWeb(_ number: Int) throws {
          try network.startAgent(
            on: "n\(number)",
            [
              "--bind", "10.77.0.\(number)", "--seed", "10.77.0.1", "--tag", "role=web", "--tag",
              "service=127.0.0.1:900\(number)",
            ])
        }
        // Both services always run, so only the list of upstreams decides which of them answer.
        func awaitAnswers(from names: String) async throws {
          try await network.until("\(names) answer") {
            network.succeeds(#"[ "$(curl -s '127.0.0.1:8080/[1-12]' | sort -u | xargs)" = "\#(names)" ]"#, on: "n1")
          }
        }
        for number in 1...3 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        let services = (2...3).map { "server { listen 127.0.0.1:900\($0); return 200 'n\($0)\\n'; }" }.joined()
        try network.startNginx(
          "include \(folder)/web.conf; \(services) server { listen 127.0.0.1:8080; location / { proxy_pass http://web; } }",
          on: "n1", reloads: true)
        try network.startScript("exec shoal watch --tag role=web --available -- sh update", on: "n1", as: "watch")
        try network.startAgent(on: "n1")
        try startWeb(2)
        try await awaitAnswers(from: "n2")
        try startWeb(3)
        try await awaitAnswers(from: "n2 n3")
        network.signal("n2", SIGKILL)
        try await awaitAnswers(from: "n3")
        network.signal("n1", SIGKILL)
        _ = try await network.ending(of: "n1")
        try network.on("n1", "rm \(folder)/runs")
        try network.startAgent(on: "n1")
        try await network.until("n1 is back") { network.living(at: "n1") == 2 }
        try startWeb(2)
        try await awaitAnswers(from: "n2 n3")
        // The restarted agent was alone for a moment, which must not have emptied the list.
        #expect(network.succeeds("! grep -q down \(folder)/runs", on: "n1"))
      }
    }
  }
}
