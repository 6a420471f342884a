import Programs
import TestSupport
#if os(Linux)
import Foundation
import Testing

/// Code that only older systems compile.
struct OldSystemTests {
  @Test("before glibc 2.34, a command that names seeds inherits no files either")
  func inheritance() async throws {
    let module = ProjectFile.root + "/Sources/CResolver"
    let program = """
      #include <fcntl.h>
      #include <unistd.h>
      #include "CResolver.h"
      int main(void) {
        int output, count;
        char text[4096];
        if (open("/dev/zero", O_RDONLY) < 0 || shoal_start_shell("ls -l /proc/self/fd", &output) < 0) return 1;
        while ((count = read(output, text, sizeof text)) > 0) write(STDOUT_FILENO, text, count);
      }
      """
    try await withFolder { folder in
      try program.write(toFile: "\(folder)/main.c", atomically: true, encoding: .utf8)
      let build = try await FinishedProgram.run(
        [
          "/usr/bin/env", "clang", "-Werror", "-DSHOAL_HAS_CLOSEFROM=0", "-I\(module)/include", "\(module)/shell.c",
          "\(folder)/main.c", "-o", "\(folder)/main",
        ], environment: ProcessInfo.processInfo.environment)
      try #require(build.status == 0, "\(build.errors)")
      let files = try await FinishedProgram.run(["\(folder)/main"]).text
      #expect(files.contains("1 -> pipe:") && !files.contains("/dev/zero"), "\(files)")
    }
  }
}
#endif
