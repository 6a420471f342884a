import Foundation
import Logging
import Programs
import Shoal
import ShoalAdmin
import ShoalCRDT
import ShoalRaft
import ShoalRecipes
import TestSupport
import Testing

extension FieldTests {
  /// Agents of the last release and of this one in one cluster. `make test` builds the other program.
  @Suite(
    .enabled(if: BuiltPrograms.lastRelease != nil, "the last release is not built; run make upgrade"))
  struct UpgradeTests {
    private static let names = (1...5).map { "n\($0)" }

    @Test("a cluster with members of the last release is backed up and restored, and recovers from a lost quorum")
    func repairs() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        let (backup, keys) = ("\(network.folder)/backup", (1...12).map { "key-\($0)" })
        for (number, name) in Self.names.prefix(4).enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          let options = ["--voter", "n1,n2,n3", "--copies", "4", "--store-limit", "16", "--partitions", "16"]
          try network.startAgent(
            on: name, options + ["--seed", FieldNetwork.seed], program: number == 0 ? BuiltPrograms.shoal : former)
        }
        try await network.until("all are healthy") {
          Self.names.prefix(4).allSatisfy { network.living(at: $0) == 4 && network.isHealthy($0) }
        }
        for key in keys { #expect(try network.shoal("n2", "set", "s", key, "1").isSuccess) }
        #expect(try network.shoal("n2", "backup", backup).text.contains("12 entries"))
        #expect(try network.shoal("n1", "backup", backup).text.contains("12 entries"))
        for key in keys { #expect(try network.shoal("n2", "remove", "s", key).isSuccess) }
        let restore = try network.shoal("n1", "restore", backup)
        #expect(restore.isSuccess, "\(restore.text)")

        for name in ["n2", "n3"] { network.signal(name, SIGKILL) }
        try await network.until("the quorum is lost") { try network.shoal("n1", "recover").text.contains("is lost") }
        let recovery = try network.shoal("n1", "recover", "--accept-data-loss")
        #expect(recovery.isSuccess, "\(recovery.text)")
        try await network.until("n4 reads all") {
          try keys.allSatisfy { try network.shoal("n4", "get", "s", $0).text == "1" }
        }
      }
    }

