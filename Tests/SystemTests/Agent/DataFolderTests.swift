import Foundation
import Programs
import TestSupport
import Testing

/// An agent's files, as an operator moves them.
@Suite(.timeLimit(.minutes(5))) struct DataFolderTests {
  /// Runs a script beside an agent, and stops that gracefully. The script calls `$0`, and retries until stores answer.
  private func run(_ script: String, files: String, in folder: String) async throws -> FinishedProgram {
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
      kill $!; wait $!
      """
    return try await FinishedProgram.run(
      ["/bin/sh", "-c", "cd $XDG_STATE_HOME\n" + lines, BuiltPrograms.shoal],
      environment: ["XDG_STATE_HOME": folder, "PATH": "/usr/bin:/bin"])
  }

  @Test("--data-dir creates its folder, and after a graceful stop the state and store files have all entries")
  func moved() async throws {
    try await withFolder { folder in
      let first = try await run("$0 set orders 7 apple", files: "--data-dir var/old", in: folder)
      try #require(first.isSuccess, "\(first)")
      #expect(!FileManager.default.fileExists(atPath: folder + "/var/old/entries-wal"))
      for name in ["state", "entries"] {
        try FileManager.default.copyItem(atPath: "\(folder)/var/old/\(name)", toPath: "\(folder)/\(name)")
      }
      let second = try await run("$0 get orders 7", files: "--state state --store-file entries", in: folder)
      #expect(second.isSuccess && second.text.contains("apple"), "\(second)")
    }
  }
}
