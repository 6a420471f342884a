import Foundation
import Programs
import Testing

extension FieldTests {
  /// The procedures of OPERATIONS.md, RECOVERY.md and UPGRADING.md, run from the text of these pages.
  ///
  /// `UpgradeTests` changes between two real releases, and `RecoveryTests` has the steps after a loss of entries.
  @Suite struct ProcedureTests {
    private static let hosts = OperatedCluster.hosts
    /// Leaves a machine as it was before its first start.
    private static let wipe = "find ~/.local/state/shoal -type f ! -name cluster.key -delete"

    @Test("every section with commands has a test")
    func coverage() throws {
      let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path
      let sources = ["ProcedureTests", "OperatedCluster", "KubernetesProcedureTests"]
      let tests = try sources.map { try String(contentsOfFile: "\(folder)/\($0).swift", encoding: .utf8) }.joined()
      let procedures = try ["OPERATIONS", "RECOVERY", "UPGRADING", "KUBERNETES", "TROUBLESHOOTING"].flatMap { page in
        try Procedure.sections(of: page).filter { $0.value.contains("```sh") }.keys
      }
      #expect(procedures.count > 20)
      #expect(procedures.filter { !tests.contains("perform(\"\($0)\"") } == [])
    }

    @Test("output matches the page despite other times and IDs, but not with other words, counts or order")
    func comparison() {
      let step = Procedure.Step(
        number: 1, hosts: [], settings: nil, script: "",
        output: "db-3 (3a829bb5) died 21.5 s ago.\n7 members\nremain. …\nRestart it.\n")
      #expect(step.missingLine(in: "db-3 (27078bbb) died 3 ms ago. 7  members remain. Why? Restart it.") == nil)
      #expect(step.missingLine(in: "db-3 (27078bbb) left 3 ms ago. 7 members remain. Restart it.") != nil)
      #expect(step.missingLine(in: "db-3 (27078bbb) died 3 ms ago. 6 members remain. Restart it.") == "7 members")
      #expect(step.missingLine(in: "Restart it. db-3 (27078bbb) died 3 ms ago. 7 members remain.") == "Restart it.")
    }

