import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

extension FieldTests {
  /// A load balancer whose gossip port is closed, while its backends are healthy.
  @Suite struct DoubtfulListTests {
    @Test("its lists are marked as doubtful, and the trusted ones keep all backends")
    func rejectedPort() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3", "n4"]
        try await network.startCluster(names)
        let summary = #"jq -c '[(.members | length), .doubtful]'"#
        try network.startScript("exec shoal watch -- \(summary) > plain", on: "n4", as: "plain")
        try network.startScript(
          "exec shoal watch --available --trusted -- \(summary) > trusted", on: "n4", as: "trusted")
        func awaitLast(_ line: String, of file: String) async throws {
          try await network.until("\(file) ends with \(line)") {
            network.succeeds("[ \"$(tail -1 \(network.folder)/\(file))\" = '\(line)' ]", on: "n4")
          }
        }
        for file in ["plain", "trusted"] { try await awaitLast("[4,null]", of: file) }

        try network.on(
          "n4",
          """
          nft 'table inet wall {
            chain out { type filter hook output priority 0; tcp dport 7946 reject with tcp reset; udp dport 7946 drop; }
            chain in { type filter hook input priority 0; meta l4proto { tcp, udp } th dport 7946 drop; }
          }'
          """)
        try await awaitLast("[1,true]", of: "plain")
        let status = try network.shoal("n4", "status").text
        #expect(status.contains("doubtful") && !status.contains("evict"), "\(status)")
        #expect(try network.shoal("n4", "members").text.contains("doubtful: no other member confirms"))
        try network.on(
          "n4",
          """
          set -ex; api=127.0.0.1:7947/v1
          [ "$(curl -s "$api/members?available=true" | \(summary))" = '[1,true]' ]
          [ "$(curl -s "$api/members?available=true&trusted=true" | \(summary))" = '[4,true]' ]
          [ "$(curl -s "$api/pick?key=[1-60]" | jq -r .name | sort -u | xargs)" = n4 ]
          [ "$(curl -s "$api/pick?trusted=true&key=[1-60]" | jq -r .name | sort -u | xargs)" = 'n1 n2 n3 n4' ]
          curl -si $api/pick | grep -qi '^shoal-doubtful: true'
          curl -s "$api/pick?trusted=true&rule=consistent&key=[1-60]" | jq -r .name > \(network.folder)/keys
          nft delete table inet wall
          """)
        try await awaitLast("[4,null]", of: "plain")
        try await network.until("all keys have the members that they had behind the firewall") {
          network.succeeds(
            "curl -s '127.0.0.1:7947/v1/pick?rule=consistent&key=[1-60]' | jq -r .name | cmp - \(network.folder)/keys",
            on: "n4")
        }
        #expect(network.succeeds("[ \"$(sort -u \(network.folder)/trusted)\" = '[4,null]' ]", on: "n4"))
        network.signal("n2", SIGKILL)
        try await awaitLast("[3,null]", of: "trusted")
      }
    }
  }
}
