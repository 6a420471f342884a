import FieldProgram
import Foundation
import Programs
import Testing

extension FieldTests {
  /// Real clients of an agent's DNS server, set up as the guide to DNS says.
  @Suite struct DNSFieldTests {
    fileprivate static let dig = "dig @127.0.0.1 -p 8600 +time=2"

    private static func block(_ language: String, under heading: String) throws -> String {
      let section = try #require(try OperatedCluster.sections(of: "guides/DNS")[heading])
      return String(try #require(section.matches(of: /```(\w+)\n([\s\S]*?)```/).first { $0.1 == language }).2)
    }

    /// Starts dnsmasq, HAProxy and Prometheus on the machine `lb`. The script `resolving` runs a program that uses dnsmasq.
    fileprivate static func startClients(in network: FieldNetwork) throws {
      let files = [
        "dnsmasq.conf": try block("dnsmasq", under: "Use the names in every program"),
        "haproxy.cfg": try block("haproxy", under: "HAProxy"),
        "prometheus.yaml": try block("yaml", under: "Prometheus"),
        "resolv.conf": "nameserver 127.0.0.1\n",
        "resolving": "mount --bind \(network.folder)/resolv.conf /etc/resolv.conf && exec \"$@\"",
      ]
      for (name, text) in files {
        try text.write(toFile: "\(network.folder)/\(name)", atomically: true, encoding: .utf8)
      }
      let scripts = [
        "dnsmasq": "dnsmasq --no-daemon --no-resolv --no-hosts --user=root --conf-file=dnsmasq.conf",
        "haproxy": "haproxy -db -n 200 -f haproxy.cfg",
        "prometheus":
          "unshare --mount sh resolving prometheus --config.file=prometheus.yaml --storage.tsdb.path=tsdb --web.listen-address=127.0.0.1:9090",
      ]
      for (name, script) in scripts { try network.startScript("exec \(script)", on: "lb", as: name) }
    }

    @Test("dig, glibc, HAProxy and Prometheus follow a pool through a failed check, a deploy, a crash and a restart")
    func clients() async throws {
      try await FieldNetwork.run { network in
        let (folder, options) = (network.folder, ["--dns", "127.0.0.1:8600", "--seed", FieldNetwork.seed])
        func startService(_ number: Int) throws {
          let command = [
            "python3", "-m", "http.server", "-b", "10.77.0.\(number)", "-d", "\(folder)/www\(number)", "9000",
          ]
          try network.start(command, on: "web-\(number)", as: "service-\(number)")
        }
        func expect(_ numbers: String, from clients: [String]? = nil) async throws {
          let scripts = [
            "dig": "\(Self.dig) +short web.pool.shoal | cut -d. -f4",
            "dig over TCP": "\(Self.dig) +tcp +short web.pool.shoal SRV | sed 's/.* 9000 web-//; s/.member.shoal.//'",
            "glibc":
              "unshare --mount sh \(folder)/resolving getent ahosts web.pool.shoal | cut -d' ' -f1 | cut -d. -f4",
            "HAProxy": "curl -s -m 2 '127.0.0.1:8000/?[1-12]'",
            "Prometheus": "curl -s 127.0.0.1:9090/api/v1/targets | jq -r '.data.activeTargets[].labels.instance[4:5]'",
          ]
          for (client, script) in scripts where clients?.contains(client) ?? true {
            try await network.until("\(client) has \(numbers)") {
              network.succeeds(#"[ "$(\#(script) | sort -u | xargs)" = "\#(numbers)" ]"#, on: "lb")
            }
          }
        }
        try network.addMachine("lb", "10.77.0.9")
        try network.startAgent(on: "lb", options)
        try await network.until("an agent that has not joined fails queries") {
          network.succeeds("\(Self.dig) web.pool.shoal | grep -q SERVFAIL", on: "lb")
        }
        for number in 1...3 {
          let (name, service) = ("web-\(number)", "10.77.0.\(number):9000")
          try network.addMachine(name, "10.77.0.\(number)")
          try network.on(
            name, "mkdir \(folder)/www\(number); cd \(folder)/www\(number); echo \(number) > index.html; touch health")
          try startService(number)
          let check = [
            "--check-http", "http://\(service)/health", "--check-interval", "100ms", "--check-starts-unavailable",
          ]
          try network.startAgent(
            on: name, check + ["--seed", FieldNetwork.seed, "--tag", "role=web", "--tag", "service=\(service)"])
        }
        try await expect("1 2 3", from: ["dig"])
        try Self.startClients(in: network)
        try await expect("1 2 3")

        try network.on("web-2", "rm \(folder)/www2/health")
        try await expect("1 3")
        try network.on("web-2", "touch \(folder)/www2/health")
        try await expect("1 2 3", from: ["HAProxy"])

        try network.startScript(
          "until [ -e deployed ]; do curl -fsS 127.0.0.1:8000; sleep 0.05; done", on: "lb", as: "calls")
        #expect(try network.shoal("web-3", "drain").isSuccess)
        try await expect("1 2", from: ["dig", "HAProxy"])
        network.signal("service-3", SIGKILL)
        _ = try await network.ending(of: "service-3")
        try startService(3)
        try await network.until("the service runs") { network.succeeds("curl -fs 10.77.0.3:9000", on: "web-3") }
        #expect(try network.shoal("web-3", "undrain").isSuccess)
        try await expect("1 2 3", from: ["HAProxy"])
        network.signal("lb", SIGKILL)
        _ = try await network.ending(of: "lb")
        try await network.pass(seconds: 5)
        try network.startAgent(on: "lb", options)
        try await expect("1 2 3", from: ["dig"])
        try network.on("lb", "touch \(folder)/deployed")
        #expect(try await network.ending(of: "calls") == .success, "\(network.log(of: "calls"))")

        network.signal("web-3", SIGKILL)
        try await expect("1 2")
      }
    }

    @Test("a client that sends many queries at once gets all answers in order, also beside stalled clients")
    func streams() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1"], ["--dns", "127.0.0.1:8600"])
        let program = #"""
          import socket, threading
          def query(id): return b"\0\x21" + id.to_bytes(2, "big") + b"\0\0\0\1\0\0\0\0\0\0\2n1\6member\5shoal\0\0\1\0\1"
          stalled = [socket.create_connection(("127.0.0.1", 8600)) for _ in range(300)]
          for client in stalled[-100:]: client.sendall(query(0)[:9])
          client = socket.create_connection(("127.0.0.1", 8600), timeout=90)
          def send():
              client.sendall(b"".join(map(query, range(60000))))
              client.shutdown(socket.SHUT_WR)
          threading.Thread(target=send).start()
          answers = client.makefile("rb")
          for id in range(60000):
              answer = answers.read(int.from_bytes(answers.read(2), "big"))
              assert answer[:2] == id.to_bytes(2, "big") and answer.endswith(bytes([10, 77, 0, 1])), (id, answer)
          assert answers.read() == b"" and stalled[0].recv(1) == b""
          """#
        try network.start(["python3", "-c", program], on: "n1", as: "client")
        #expect(try await network.ending(of: "client") == .success, "\(network.log(of: "client"))")
      }
    }
  }
}

extension LoadTests {
  @Suite(.inTheField) struct LargeDNSTests {
    @Test(
      "dig, glibc, HAProxy and Prometheus follow a pool of 500 members through a failed check, a deploy and a crash")
    func fiveHundred() async throws {
      try await FieldNetwork.run { network in
        let (folder, dig) = (network.folder, FieldTests.DNSFieldTests.dig)
        // Each script prints the addresses that its client has.
        let scripts = [
          "dig": "\(dig) +short web.pool.shoal",
          "glibc": "unshare --mount sh \(folder)/resolving getent ahosts web.pool.shoal | cut -d' ' -f1",
          "HAProxy": "curl -s -m 2 '127.0.0.1:8000/?[1-1100]'",
          "Prometheus":
            #"curl -s 127.0.0.1:9090/api/v1/targets | jq -r '.data.activeTargets[].labels.instance' | sed -E 's/(..)(..)(..)(..).addr.*/0x\1 0x\2 0x\3 0x\4/' | xargs printf '%d.%d.%d.%d\n'"#,
        ]
        func expectAll(but absent: [Int]) async throws {
          let wanted = (0..<LargePoolProcess.count).filter { !absent.contains($0) }.map {
            "127.1.\($0 / 250).\($0 % 250 + 1)\n"
          }
          try wanted.sorted().joined().write(toFile: "\(folder)/wanted", atomically: true, encoding: .utf8)
          for (client, script) in scripts {
            try await network.until("\(client) has all members but \(absent)") {
              network.succeeds("\(script) | LC_ALL=C sort -u | cmp - \(folder)/wanted", on: "lb")
            }
          }
        }
        try network.addMachine("webs", "10.77.0.1")
        try network.addMachine("lb", "10.77.0.9")
        try network.start(LargePoolProcess.command(at: FieldNetwork.seed, in: folder), on: "webs", as: "pool")
        try network.startAgent(on: "lb", ["--dns", "127.0.0.1:8600", "--seed", FieldNetwork.seed], preset: "lan")
        try network.startNginx(#"server { listen 9000; return 200 "$server_addr\n"; }"#, on: "lb")
        try await network.until("all have joined") { network.living(at: "lb") == LargePoolProcess.count + 1 }
        try FieldTests.DNSFieldTests.startClients(in: network)
        try await expectAll(but: [])
        try network.on("lb", "cd \(folder); touch fail drain")
        try await expectAll(but: [0, 1])
        try network.on("lb", "cd \(folder); rm drain; touch crash")
        try await expectAll(but: [0, 2])
      }
    }
  }
}
