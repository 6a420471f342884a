import Foundation
import Programs
import TestSupport
import Testing

/// An agent's files, as an operator moves them.
@Suite(.timeLimit(.minutes(5))) struct DataFolderTests {
  /// Runs a script beside an agent, and stops that gracefully. The script calls `$0`, and retries until stores answer.
  private func run(_ script: String, files: String, signal: String = "TERM", in folder: String) async throws
    -> FinishedProgram
  {
    let lines = """
      rm -f log; : > log
      $0 agent --name a --insecure --bind 127.0.0.1:0 --admin 127.0.0.1:0 --expected-size 1 --copies 1 \\
        --partitions 4 --store-limit 8 \(files) 2> log &
      until port=$(ls shoal 2> /dev/null | sed -n 's/admin-\\(.*\\).token$/\\1/p'); [ -n "$port" ]; do
        kill -0 $! || { cat log; exit 1; }; sleep 0.1
      done
      export SHOAL_ADMIN=127.0.0.1:$port
      until $0 set warm up 1 2> /dev/null; do kill -0 $! || exit 1; sleep 0.1; done
      \(script)
      \(signal == "KILL" ? "kill -KILL $!; wait; rm shoal/*" : "kill $!; wait $!")
      """
    return try await FinishedProgram.run(
      ["/bin/sh", "-c", "cd $XDG_STATE_HOME\n" + lines, BuiltPrograms.shoal],
      environment: ["XDG_STATE_HOME": folder, "HOME": folder, "PATH": "/usr/bin:/bin"])
  }

  @Test("--data-dir creates its folder, and after a graceful stop the state and store files have all entries")
  func moved() async throws {
    try await withFolder { folder in
      let first = try await run("$0 set orders 7 apple", files: "--data-dir '~/var/old'", in: folder)
      try #require(first.isSuccess, "\(first)")
      // Apple's SQLite keeps the log's file at a close, although all entries are in the store file.
      #if !canImport(Darwin)
      #expect(!FileManager.default.fileExists(atPath: folder + "/var/old/entries-wal"))
      #endif
      for name in ["state", "entries"] {
        try FileManager.default.copyItem(atPath: "\(folder)/var/old/\(name)", toPath: "\(folder)/\(name)")
      }
      let second = try await run("$0 get orders 7", files: "--state state --store-file entries", in: folder)
      #expect(second.isSuccess && second.text.contains("apple"), "\(second)")
    }
  }

  @Test(
    "files that were copied without the log after a crash report a loss",
    arguments: ["state entries", "state* entries"])
  func crashed(copied: String) async throws {
    try await withFolder { folder in
      let first = try await run("$0 set orders 7 apple", files: "--data-dir old", signal: "KILL", in: folder)
      try #require(first.isSuccess, "\(first)")
      let copy = try await FinishedProgram.run(
        ["/bin/sh", "-c", "cd '\(folder)' && mkdir new && cd old && cp \(copied) ../new"],
        environment: ["PATH": "/usr/bin:/bin"])
      try #require(copy.isSuccess, "\(copy)")
      let second = try await run("$0 status; cat log", files: "--data-dir new", in: folder)
      #expect(second.text.contains("lacks its -wal file") && second.text.contains("Entries may be lost"), "\(second)")
    }
  }

  @Test("config check and detach say what is wrong with a data folder, and detach moves all stale logs")
  func advice() async throws {
    try await withFolder { folder in
      let script = """
        echo 'data-dir: log/data' > agent.yaml
        for words in 'config check agent.yaml' 'detach --data-dir data/'; do $0 $words 2>&1; done
        kill $!; wait $!
        touch data/entries-wal.stale data/entries-wal.stale.2
        for turn in 1 2; do $0 detach --data-dir data/ 2>&1; done
        ls data/entries+detached-* | grep -c stale | sed 's/$/ logs moved/'
        exit
        """
      let text = try await run(script, files: "--data-dir data", in: folder).text
      for advice in ["log is a file; name a folder", "stop that agent first", "detached already", "2 logs moved"] {
        #expect(text.contains(advice) && !text.contains("//"), "\(text)")
      }
    }
  }
}
