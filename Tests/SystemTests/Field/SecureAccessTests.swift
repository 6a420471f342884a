import Foundation
import Programs
import Testing

extension FieldTests {
  /// Access to the control API with certificates, from the command line.
  @Suite struct SecureAccessTests {
    /// Makes an authority, and certificates that it has signed for an agent and for a client.
    private static func certificates(_ authority: String) -> String {
      """
      set -e
      make() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 "$@" 2>/dev/null; }
      make -subj /CN=\(authority) -keyout \(authority).key -out \(authority).pem
      for name in agent client; do
        make -CA \(authority).pem -CAkey \(authority).key -subj /CN=$name -addext subjectAltName=IP:127.0.0.1 \
          -addext basicConstraints=critical,CA:FALSE -keyout $name.next -out $name.pem
        mv $name.next $name.key
      done
      """
    }

    @Test(
      "a client without a certificate gets a clear answer, and renewed certificates count at once, while a stream goes on"
    )
    func certificates() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        let (folder, shoal) = (network.folder, BuiltPrograms.shoal)
        try network.on("n1", "cd \(folder) && \(Self.certificates("first"))")
        try network.startAgent(
          on: "n1",
          [
            "--admin-tls-cert", "\(folder)/agent.pem", "--admin-tls-key", "\(folder)/agent.key",
            "--admin-tls-client-ca", "\(folder)/first.pem",
          ])
        let client = "--tls-cert \(folder)/client.pem --tls-key \(folder)/client.key --tls-ca \(folder)"
        func members(_ options: String, say text: String) -> Bool {
          network.succeeds("\(shoal) members \(options) 2>&1 | grep -qe '\(text)'", on: "n1")
        }
        try await network.until("the agent answers") { members("\(client)/first.pem", say: "n1") }
        let metric =
          "curl --silent --cacert first.pem --cert client.pem --key client.key https://127.0.0.1:7947/metrics "
          + "| grep shoal_admin_certificate_end_timestamp_seconds"
        // The metric must be the date that openssl prints.
        #expect(
          network.succeeds(
            "cd \(folder) && test $(\(metric) | awk '!/^#/ { printf \"%d\", $2 }') = "
              + "$(date +%s --date \"$(openssl x509 -in agent.pem -noout -enddate | cut -d= -f2)\")", on: "n1"))
        #expect(members("", say: "--tls-ca"))
        #expect(members("--tls-ca \(folder)/first.pem", say: "it requires a client certificate"))
        #expect(members("--tls-ca \(folder)/first.pem --tls-cert \(folder)/client.pem", say: "one is missing"))
        try network.start(
          ["sh", "-c", "\(shoal) monitor --json \(client)/first.pem"], on: "n1", as: "monitor")
        try await network.until("the stream has begun") { network.log(of: "monitor").contains("n1") }

        try network.on("n1", "cd \(folder) && \(Self.certificates("second"))")
        try await network.until("the new certificate is served") {
          !members("--tls-ca \(folder)/first.pem", say: "requires")
        }
        #expect(members("--tls-ca \(folder)/first.pem", say: "not signed by that CA"))
        #expect(members("\(client)/second.pem", say: "it does not accept the client certificate"))
        try network.on("n1", "cp \(folder)/second.pem \(folder)/first.pem")
        try await network.until("the new authority counts") { members("\(client)/second.pem", say: "n1") }
        try network.on("n1", "HOME=\(folder)/n1 \(shoal) tags a=b \(client)/second.pem")
        try await network.until("the old stream goes on") { network.log(of: "monitor").contains(#""a":"b""#) }
      }
    }

    @Test("a page behind a certificate names the seeds, for an agent that trusts its authority")
    func secureSeeds() async throws {
      try await FieldNetwork.run { network in
        let folder = network.folder
        for (number, name) in ["n1", "n2"].enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try network.startAgent(on: "n1")
        try network.on(
          "n2", "cd \(folder) && \(Self.certificates("first")) && echo '[\"10.77.0.1:7946\"]' > seeds.json")
        try network.start(
          ["sh", "-c", "cd \(folder) && exec openssl s_server -accept 8443 -cert agent.pem -key agent.key -WWW"],
          on: "n2", as: "pages")
        try network.start(
          [
            "env", "SSL_CERT_FILE=\(folder)/first.pem", "HOME=\(folder)/n2", BuiltPrograms.shoal, "agent", "--name",
            "n2",
            "--insecure", "--preset", "local", "--seed", "https://127.0.0.1:8443/seeds.json",
          ], on: "n2", as: "n2")
        try await network.until("both see both") { ["n1", "n2"].allSatisfy { network.living(at: $0) == 2 } }
      }
    }
  }
}
