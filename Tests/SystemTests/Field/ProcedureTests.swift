import Foundation
import Testing

extension DataFieldTests {
  /// The procedures of OPERATIONS.md and RECOVERY.md, run from the text of these pages.
  ///
  /// `UpgradeTests` changes between two real releases, and `RecoveryTests` has the steps after a loss of entries.
  @Suite struct ProcedureTests {
    private static let hosts = OperatedCluster.hosts
    /// Leaves a machine as it was before its first start.
    private static let wipe = "find ~/.local/state/shoal -type f ! -name cluster.key -delete"

    @Test("every section with commands has a test here")
    func coverage() throws {
      let tests = try String(contentsOfFile: #filePath, encoding: .utf8)
      let procedures = try ["operations/OPERATIONS", "operations/RECOVERY", "operations/TROUBLESHOOTING"].flatMap {
        page in
        try OperatedCluster.sections(of: page).filter { $0.value.contains("```") }.keys
      }
      #expect(procedures.count > 5)
      // Every test begins with "Three machines".
      #expect(procedures.filter { !tests.contains("\"\($0)\"") } == [])
    }

    @Test("a rolling upgrade restarts every agent, and can switch the cluster to TCP")
    func upgrade() async throws {
      try await OperatedCluster.run { cluster in
        for host in Self.hosts { try cluster.configure(host) { $0 + "transport: tcp\n" } }
        try await cluster.follow("Upgrade a cluster", in: "operations/OPERATIONS", on: ["db-1"])
        try await cluster.shell(#"grep -q shoal.deb installed; [ -z "$(ss -Hlun)" ]"#, on: Self.hosts)
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.awaitEntries(at: "db-2")
      }
    }

    @Test("after a key rotation, a member that was down joins again with a copy of the new key")
    func rotation() async throws {
      try await OperatedCluster.run { cluster in
        try await cluster.stop(["db-3"])
        try await cluster.network.until("db-3 has left") { cluster.network.living(at: "db-1") == 2 }
        let id = "| grep -oE '\\b[0-9a-f]{8}\\b'"
        let steps = try OperatedCluster.blocks("sh", under: "Rotate the key", in: "operations/OPERATIONS").joined()
          .replacing("OLD-ID", with: "$old").replacing("NEW-ID", with: "$(shoal keys \(id) | grep -v $old | head -1)")
        try await cluster.shell("old=$(shoal keys \(id) | head -1)\n\(steps)", on: ["db-1"])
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
    }

    @Test("an agent of a former cluster is refused until it is detached, and its files are kept")
    func detach() async throws {
      try await OperatedCluster.run { cluster in
        try await cluster.shell("shoal detach agent.yaml 2>&1 | grep 'in use by another process'", on: ["db-3"])
        try await cluster.stop(Self.hosts)
        for host in Self.hosts {
          try cluster.configure(host) { $0.replacing("expected-size: 3", with: "expected-size: 2") }
        }
        try await cluster.shell("\(Self.wipe); systemctl start shoal", on: ["db-1", "db-2"])
        try await cluster.awaitHealth(of: ["db-1", "db-2"])
        try await cluster.shell("systemctl start shoal; shoal status | grep 'shoal detach'", on: ["db-3"])
        try await cluster.network.until("db-1 names the foreign agent") {
          try cluster.network.shoal("db-1", "status").text.contains(/another cluster.*10\.0\.0\.7/)
        }
        try await cluster.follow("Move an agent to another cluster", in: "operations/OPERATIONS", on: ["db-3"])
        try await cluster.shell(
          "cd .local/state/shoal; grep clusterUID state+detached-*/state; cat entries+detached-*/* | grep -aq Grüße; systemctl start shoal",
          on: ["db-3"])
        try await cluster.network.until("db-3 has joined, and none of its entries with it") {
          try cluster.network.living(at: "db-3") == 3
            && cluster.network.shoal("db-3", "set", "box", "new", "1").isSuccess
            && !cluster.network.shoal("db-3", "entries", "box").text.contains("key-1")
        }
      }
    }

    @Test("a restored backup has every earlier write and no later one; damaged files and full stores are refused")
    func backup() async throws {
      try await OperatedCluster.run { cluster in
        try await cluster.follow("Back up", in: "operations/RECOVERY", on: ["db-1"])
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
        try await cluster.stop(Self.hosts)
        try await cluster.shell("\(Self.wipe); systemctl start shoal", on: Self.hosts)
        try await cluster.awaitHealth(of: Self.hosts)
        try await cluster.follow("Restore", in: "operations/RECOVERY", on: ["db-1"])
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

        try await cluster.follow("Recover from a lost quorum", in: "operations/RECOVERY", on: ["db-3"])
        try await cluster.awaitEntries(at: "db-3")
        if circumstances != "random names" {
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
          "rm ~/.local/state/shoal/state; echo 'cluster: other' >> agent.yaml", on: ["db-1", "db-2"])
        try await cluster.shell("systemctl start shoal", on: Self.hosts)
        try await cluster.network.until("the clusters stay apart") {
          cluster.network.living(at: "db-1") == 2 && cluster.network.log(of: "db-3").contains("different cluster name")
        }
        // The new cluster needs its three voters once.
        try await cluster.stop(["db-3"])
        try await cluster.shell(
          "rm ~/.local/state/shoal/state; echo 'cluster: other' >> agent.yaml; systemctl start shoal", on: ["db-3"])
        try await cluster.awaitEntries(at: "db-1")
      }
    }
  }
}