    @Test(
      "agents of both releases join at once through a seed node of either, and two survivors report the others' deaths",
      arguments: [false, true])
    func massJoin(isSeedFormer: Bool) async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        let names = (1...24).map { "n\($0)" }
        for (number, name) in names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        try network.startAgent(on: "n1", program: isSeedFormer ? former : BuiltPrograms.shoal, preset: "lan")
        try await network.until("the seed node runs") { network.living(at: "n1") == 1 }
        // The seed node finds all requests waiting when it continues.
        network.signal("n1", SIGSTOP)
        for (number, name) in names.enumerated().dropFirst() {
          let program = number % 4 == 3 ? former : BuiltPrograms.shoal
          try network.startAgent(on: name, ["--seed", FieldNetwork.seed], program: program, preset: "lan")
        }
        try await network.until("all joiners wait") {
          network.succeeds("test $(grep -c ':1F0A .* 0[18] ' /proc/net/tcp) -ge 23", on: "n1")
        }
        network.signal("n1", SIGCONT)
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == names.count } }

        for name in names where name != "n2" && name != "n3" { network.signal(name, SIGKILL) }
        try await network.until("the status counts the deaths") {
          try ["n2", "n3"].allSatisfy { try network.shoal($0, "status").text.contains("and 17 more died") }
        }
      }
    }

    @Test(
      "five agents are updated one after the other, and taken back: all the time one of them coordinates, and no message and no entry is lost",
      arguments: [["--expected-size", "3"], ["--voter", "n3", "--voter", "n4", "--voter", "n5"]])
    func rolling(quorum: [String]) async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        func start(_ name: String, _ program: String) throws {
          let seeds = Self.names.filter { $0 != name }.flatMap { ["--seed", "10.77.0.\($0.dropFirst()):7946"] }
          let files = [
            "--state", "\(network.folder)/\(name).state", "--store-file", "\(network.folder)/\(name).entries",
          ]
          let stores = ["--copies", "3", "--store-limit", "16", "--partitions", "32"]
          try network.startAgent(on: name, quorum + seeds + files + stores, program: program)
        }
        /// Runs a command with the program of either release. Returns whether it succeeded.
        func succeeds(_ program: String, at name: String, _ command: String) -> Bool {
          network.succeeds("HOME=\(network.folder)/\(name) \(program) \(command)", on: name)
        }
        func agree() -> Bool {
          let found = Set(Self.names.map { network.election(at: $0)?.coordinator?.name })
          return found.count == 1 && !found.contains(nil) && Self.names.allSatisfy { network.living(at: $0) == 5 }
        }
        for (number, name) in Self.names.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
        for name in Self.names { try start(name, former) }
        try await network.until("all agree on a coordinator") { agree() }
        let uidFile = "\(network.folder)/uid"
        try await network.until("all state files have one UID") {
          let uids = "jq -r .clusterUID \(network.folder)/n?.state | sort -u | tr -d '\\n'"
          return network.succeeds("\(uids) > \(uidFile) && grep -qxE '[0-9a-f]{16}' \(uidFile)", on: "n1")
        }
        /// Whether an agent reports the cluster's first UID, and has it in its state file and in the spare file.
        func keepsUID(_ name: String) -> Bool {
          let state = "\(network.folder)/\(name).state"
          let sources = ["curl -sf 127.0.0.1:7947/v1/self | jq .clusterUID", "cat \(state)", "cat \(state)+uid"]
          return sources.allSatisfy { network.succeeds("\($0) | grep -qFf \(uidFile)", on: name) }
        }

        var written = 0
        for program in [BuiltPrograms.shoal, former] {
          for (number, name) in Self.names.enumerated() {
            let (other, third) = (Self.names[(number + 1) % 5], Self.names[(number + 2) % 5])
            network.signal(name, SIGTERM)
            written += 1
            try await network.until("an entry is taken while \(name) is away") {
              succeeds(former, at: other, "set numbers key-\(written) \(written)")
            }
            #expect(try await network.ending(of: name) == .success)
            try start(name, program)
            try await network.until("all agree after the restart of \(name)") { agree() }
            if program == BuiltPrograms.shoal, number == 2, quorum.count == 2 {
              try network.separate(["n2", "n4"])
              try await network.until("each side sees only itself") {
                network.living(at: "n1") == 3 && network.living(at: "n2") == 2
              }
              try network.reunite(["n2", "n4"])
              try await network.until("all agree after the network partition") { agree() }
            }
            try await network.until("\(name) has kept the UID") { keepsUID(name) }
            // Releases are shown while they differ. After the last restart of a round, all agents have the same release.
            #expect(succeeds(BuiltPrograms.shoal, at: name, "members | grep -q RELEASE") == (number < 4))
            // Members of the last release pass a marker on, and report when it arrived.
            if program == BuiltPrograms.shoal, number == 2 {
              let trace = try network.shoal(name, "trace", "--timeout", "30")
              #expect(trace.isSuccess && trace.text.contains("4 of 4 members had"), "\(trace.text)")
            }
            for (sender, receiver) in [(name, other), (third, name)] {
              for program in [former, BuiltPrograms.shoal] {
                #expect(succeeds(program, at: sender, "send \(receiver) hello --acknowledged"))
              }
            }
            let token = "$(cat \(network.folder)/\(other)/.local/state/shoal/admin-7947.token)"
            let entries = "http://127.0.0.1:7947/v1/stores/most/entries"
            // Writes by majority from the round before have survived this restart, whichever releases took them.
            let curl = "curl --silent --fail -H \"Authorization: Bearer \(token)\""
            if written > 1 {
              try await network.until("writes by majority are there") {
                network.succeeds(
                  "\(curl) -w '\\n' '\(entries)/[1-16]' | grep -cx \(written - 1) | grep -qx 16", on: other)
              }
            }
            try await network.until("writes by majority are acknowledged") {
              network.succeeds(
                "\(curl) --fail-early -X PUT -d \(written) '\(entries)/[1-16]?confirmation=majority'", on: other)
            }
            for key in 1...written {
              #expect(
                succeeds(BuiltPrograms.shoal, at: name, "get numbers key-\(key) | grep -qx \(key)"), "key-\(key)")
            }
          }
        }
        // A further rollback, to 0.4, drops the UID from the state files. The next upgrade finds it in the spare files.
        for name in Self.names { network.signal(name, SIGKILL) }
        for name in Self.names { _ = try await network.ending(of: name) }
        try network.on("n1", "sed -i /clusterUID/d \(network.folder)/n?.state")
        for name in Self.names { try start(name, BuiltPrograms.shoal) }
        try await network.until("all have the UID again") { Self.names.allSatisfy { keepsUID($0) } }
      }
    }

    @Test("agents of both releases with --compress compress long entries for each other, but not for one without it")
    func compression() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        let names = Array(Self.names[..<3])
        for (number, name) in names.enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          let options =
            ["--copies", "3", "--store-limit", "16"]
            + (name == "n1" ? [] : ["--compress", "--seed", FieldNetwork.seed])
          try network.startAgent(on: name, options, program: name == "n2" ? BuiltPrograms.shoal : former)
          try await network.until("\(name) is a member") { network.living(at: name) == number + 1 }
        }
        try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 3 } }
        func shoal(at name: String) -> String { "HOME=\(network.folder)/\(name) \(BuiltPrograms.shoal)" }
        func counters(at name: String, show condition: String) -> Bool {
          network.succeeds(
            "curl --silent http://127.0.0.1:7947/v1/self | jq '.counters | \(condition)' | grep -q true", on: name)
        }
        let file = "\(network.folder)/numbers"
        try network.on("n1", "seq 20000 > \(file)")
        var written = 0
        try await network.until("n2 and n3 have compressed entries") {
          for name in names {
            written += 1
            guard network.succeeds("\(shoal(at: name)) set texts key-\(written) < \(file)", on: name) else { continue }
            for reader in names {
              #expect(network.succeeds("\(shoal(at: reader)) get texts key-\(written) | cmp - \(file)", on: reader))
            }
          }
          return ["n2", "n3"].allSatisfy { counters(at: $0, show: ".stream_bytes_saved > 50000") }
        }
        for name in names {
          #expect(
            counters(at: name, show: ".channel_fault_unknown_kind == 0 and .channel_fault_malformed == 0"), "\(name)")
        }
      }
    }

    @Test(
      "publications between the releases arrive whole, and subscribers of both are told of a crashed publisher",
      arguments: ["fifo", "causal", "latest"])
    func gaps(order: String) async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        let (programs, topic) = (["n1": BuiltPrograms.shoal, "n2": former], "--topic t --order \(order)")
        func start(_ name: String, _ program: String) async throws {
          try network.startAgent(on: name, name == "n1" ? [] : ["--seed", FieldNetwork.seed], program: program)
          try await network.until("\(name) is a member") { network.living(at: name) == Int(name.dropFirst()) }
          // A subscriber must know that a process is replaced before the new process publishes.
          let id = try #require(network.members(at: name)?.first { $0.isSelf }).id
          try await network.until("all know the process of \(name)") {
            programs.keys.allSatisfy { $0 > name || network.members(at: $0)?.contains { $0.id == id } == true }
          }
        }
        func shoal(at name: String) -> String { "env HOME=\(network.folder)/\(name) \(BuiltPrograms.shoal)" }
        func heard(at name: String) -> [Substring] { network.log(of: "\(name)-heard").split(separator: "\n") }
        func publish(_ text: String) async throws {
          try await network.until("both hear \(text)") {
            network.succeeds("\(shoal(at: "n3")) broadcast \(topic) \(text)", on: "n3")
              && programs.keys.allSatisfy { heard(at: $0).contains { $0.contains(text) } }
          }
        }
        for number in 1...3 { try network.addMachine("n\(number)", "10.77.0.\(number)") }
        for (name, program) in programs.sorted(by: <) {
          try await start(name, program)
          try network.startScript("exec \(shoal(at: name)) listen --json \(topic)", on: name, as: "\(name)-heard")
        }
        try await start("n3", BuiltPrograms.shoal)
        try await publish("from-new")
        network.signal("n3", SIGTERM)
        #expect(try await network.ending(of: "n3") == .success)
        try await start("n3", former)
        try await publish("from-old")
        for name in programs.keys { #expect(!heard(at: name).contains { $0.contains(/"missed":[1-9]/) }, "\(name)") }
        network.signal("n3", SIGKILL)
        _ = try await network.ending(of: "n3")
        try await start("n3", former)
        try await publish("after-crash")
        for name in programs.keys {
          #expect(heard(at: name).first { $0.contains("after-crash") }?.contains(/"missed":[1-9]/) == true, "\(name)")
        }
      }
    }

    @Test("agents of the last release see that a lossy agent drains")
    func loss() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        for (number, name) in Self.names.enumerated() {
          try network.addMachine(name, "10.77.0.\(number + 1)")
          let seeds = name == "n1" ? [] : ["--seed", FieldNetwork.seed]
          try network.startAgent(on: name, seeds, program: number < 2 ? former : BuiltPrograms.shoal)
          try await network.until("\(name) is a member") { network.living(at: name) == number + 1 }
        }
        func drains() -> Bool {
          let flags =
            "curl --silent http://127.0.0.1:7947/v1/members | jq -c '.members[] | select(.name == \"n5\").flags'"
          return network.succeeds("\(flags) | grep -q draining", on: "n1")
        }
        try await network.pass(seconds: 2)
        let rule = "udp sport 7946 numgen random mod 10 < 8 drop"
        try network.on("n5", "nft 'table inet wall { chain out { type filter hook output priority 0; \(rule); }; }'")
        try await network.until("n1 sees that n5 drains") { drains() }
        try network.on("n5", "nft flush ruleset")
        try await network.until("n1 sees that n5 is back") { !drains() && network.living(at: "n1") == 5 }
      }
    }

    @Test(
      "a client that calls owners uses entries and durable topics at agents of the last release, and CRDTs work beside them"
    )
    func owners() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await withFolder { folder in
        var agents: [RunningProgram] = []
        var addresses: [String] = []
        defer { for agent in agents { kill(agent.processID, SIGKILL) } }
        for name in Self.names.prefix(3) {
          let log = "\(folder)/\(name).log"
          let command = [former, "agent", "--name", name, "--insecure", "--preset", "local", "--bind", "127.0.0.1:0"]
          let options = ["--admin", "127.0.0.1:0", "--copies", "2", "--store-limit", "16", "--partitions", "16"]
          let seeds = addresses.flatMap { ["--seed", $0] }
          let home = ["HOME": "\(folder)/\(name)"]
          agents.append(try RunningProgram(command + options + seeds, environment: home, errors: log) { _ in })
          _ = await waits { Self.address(inLog: log) != nil }
          addresses.append(try #require(Self.address(inLog: log), "\(name) has not started"))
        }
        var configuration = MeshClientConfiguration()
        configuration.insecure = true
        configuration.client.callsOwners = true
        configuration.logger.logLevel = .error
        let client = try await MeshClient.connect(to: addresses, key: nil, configuration: configuration)
        let isFormed = await waits { (try? await client.members())?.count == 3 }
        try #require(isFormed, "the agents did not form a cluster")
        let store = client.store("numbers", of: Int.self)
        for number in 0..<200 { try await store.set("key-\(number)", number) }
        for number in 0..<200 { #expect(try await store.get("key-\(number)")?.value == number) }
        let topic = DurableTopic("log", on: client, of: String.self)
        for _ in 1...20 { try await topic.publish(String(repeating: "x", count: 1_000)) }
        #expect(try await topic.consumer("a").fetch()?.publications.map(\.offset) == Array(1...20))
        try await replicate(beside: addresses, client: client)
        try await runRaft(beside: addresses, in: folder, former: former)
        await client.close()
      }
    }

    /// The address at which an agent listens; nil until its log names the address.
    private static func address(inLog path: String) -> String? {
      let text = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
      return text.firstMatch(of: /listening on (\S+),/).map { String($0.1) }
    }

    /// Two new members share a counter, and the filter of a client at an old agent gets what one of them publishes.
    private func replicate(beside seeds: [String], client: MeshClient) async throws {
      var members: [Mesh] = []
      for name in ["new-1", "new-2"] {
        var configuration = MeshConfiguration(name: name, key: nil, bind: "127.0.0.1:0", seeds: seeds, preset: .local)
        (configuration.insecure, configuration.logger.logLevel) = (true, .error)
        members.append(try await Mesh.start(configuration))
        members.last?.replicated("starts", of: PNCounter.self).update { $0.increment() }
      }
      for mesh in members {
        #expect(await mesh.replicated("starts", of: PNCounter.self).changes.contains { $0.value == 2 })
      }
      _ = try await members[0].publish([7], to: Topic("prices.tea", order: .latest))
      #expect(await client.subscribe(to: Topic(matching: "prices.*", order: .latest)).contains { $0.bytes == [7] })
      for mesh in members { await mesh.shutdown() }
    }

    private struct Sum: RaftStateMachine, Codable {
      static let name = "sum"
      var total = 0

      mutating func apply(_ number: Int) -> Int {
        total += number
        return total
      }
    }

    /// A Raft group runs among agents of the last release, but those and an election strategy refuse each other.
    private func runRaft(beside seeds: [String], in folder: String, former: String) async throws {
      func start(_ name: String, _ component: some Component, seeds: [String]) async throws -> Mesh {
        var configuration = MeshConfiguration(name: name, key: nil, bind: "127.0.0.1:0", seeds: seeds, preset: .local)
        (configuration.insecure, configuration.logger.logLevel) = (true, .critical)
        (configuration.stateFile, configuration.components) = ("\(folder)/\(name).state", [component])
        return try await Mesh.start(configuration)
      }
      let group = RaftGroup(Sum(), initialVoters: ["r1", "r2"])
      let members = try await [start("r1", group, seeds: seeds), start("r2", group, seeds: seeds)]
      try await members[0].raft(Sum.self).propose(7, timeout: .seconds(90))
      #expect(try await members[1].raft(Sum.self).read(timeout: .seconds(90), \.total) == 7)
      let election = RaftElection(initialVoters: ["e2"])
      let error = await #expect(throws: MeshError.self) { try await start("e1", election, seeds: seeds) }
      #expect(error?.code == .refused && error?.message.contains("by raft.election") == true)
      let founder = try await start("e2", election, seeds: [])
      let agent = try await FinishedProgram.run(
        [former, "agent", "--name", "old", "--insecure", "--bind", "127.0.0.1:0", "--admin", "127.0.0.1:0"]
          + ["--seed", "\(founder.endpoint)"], environment: ["HOME": "\(folder)/old"])
      #expect(agent.status == 13 && agent.errors.contains("by raft.election"), "\(agent)")
      for mesh in members + [founder] { await mesh.shutdown() }
    }

    @Test("commands, options, fields of answers and metrics of the last release are all there")
    func surface() async throws {
      let former = try #require(BuiltPrograms.lastRelease)
      try await FieldNetwork.run { network in
        var surfaces: [Set<String>] = []
        for (name, program) in [("n1", former), ("n2", BuiltPrograms.shoal)] {
          try network.addMachine(name, "10.77.0.\(name.dropFirst())")
          let output = "\(network.folder)/output"
          func read(_ command: String) throws -> Data {
            try network.on(name, "\(command) > \(output)")
            return try Data(contentsOf: URL(fileURLWithPath: output))
          }
          let help = try JSONSerialization.jsonObject(with: try read("\(program) --experimental-dump-help"))
          var surface = Self.options(of: (help as? [String: Any])?["command"] as? [String: Any] ?? [:], behind: "")
          try network.startAgent(
            on: name, ["--copies", "2", "--store-limit", "16", "--state", "\(network.folder)/\(name).state"],
            program: program)
          try await network.until("\(name) coordinates") {
            network.succeeds("HOME=\(network.folder)/\(name) \(program) coordinator | grep -q epoch", on: name)
          }
          // A founder that is alone places partitions a little later. A write waits for that and needs no retry.
          try network.on(name, "HOME=\(network.folder)/\(name) \(program) set box key value")
          try network.on(name, "HOME=\(network.folder)/\(name) \(BuiltPrograms.shoal) entries box | grep -q '^key '")
          let token = "\(network.folder)/\(name)/.local/state/shoal/admin-7947.token"
          func ask(_ path: String) throws -> Data {
            try read("curl --silent --header \"Authorization: Bearer $(cat \(token))\" http://127.0.0.1:7947/\(path)")
          }
          let paths = ["self", "members", "members/\(name)", "coordinator", "coordinator/history", "drain", "keys"]
          for path in paths + ["placement", "placement/key", "stores/box/entries"] {
            let answer = try JSONSerialization.jsonObject(with: try ask("v1/\(path)"))
            surface.formUnion(Self.fields(of: answer, behind: "/v1/\(path.replacing(name, with: "NAME"))"))
          }
          let metrics = String(decoding: try ask("metrics"), as: UTF8.self).split(separator: "\n")
          surface.formUnion(metrics.filter { $0.hasPrefix("# TYPE") }.map(String.init))
          surfaces.append(surface)
        }
        #expect(surfaces[0].count > 400)
        #expect(surfaces[0].subtracting(surfaces[1]).sorted() == [])
      }
    }

    @Test("actors of the last release take calls of this one, and hand over to it without losing an item")
    func actors() async throws {
      let folder = URL(fileURLWithPath: try #require(BuiltPrograms.lastRelease)).deletingLastPathComponent()
      let market = try StartedProgram(
        [BuiltPrograms.path(of: "Carts"), "20000", folder.appendingPathComponent("Carts").path], output: .null,
        errors: .inherited)
      #expect(await market.end() == .success)
    }

    @Test(
      "members of both releases share a Raft group, a CRDT map and a durable topic",
      arguments: [[true, true, false], [false, false, true]])
    func sharedData(isFormer: [Bool]) async throws {
      let former = URL(fileURLWithPath: try #require(BuiltPrograms.lastRelease)).deletingLastPathComponent()
      try await withFolder { folder in
        var members: [(program: RunningProgram, lines: AsyncStream<String?>)] = []
        func answer(of member: Int) async -> String? { await members[member].lines.first { _ in true } ?? nil }
        var seeds: [String] = []
        defer { for member in members { kill(member.program.processID, SIGKILL) } }
        for (name, isFormer) in zip(["a", "b", "c"], isFormer) {
          let path =
            isFormer ? former.appendingPathComponent("SharingMember").path : BuiltPrograms.path(of: "SharingMember")
          let (lines, line) = AsyncStream.makeStream(of: String?.self)
          members.append(
            (
              try RunningProgram([path, name, folder] + seeds, errors: "\(folder)/\(name).log") { line.yield($0) },
              lines
            ))
          seeds.append(try #require(await answer(of: members.count - 1)))
        }
        for _ in 0..<3 {
          for member in members { try member.program.write("write") }
          for member in members.indices { try #require(await answer(of: member) == "written") }
        }
        let end = ContinuousClock.now + .seconds(120)
        for member in members.indices {
          var state: String?
          while state != "90 90 90" {
            try #require(ContinuousClock.now < end, "member \(member) has \(state ?? "ended")")
            await pause(for: .milliseconds(100))
            try members[member].program.write("state")
            state = await answer(of: member)
          }
        }
      }
    }

    /// All options of a command and its subcommands, in the form `shoal agent --name`.
    private static func options(of command: [String: Any], behind path: String) -> Set<String> {
      let path = path + " \(command["commandName"] ?? "")"
      let arguments = command["arguments"] as? [[String: Any]] ?? []
      let names = arguments.flatMap { $0["names"] as? [[String: String]] ?? [] }.compactMap { $0["name"] }
      return (command["subcommands"] as? [[String: Any]] ?? []).reduce(into: Set(names.map { "\(path) --\($0)" })) {
        $0.formUnion(options(of: $1, behind: path))
      }
    }

    /// The paths of all fields of an answer.
    private static func fields(of value: Any, behind path: String) -> Set<String> {
      if let list = value as? [Any] {
        return list.reduce(into: []) { $0.formUnion(fields(of: $1, behind: path + "[]")) }
      }
      guard let object = value as? [String: Any] else { return [path] }
      return object.reduce(into: [path]) { $0.formUnion(fields(of: $1.value, behind: "\(path).\($1.key)")) }
    }
  }
}
