import Foundation
import Programs
import Testing

extension FieldTests {
  /// Systems that refuse what Linux allows, as Darwin and gVisor do. A preloaded library plays the refusals.
  @Suite struct RestrictedSystemTests {
    /// Refuses the call that the variable REFUSED names.
    private static let library = """
      #define _GNU_SOURCE
      #include <dlfcn.h>
      #include <errno.h>
      #include <netinet/in.h>
      #include <netinet/tcp.h>
      #include <stdlib.h>
      #include <string.h>

      static int refuses(const char *name) { return strcmp(getenv("REFUSED"), name) == 0; }

      int setsockopt(int socket, int level, int name, const void *value, socklen_t size) {
        struct sockaddr_storage peer;
        socklen_t length = sizeof peer;
        int isConnected = getpeername(socket, (struct sockaddr *)&peer, &length) == 0;
        if (level == IPPROTO_TCP && name == TCP_MAXSEG && refuses("TCP_MAXSEG")) return errno = EINVAL, -1;
        if (level == IPPROTO_TCP && name == TCP_NODELAY && isConnected && refuses("TCP_NODELAY")) return errno = EINVAL, -1;
        return ((typeof(setsockopt) *)dlsym(RTLD_NEXT, "setsockopt"))(socket, level, name, value, size);
      }

      // Swift's runtime cannot do without the file of the arguments.
      int open(const char *path, int flags, int mode) {
        int isOptional = !strncmp(path, "/sys/", 5) || (!strncmp(path, "/proc/self/", 11) && !strstr(path, "cmdline"));
        if (isOptional && refuses("open")) return errno = ENOENT, -1;
        return ((typeof(open) *)dlsym(RTLD_NEXT, "open"))(path, flags, mode);
      }

      #define OPTIONAL(call) int call(long a, long b, long c, long d, long e) { \\
        if (refuses(#call)) return errno = ENOSYS, -1; \\
        return ((int (*)(long, long, long, long, long))dlsym(RTLD_NEXT, #call))(a, b, c, d, e); \\
      }
      OPTIONAL(mlock) OPTIONAL(madvise) OPTIONAL(setrlimit) OPTIONAL(getifaddrs) OPTIONAL(prctl)
      """

    @Test(
      "agents at the default address join and exchange a message without an optional call, or without files in /proc/self",
      arguments: ["TCP_MAXSEG", "TCP_NODELAY", "mlock", "madvise", "setrlimit", "getifaddrs", "prctl", "open"])
    func refused(_ call: String) async throws {
      try await FieldNetwork.run { network in
        let (folder, agent) = (network.folder, "\(network.folder)/agent")
        try Self.library.write(toFile: "\(folder)/refuse.c", atomically: true, encoding: .utf8)
        let start = "env REFUSED=\(call) LD_PRELOAD='\(folder)/refuse.so'"
        try "#!/bin/sh\nexec \(start) '\(BuiltPrograms.shoal)' \"$@\"\n".write(
          toFile: agent, atomically: true, encoding: .utf8)
        let build = try await FinishedProgram.run(
          ["/bin/sh", "-c", "cd '\(folder)' && chmod +x agent && clang -shared -fPIC -o refuse.so refuse.c"],
          environment: ProcessInfo.processInfo.environment)
        try #require(build.isSuccess, "\(build.errors)")
        for number in 1...2 {
          try network.addMachine("n\(number)", "10.77.0.\(number)")
          try network.startAgent(on: "n\(number)", number == 1 ? [] : ["--seed", FieldNetwork.seed], program: agent)
          try await network.until("n\(number) is a member") { network.living(at: "n\(number)") == number }
        }
        try network.startScript("shoal listen", on: "n1", as: "listener")
        try await network.until("a message arrives") {
          _ = try network.shoal("n2", "send", "n1", "hello")
          return network.log(of: "listener").contains("hello")
        }
      }
    }

    @Test("without /proc, a command says that it needs it")
    func withoutProc() async throws {
      let script = #"mount -t tmpfs none /proc && exec "$0" agent --insecure"#
      let result = try await FinishedProgram.run(
        ["/usr/bin/unshare", "--mount", "--net", "sh", "-c", script, BuiltPrograms.shoal],
        environment: ["PATH": "/usr/bin:/bin"])
      #expect(result.status == 1 && result.errors.contains("needs /proc"), "\(result)")
    }
  }
}