    @Test("a cluster keeps its entries while machines are added, crash, and are removed, replaced and moved")
    func machines() async throws {
      try await OperatedCluster.run { cluster in
        for number in 1...5 { try await cluster.addMachine("web-\(number)", "10.0.0.1\(number)") }
        for number in 4...6 { try await cluster.addMachine("db-\(number)", "10.0.0.\(number + 4)") }
        try await cluster.perform("Add workers") { step in
          guard step.settings != nil else { return }
          step.script = #"sed -i "s/10.0.0.11/10.0.0.1${HOME: -1}/" agent.yaml; "# + step.script
        }

        try await cluster.stop(["db-3"], by: "KILL")
        try await cluster.perform("Is the cluster healthy?")
        try await cluster.perform("Who is there?")
        try await cluster.perform("Why is a member dead?") { step in
          // Only a member that has declared the death itself is sure to have all the evidence.
          let judge = try (["db-1", "db-2"] + (1...5).map { "web-\($0)" }).first {
            try cluster.network.shoal($0, "why", "db-3").text.contains("Declared dead by this agent")
          }
          step.hosts = [try #require(judge)]
        }
        try await cluster.shell("systemctl start shoal", on: ["db-3"])
        try await cluster.perform("Restart a machine")

        try await cluster.perform("Remove a worker")
        try await cluster.perform("Add a server")
        try await cluster.perform("Remove a server")
        try await cluster.shell("grep '^seed: .*10.0.0.8:' agent.yaml", on: ["db-4", "web-4"])

        try await cluster.stop(["db-2"], by: "KILL")
        try await cluster.network.until("db-2 is dead") {
          cluster.network.log(of: "db-1").contains("member died name=db-2")
        }
        try await cluster.perform("Replace a dead server")

        try await cluster.perform("To another disk")
        try await cluster.shell("[ disk/entries -ef .local/state/shoal/entries ]", on: ["db-1"])
        try await cluster.perform("To another machine")
        try await cluster.awaitEntries(at: "db-6")
      }
    }

    @Test("servers whose volumes come late start no empty cluster, and have all entries once the volumes are there")
    func lateVolumes() async throws {
      try await OperatedCluster.run { cluster in
        let folder = ".local/state/shoal"
        try await cluster.stop(Self.hosts)
        try await cluster.shell(
          "mv \(folder) volume; mkdir \(folder); if systemctl start; then exit 1; fi", on: Self.hosts)
        for host in Self.hosts { #expect(cluster.network.log(of: host).contains("cluster.key")) }
        try await cluster.shell("rm -r \(folder); mv volume \(folder); systemctl start", on: Self.hosts)
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.awaitEntries(at: "db-1")
      }
    }

    @Test("a rolling upgrade restarts every agent, and can switch the cluster to TCP; a member can then roll back")
    func upgrade() async throws {
      try await OperatedCluster.run { cluster in
        for host in Self.hosts { try cluster.configure(host) { $0 + "transport: tcp\n" } }
        try await cluster.perform("Upgrade a cluster")
        try await cluster.shell(#"grep -q shoal.deb installed; [ -z "$(ss -Hlun)" ]"#, on: Self.hosts)
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.awaitEntries(at: "db-2")
        try await cluster.shell(
          "shoal drain db-2 2>&1 | grep 'db-2 keeps its vote' && shoal undrain db-2", on: ["db-1"])
        try await cluster.awaitHealth(of: Self.hosts)

        guard BuiltPrograms.lastRelease != nil else { return }
        try await cluster.perform("Roll back", in: "UPGRADING")
        try await cluster.awaitEntries(at: "db-3")
      }
    }

    @Test("a member that has missed a key rotation, or whose cluster was replaced, is refused until it is mended")
    func refusedMember() async throws {
      try await OperatedCluster.run { cluster in
        try await rotateKey(of: cluster)
        try await detachMember(of: cluster)
      }
    }

    /// After a key rotation, a member that was down joins again with a copy of the new key.
    private func rotateKey(of cluster: OperatedCluster) async throws {
      try await cluster.stop(["db-3"])
      try await cluster.network.until("db-3 has left") { cluster.network.living(at: "db-1") == 2 }
      try await cluster.perform("Rotate the key") { step in
        guard step.number == 2 else { return }
        let keys = try cluster.network.shoal("db-1", "keys").text
        for (example, state) in [("a4286e4f", "in use"), ("532a8c52", "accepted")] {
          let line = try #require(keys.split(separator: "\n").first { $0.hasSuffix(state) })
          step.script.replace(example, with: line.prefix(8))
        }
      }
      let (key, newKey) = ("~/.local/state/shoal/cluster.key", "~/../db-1/new.key")
      try await cluster.shell("cmp \(newKey) \(key)", on: ["db-1", "db-2"])
      try await cluster.shell("systemctl start shoal", on: ["db-3"])
      try await cluster.network.until("db-3 is refused") {
        cluster.network.log(of: "db-3").contains("has a different cluster key; use the same key (--key-file)")
      }
      try await cluster.shell("cp \(newKey) \(key); systemctl restart shoal", on: ["db-3"])
      try await cluster.awaitHealth(of: Self.hosts)
      try await cluster.awaitEntries(at: "db-3")
    }

    /// An agent of a former cluster is refused until it is detached, and its files are kept.
    private func detachMember(of cluster: OperatedCluster) async throws {
      try await cluster.shell("shoal detach agent.yaml 2>&1 | grep 'in use by another process'", on: ["db-3"])
      try await cluster.stop(Self.hosts)
      for host in Self.hosts {
        try cluster.configure(host) {
          $0.replacing("expected-size: 3", with: "expected-size: 2").replacing("join-only: true\n", with: "")
        }
      }
      try await cluster.shell("\(Self.wipe); systemctl start shoal", on: ["db-1", "db-2"])
      try await cluster.awaitHealth(of: ["db-1", "db-2"])
      try await cluster.shell("systemctl start shoal; shoal status | grep 'shoal detach'", on: ["db-3"])
      try await cluster.network.until("db-1 names the foreign agent") {
        try cluster.network.shoal("db-1", "status").text.contains(/another cluster.*10\.0\.0\.7/)
      }
      try await cluster.perform("Move an agent to another cluster")
      try await cluster.shell(
        "cd .local/state/shoal; grep clusterUID state+detached-*/state; cat entries+detached-*/* | grep -aq Grüße; systemctl start shoal",
        on: ["db-3"])
      try await cluster.network.until("db-3 has joined, and none of its entries with it") {
        try cluster.network.living(at: "db-3") == 3
          && cluster.network.shoal("db-3", "set", "box", "new", "1").isSuccess
          && !cluster.network.shoal("db-3", "entries", "box").text.contains("key-1")
      }
    }

    @Test("a restored backup has every earlier write and no later one; damaged files and full stores are refused")
    func backup() async throws {
      try await OperatedCluster.run { cluster in
        try await cluster.perform("Back up", in: "RECOVERY")
        try await cluster.shell(
          """
          [ "$(stat -c %a shoal.backup)" = 600 ]
          shoal remove box key-1; shoal set box later 1
          shoal restore shoal.backup 2>&1 | grep 'the store box has entries'
          head -c -1 shoal.backup > short; shoal restore short 2>&1 | grep 'short is not complete'
          LC_ALL=C sed s/key-2/key-9/ shoal.backup > altered; shoal restore altered 2>&1 | grep 'altered is damaged'
          shoal backup - | cat > piped; shoal restore --check piped | grep '8 entries'
          curl -sSf -H "Authorization: Bearer $(cat .local/state/shoal/admin-7947.token)" -o fetched 127.0.0.1:7947/v1/backup
          shoal restore --check fetched
          mkfifo unread; timeout -k 30 1 shoal backup unread && exit 1 || [ $? = 124 ]
          """, on: ["db-1"])
        try await cluster.perform("Restore", in: "RECOVERY")
        try await cluster.awaitEntries(at: "db-2")
        #expect(try !cluster.network.shoal("db-2", "entries", "box").text.contains("later"))

        // A backup is interrupted while it creates its file, and one while it waits for a paused owner. The older file
        // stays, and no other is left.
        try await cluster.shell(
          """
          cp shoal.backup older; kill -STOP $(cat ~/../db-[23]/pid)
          for id in $(cat ~/../db-[23]/pid); do while grep -qv ') T ' /proc/$id/task/*/stat; do sleep 0.05; done; done
          for pause in : 'sleep 0.05'; do
            shoal backup shoal.backup & until compgen -G 'shoal.backup.partial-*'; do $pause; done
            kill $!; wait $! && exit 1
            cmp shoal.backup older; [ "$(echo shoal.backup*)" = shoal.backup ]
          done
          """, on: ["db-1"])
      }
    }

    @Test(
      "after two of three voters are gone, the advice of shoal status brings the cluster back with all entries",
      arguments: ["same names", "random names", "restarted survivor"])
    func lostQuorum(circumstances: String) async throws {
      try await OperatedCluster.run { cluster in
        let (network, lost) = (cluster.network, ["db-1", "db-2"])
        try await cluster.stop(circumstances == "restarted survivor" ? Self.hosts : lost, by: "KILL")
        try await cluster.shell(Self.wipe, on: lost)
        if circumstances == "restarted survivor" { try await cluster.shell("systemctl start shoal", on: ["db-3"]) }
        if circumstances == "random names" {
          try await cluster.shell("echo $RANDOM$RANDOM > name; systemctl start shoal", on: lost)
        }
        try await network.until("status points to shoal recover") {
          try network.shoal("db-3", "status").text.contains(#"gone for good, run "shoal recover""#)
        }
        #expect(try network.shoal("db-3", "recover").text.contains("shoal recover --accept-data-loss"))
        try await network.until("no member coordinates") {
          try !network.shoal("db-3", "coordinator").text.contains("epoch")
        }

        try await cluster.perform("Recover from a lost quorum", in: "RECOVERY") { step in
          // The page shows the output of a survivor that has kept running, before the lost machines are replaced.
          if circumstances != "same names" { step.output = nil }
          guard step.number == 5 else { return }
          try await cluster.awaitEntries(at: "db-3")
          guard circumstances != "random names" else { return }
          #expect(try network.shoal("db-3", "status").text.contains("Start more agents."))
          try await cluster.shell("systemctl start shoal", on: lost)
        }
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.stop(["db-3"], by: "KILL")
        try await cluster.awaitEntries(at: "db-1")
      }
    }

    @Test("the remedies in the tables work: delete a damaged map, evict a member, and start another cluster")
    func remedies() async throws {
      try await OperatedCluster.run { cluster in
        let map = "~/.local/state/shoal/state.shoal.placement"
        try await cluster.stop(Self.hosts)
        try await cluster.shell("systemctl start shoal", on: ["db-1", "db-2"])
        try await cluster.awaitEntries(at: "db-1")

        try await cluster.shell("echo rubbish > \(map); systemctl start shoal || true", on: ["db-3"])
        try await cluster.network.until("db-3 refuses the file") {
          cluster.network.log(of: "db-3").contains("state.shoal.placement is corrupt")
        }
        try await cluster.shell("rm \(map); systemctl start shoal", on: ["db-3"])
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.awaitEntries(at: "db-3")

        try await cluster.stop(["db-3"], by: "KILL")
        try await cluster.network.until("db-3 is dead") { cluster.network.log(of: "db-1").contains("member died") }
        try await cluster.shell("shoal evict db-3", on: ["db-1"])
        #expect(try cluster.network.shoal("db-1", "why", "db-3").text.contains("evicted"))

        try await cluster.stop(["db-1", "db-2"])
        try await cluster.shell(
          "rm ~/.local/state/shoal/state; sed -i 's/^join-only: true/cluster: other/' agent.yaml", on: ["db-1", "db-2"])
        try await cluster.shell("systemctl start shoal", on: Self.hosts)
        try await cluster.network.until("the clusters stay apart") {
          cluster.network.living(at: "db-1") == 2 && cluster.network.log(of: "db-3").contains("different cluster name")
        }
        // The new cluster needs its three voters once.
        try await cluster.stop(["db-3"])
        try await cluster.shell(
          "rm ~/.local/state/shoal/state; sed -i 's/^join-only: true/cluster: other/' agent.yaml; systemctl start shoal",
          on: ["db-3"])
        try await cluster.awaitEntries(at: "db-1")
      }
    }
  }
}
