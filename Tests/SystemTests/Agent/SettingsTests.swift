import Foundation
import Programs
import ShoalAdmin
import TestSupport
import Testing

/// Settings of an agent from a file, the environment and the command line, and how they change while it runs.
@Suite(.timeLimit(.minutes(5))) struct SettingsTests {
  private func check(_ text: String, environment: [String: String] = [:]) async throws -> FinishedProgram {
    try await withFolder { folder in
      let file = folder + "/agent.yaml"
      try Data(text.utf8).write(to: URL(fileURLWithPath: file))
      return try await FinishedProgram.run(
        [BuiltPrograms.shoal, "config", "check", file], environment: environment)
    }
  }

  @Test(
    "a file may be YAML or JSON, with lists, tags by their names, and flags",
    arguments: [
      "",
      "bind: 10.0.0.5:7946\nseed: [10.0.0.6:7946, b.internal:7946]\ntag:\n  role: db\n  zone: eu1\nnot-eligible: true\n",
      "{\"name\": \"007\", \"lease\": 2.5, \"voter\": [\"a\", \"b\", \"c\"], \"insecure\": false}",
      "bind: 10.0.0.5\nadvertise: a.internal\nsuspicion: phi\nlog-format: json\n", "bind: '::1'\n",
      "name: &me a\nvoter: [*me, b, c]\n",
      "name: -a\ninsecure: yes\nfound-alone-after: 5\n",
      "preset: LAN\nlog-level: warn\nseed: db-1,10.0.0.6\nvoter: a\nlease: 1500ms\ntolerated-pause: 1m30s\npolicy: HighestID\n",
      "copies: 3\nstore-limit: 64MB\nadmin-allow-origin: https://App.example.com/\nseed-header: {X-Key: k}\n",
    ])
  func accepted(text: String) async throws {
    let output = try await check(text)
    #expect(output.status == 0 && output.text.contains("is valid"), "\(output.errors)")
  }

  @Test(
    "a mistake is told with the file, the setting and the rule",
    arguments: [
      ("sead: 10.0.0.5:7946", "mean seed"), ("help: true", "not a setting"), ("name:", "no value"),
      ("bind: [10.0.0.5:1, 10.0.0.5:2]", "one value"), ("bind: 7946", "HOST:PORT"), ("seed: x:y", "HOST:PORT"),
      ("tolerated-freeze: 2x", "500ms"), ("store-limit: 1XB", "512MiB"), ("seed-header: secret", "NAME=VALUE"),
      ("admin-allow-origin: '*'", "https://app.example.com"),
      ("key-file: /nonexistent", "/nonexistent"), ("admin: 0.0.0.0:7947", "token"), ("expected-size: 99", "1 to 31"),
      ("role: boss", "observer"), ("suspicion: phi\ntolerated-freeze: 8", "own timeouts"),
      ("insecure: perhaps", "true or false"), ("tag: {role: {a: b}}", "tag"),
      ("tag: {role: null}", "no value for role"),
      ("voter: {a: 10.0.0.1}", "voter takes a list"), ("bind: [::]:7946", "needs quotes"), ("name: '\"a\"'", "a quote"),
      ("seed: ''", "no value"), ("tolerated-freeze: nan", "0.1 to 60"),
      ("advertise: 0.0.0.0:1", "not the address of one machine"), ("{\"copies\": 1, \"copies\": 2}", "more than once"),
      ("[1, 2]", "map of setting names"), ("tag: [&a [x=1], [*a, *a]]", "a nested list"),
      ("tag: [&a x=1" + String(repeating: ", *a", count: 21) + "]", "20 YAML aliases"),
      ("bind: [", "YAML"), ("config: other.yaml", "config"),
      ("state: /nonexistent/state", "no folder /nonexistent"), ("state: /tmp", "the folder /tmp"),
      ("copies: 2\nstore-limit: 64\nstate: /tmp/one\nstore-file: /tmp/one", "both /tmp/one"),
    ])
  func refused(text: String, mention: String) async throws {
    let output = try await check(text)
    #expect(output.status == 64)
    #expect(output.errors.contains("agent.yaml") && output.errors.contains(mention), "\(output.errors)")
  }

  @Test("a limit for stores that exceeds the memory of this machine or container is a warning")
  func memory() async throws {
    let great = try await check("copies: 2\nstore-limit: 1048576\n")
    #expect(great.status == 0 && great.text.contains("Warning: --store-limit 1048576 needs"), "\(great.errors)")
    #expect(!(try await check("copies: 2\nstore-limit: 1\n")).text.contains("Warning: --store-limit"))
  }

  private func show(_ text: String, environment: [String: String] = [:]) async throws -> [String] {
    try await withFolder { folder in
      let file = folder + "/agent.yaml"
      try Data(text.utf8).write(to: URL(fileURLWithPath: file))
      let output = try await FinishedProgram.run(
        [BuiltPrograms.shoal, "config", "show", file], environment: environment)
      try #require(output.status == 0, "\(output.errors)")
      return output.text.split(separator: "\n").map { line in
        line.replacing(folder + "/", with: "").split(whereSeparator: \.isWhitespace).joined(separator: " ")
      }.filter { !$0.hasPrefix("config ") }
    }
  }

  @Test(
    "a list may be a line with commas, and what is none by itself belongs to the one before it",
    arguments: [
      ("voter: n1, n2,", ["voter n1", "voter n2"]), ("voter:\n- n1:\n- n2:", ["voter n1", "voter n2"]),
      ("seed: 'a:1, b:2'", ["seed a:1", "seed b:2"]),
      ("seed: http://a/?b=c,d", ["seed http://a/?b=c,d"]), ("seed: 'exec:list a:1,b:2'", ["seed exec:list a:1,b:2"]),
      ("tag: role=db, hosts=a,b", ["tag role=db", "tag hosts=a,b"]), ("tag: ['a=b,c=d']", ["tag a=b,c=d"]),
      ("seed: ['http://a/?b=c,d:1']", ["seed http://a/?b=c,d:1"]),
    ])
  func lists(text: String, settings: [String]) async throws {
    #expect(try await show(text) == settings.map { "\($0) from agent.yaml" })
  }

  @Test("what was understood is shown with its source; blanks around a variable do not count, and an empty one is none")
  func sources() async throws {
    let environment = [
      "SHOAL_VOTER": " a, b ", "SHOAL_CLUSTER": "", "SHOAL_SEED": ",", "SHOAL_EXPECTED_SIZ": "3",
      "SHOAL_OTLP_HEADER": "key=secret",
    ]
    let lines = try await show("cluster: orders\nvoter: c\n", environment: environment)
    #expect(lines.first?.contains("did you mean SHOAL_EXPECTED_SIZE?") == true)
    #expect(
      lines.dropFirst().sorted() == [
        "cluster orders from agent.yaml", "otlp-header key=(not shown) from SHOAL_OTLP_HEADER",
        "voter a from SHOAL_VOTER",
        "voter b from SHOAL_VOTER",
      ])
  }

  @Test(
    "a file is read as editors save it, and refused by line where that cannot be understood",
    arguments: [
      (Data([0xEF, 0xBB, 0xBF]) + Data("cluster: ü".utf8), nil), ("cluster: ü".data(using: .utf16), nil),
      (Data("# M\u{FC}ller\ncluster: a".unicodeScalars.map { UInt8($0.value) }), nil),
      (Data("name: a\ncluster: \u{FC}".unicodeScalars.map { UInt8($0.value) }), "line 2 is not UTF-8"),
    ] as [(Data?, String?)])
  func encodings(data: Data?, complaint: String?) async throws {
    try await withFolder { folder in
      try #require(data).write(to: URL(fileURLWithPath: folder + "/agent.yaml"))
      let output = try await FinishedProgram.run([BuiltPrograms.shoal, "config", "check", folder + "/agent.yaml"])
      #expect(output.status == (complaint == nil ? 0 : 64), "\(output.errors)")
      if let complaint { #expect(output.errors.contains(complaint), "\(output.errors)") }
    }
  }

  @Test(
    "what may come later ends an agent with 1, so that it is started again; what only an edit can mend, with 64",
    arguments: [
      ("--config /nonexistent/agent.yaml", 1), ("--insecure --state /nonexistent/state", 1),
      ("--insecure --admin-token-file /nonexistent/tokens", 1), ("--key-file /nonexistent/key", 1),
      ("--insecure --name 'a '", 64), ("--insecure --seed no/where", 64),
    ])
  func statuses(options: String, status: Int32) async throws {
    let agent = "exec \"$0\" agent --bind 127.0.0.1:0 --admin 127.0.0.1:0 \(options)"
    let output = try await FinishedProgram.run(["/bin/sh", "-c", agent, BuiltPrograms.shoal])
    #expect(output.status == status, "\(output.errors)")
  }

  @Test(
    "all mistakes of a file are told at once",
    arguments: [["copies: many", "role: boss"], ["tagz: a", "insecure: perhaps", "copies: many", "role: boss"]])
  func together(lines: [String]) async throws {
    let output = try await check(lines.joined(separator: "\n"))
    #expect(output.status == 64)
    let told = output.errors.split(separator: "\n").filter { $0.contains("agent.yaml: ") }
    #expect(told.count == lines.count, "\(output.errors)")
  }

  @Test("the environment goes before the file, and what an orchestrator sets beside it is passed over")
  func environment() async throws {
    let environment = ["SHOAL_ROLE": "observer", "SHOAL_PORT": "tcp://10.0.0.1:80"]
    #expect(try await check("role: boss", environment: environment).status == 0)
    let wrong = try await check("role: member", environment: ["SHOAL_ROLE": "boss"])
    #expect(wrong.status == 64 && wrong.errors.contains("SHOAL_ variables"))
    let key = try await FinishedProgram.run([BuiltPrograms.shoal, "keygen"]).text
    let sealed = try await check("insecure: true", environment: ["SHOAL_INSECURE": "off", "SHOAL_KEY": key])
    #expect(sealed.status == 0, "\(sealed.errors)")
    let unclear = try await check("", environment: ["SHOAL_INSECURE": "perhaps"])
    #expect(unclear.status == 64 && unclear.errors.contains("SHOAL_INSECURE is \"perhaps\""))
  }

  /// Runs an agent with a settings file until `body` returns. The function `shoal` runs commands against this agent.
  private func withAgent(
    _ text: String,
    _ body: (_ file: URL, _ processID: Int32, _ shoal: ([String]) async throws -> FinishedProgram) async throws -> Void
  ) async throws {
    try await withFolder { folder in
      let file = URL(fileURLWithPath: folder + "/agent.yaml")
      try Data(text.utf8).write(to: file)
      let (log, line) = AsyncStream.makeStream(of: String?.self)
      let agent = try RunningProgram(
        ["/bin/sh", "-c", "exec \"$0\" agent --config \"$1\" 2>&1", BuiltPrograms.shoal, file.path],
        environment: ["HOME": folder], errors: folder + "/errors"
      ) { line.yield($0) }
      let first = await log.first { $0?.contains("control API on ") ?? true } ?? nil
      let address = try #require(first).components(separatedBy: "control API on ")[1].prefix { !$0.isWhitespace }
      func shoal(_ words: [String]) async throws -> FinishedProgram {
        try await FinishedProgram.run(
          [BuiltPrograms.shoal] + words, environment: ["HOME": folder, "SHOAL_ADMIN": String(address)])
      }
      do { try await body(file, agent.processID, shoal) } catch {
        _ = try await shoal(["leave"])
        await agent.end()
        throw error
      }
      #expect(try await shoal(["leave"]).status == 0)
      await agent.end()
    }
  }

  private static let settings = "name: a\ninsecure: true\nbind: 127.0.0.1:0\nadmin: 127.0.0.1:0\ntag: {role: web}\n"

  @Test("a reload changes tags at once, names what waits for a restart, and with a mistake changes nothing")
  func reload() async throws {
    try await withAgent(Self.settings) { file, _, shoal in
      let tags = "name: a\ninsecure: true\nbind: 127.0.0.1:0\nadmin: 127.0.0.1:0\ntag: {role: db}\nexpected-size: 3\n"
      try Data(tags.utf8).write(to: file)
      let reload = try await shoal(["reload"])
      #expect(
        reload.text
          == "a reloaded its settings, and applied the change of tag; a restart is needed for expected-size.\n",
        "\(reload.errors)")
      #expect(try await shoal(["members"]).text.contains("role=db"))
      _ = try await shoal(["tags", "role=cache", "zone=eu1"])
      let again = try await shoal(["reload"])
      #expect(
        again.text
          == "a reloaded its settings, and applied the change of tag; a restart is needed for expected-size.\n",
        "\(again.errors)")
      try Data().write(to: file)
      let emptied = try await shoal(["reload"])
      #expect(emptied.status != 0 && emptied.errors.contains("no settings any more"), "\(emptied.errors)")
      try Data("name: a\ntag: {role: cache}\nlease: 900\n".utf8).write(to: file)
      let refused = try await shoal(["reload"])
      #expect(refused.status != 0 && refused.errors.contains("--lease is 900"))
      #expect(try await shoal(["members"]).text.contains("role=db"))
    }
  }

  @Test("SIGHUP reads the file again and does not end the agent")
  func hangUp() async throws {
    try await withAgent(Self.settings) { file, processID, shoal in
      try Data(Self.settings.replacing("web", with: "db").utf8).write(to: file)
      kill(processID, SIGHUP)
      var members = try await shoal(["members"])
      for _ in 0..<6_000 where !members.text.contains("role=db") { members = try await shoal(["members"]) }
      #expect(members.text.contains("role=db"))
    }
  }

  @Test("SIGHUP while an agent joins does not end it", .enabled(if: hasProc))
  func hangUpWhileJoining() async throws {
    // The agent starts `timeout`, which runs the seed's command. So the parent of `timeout` is the agent.
    let seed = "seed: 'exec:set -- $(cat /proc/$PPID/stat); kill -HUP $4'\n"
    try await withAgent(Self.settings + seed) { _, _, shoal in
      let reload = try await shoal(["reload"])
      #expect(reload.status == 0, "\(reload.errors)")
    }
  }

  @Test(
    "a program that names seeds inherits no sockets, so that what it leaves running keeps no port",
    .enabled(if: hasProc))
  func inheritance() async throws {
    try await withFolder { folder in
      let seed = "seed: 'exec:ls -l /proc/self/fd > \(folder)/files.new; mv \(folder)/files.new \(folder)/files'\n"
      try await withAgent(Self.settings + seed) { _, _, _ in
        let files = try String(contentsOfFile: folder + "/files", encoding: .utf8)
        #expect(files.contains("\(folder)/files") && !files.contains("socket:"), "\(files)")
      }
    }
  }

  @Test("a cluster gets another key, step by step, and its agents keep it in their files")
  func keys() async throws {
    try await withFolder { folder in
      let (key, new, link) = (folder + "/cluster.key", folder + "/new.key", folder + "/link.key")
      for file in [key, new] { _ = try await FinishedProgram.run([BuiltPrograms.shoal, "keygen", "--out", file]) }
      // Some tools leave a link instead of a file. The agent must write to the link's target.
      try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "cluster.key")
      let settings = "name: a\nkey-file: \(link)\nbind: 127.0.0.1:0\nadmin: 127.0.0.1:0\n"
      try await withAgent(settings) { _, _, shoal in
        func keys(_ words: String...) async throws -> KeysReport {
          let output = try await shoal(["keys"] + words + ["--json"])
          return try ReportCoding.decode(KeysReport.self, from: Data(output.text.utf8))
        }
        let old = try await keys("list").sealing
        let id = try #require(try await keys("install", new).accepted.last)
        #expect(try await keys("use", id).sealing == id)
        #expect(try await keys("remove", old).accepted == [id])
        #expect(FileManager.default.contentsEqual(atPath: key, andPath: new))
        #expect(try await shoal(["keys", "remove", old]).errors.contains("If \(old) has leaked, its holder"))
      }
    }
  }

  @Test("tags are set and removed one by one")
  func tags() async throws {
    try await withAgent(Self.settings) { _, _, shoal in
      let output = try await shoal(["tags", "zone=eu1", "role="])
      #expect(output.text == "a has the tags: zone=eu1\n", "\(output.errors)")
    }
  }
}

/// Whether the system describes its processes in /proc, which macOS does not.
private let hasProc = FileManager.default.fileExists(atPath: "/proc/self")
