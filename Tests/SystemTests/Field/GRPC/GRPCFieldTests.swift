import Foundation
import Programs
import TestSupport
import Testing

/// Programs in Python against agents. They need what `.ci/install-field` installs, so `make field` runs them.
@Suite(.timeLimit(.minutes(5))) struct GRPCFieldTests {
  @Test("two agents carry out each call of the contract, and refuse what is wrong")
  func calls() async throws {
    try await withFolder { folder in
      let (token, reader) = (String(repeating: "t", count: 32), String(repeating: "r", count: 32))
      try "operate \(token)\nread \(reader)\nstores:mine \(reader)-of-mine\n".write(
        toFile: "\(folder)/tokens", atomically: true, encoding: .utf8)
      let options = ["--admin-token-file", "\(folder)/tokens"]
      try await AgentProcess.run(named: "a", in: "\(folder)/a", options) { a in
        try await AgentProcess.run(named: "b", in: "\(folder)/b", options + ["--seed", a.endpoint]) { b in
          _ = try await PythonProgram.run(
            try ProjectFile.text("Tests/SystemTests/Field/GRPC/calls.py"), in: folder,
            environment: [
              "SHOAL_TEST_A": a.grpc, "SHOAL_TEST_B": b.grpc, "SHOAL_TEST_TOKEN": token, "SHOAL_TEST_READER": reader,
              "SHOAL_TEST_B_PROCESS": "\(b.program.processID)",
            ])
        }
      }
    }
  }

  @Test("a removed token's streams end, a backup goes through pipes, and a page may send its own headers")
  func operations() async throws {
    try await withFolder { folder in
      let tokens = "\(folder)/tokens"
      try "\(String(repeating: "k", count: 32))\nstores:mine \(String(repeating: "r", count: 32))\n".write(
        toFile: tokens, atomically: true, encoding: .utf8)
      let options = ["--admin-token-file", tokens, "--admin-allow-origin", "https://app.example.com"]
      try await AgentProcess.run(named: "a", in: "\(folder)/a", options) { a in
        try await AgentProcess.run(named: "b", in: "\(folder)/b", options) { b in
          _ = try await PythonProgram.run(
            try ProjectFile.text("Tests/SystemTests/Field/GRPC/operations.py"), in: folder,
            environment: [
              "SHOAL_TEST_A": a.grpc, "SHOAL_TEST_ADMIN": "\(a.admin)", "SHOAL_TEST_B_ADMIN": "\(b.admin)",
              "SHOAL_TOKEN_FILE": tokens, "SHOAL": BuiltPrograms.shoal, "PATH": "/usr/bin:/bin",
            ])
        }
      }
    }
  }

  @Test("changes over gRPC, curl and the command line wait only for the copies that their confirmation names")
  func confirmation() async throws {
    try await withFolder { folder in
      let options = ["--copies", "3", "--partitions", "3"]
      try await AgentProcess.run(named: "a", in: "\(folder)/a", options) { a in
        try await AgentProcess.run(named: "b", in: "\(folder)/b", options + ["--seed", a.endpoint]) { b in
          try await AgentProcess.run(named: "c", in: "\(folder)/c", options + ["--seed", a.endpoint]) { c in
            _ = try await PythonProgram.run(
              try ProjectFile.text("Tests/SystemTests/Field/GRPC/confirmation.py"), in: folder,
              environment: [
                "SHOAL_TEST_A": a.grpc, "SHOAL_TEST_ADMIN": "\(a.admin)", "SHOAL_TEST_TOKEN_FILE": a.tokenFile,
                "SHOAL_TEST_B_PROCESS": "\(b.program.processID)", "SHOAL_TEST_C_PROCESS": "\(c.program.processID)",
                "SHOAL_TEST_PROGRAM": BuiltPrograms.shoal,
              ])
          }
        }
      }
    }
  }

  /// Debian's packages of the Go libraries, which `.ci/install-field` installs.
  private static let goLibraries = "/usr/share/gocode"

  @Test(
    "the example in Go is generated, compiled and run as GRPC.md says",
    .enabled(
      if: FileManager.default.fileExists(atPath: "\(goLibraries)/src/google.golang.org/grpc"), "there is no gRPC for Go"
    ))
  func go() async throws {
    let page = try ProjectFile.text("docs/reference/GRPC.md")
    let generate = try #require(page.firstMatch(of: /(?m)^protoc (--go_out.*)$/)).1
    var example = String(try #require(page.firstMatch(of: /```go\n([\s\S]*?)```/)).1)
    // Debian 12 has gRPC 1.33, which knows two functions of the example by their earlier names.
    if !FileManager.default.fileExists(atPath: "\(Self.goLibraries)/src/google.golang.org/grpc/credentials/insecure") {
      example.replace("\t\"google.golang.org/grpc/credentials/insecure\"\n", with: "")
      example.replace("grpc.NewClient", with: "grpc.Dial")
      example.replace("grpc.WithTransportCredentials(insecure.NewCredentials())", with: "grpc.WithInsecure()")
    }
    try await withFolder { folder in
      try await AgentProcess.run(named: "a", in: "\(folder)/a") { agent in
        try example.replacing("127.0.0.1:7948", with: agent.grpc).write(
          toFile: "\(folder)/main.go", atomically: true, encoding: .utf8)
        let script = """
          set -e
          export GO111MODULE=off CGO_ENABLED=0 GOPATH=\(folder):\(Self.goLibraries) GOCACHE=\(ProjectFile.root)/.build/field/go
          export PATH=/usr/bin:/bin PYTHONSAFEPATH=1 SHOAL_TOKEN_FILE=\(agent.tokenFile)
          mkdir -p \(folder)/src/example.com/orders && cd \(folder)/src/example.com/orders
          cp -r \(folder)/main.go \(ProjectFile.root)/Sources/ShoalGRPC/shoal .
          \(PythonProgram.python) -m grpc_tools.protoc -I . \(generate)
          gofmt -l main.go
          go build -o orders .
          until \(BuiltPrograms.shoal) set sessions user:7 blue --admin \(agent.admin) 2>/dev/null; do :; done
          mkfifo lines
          ./orders 2>lines &
          head -n 1 lines
          kill $! || true
          """
        let result = try await FinishedProgram.run(["/bin/sh", "-c", script])
        #expect(result.text.contains(/^\S+ \S+ set:.*"user:7".*"blue"/), "\(result)")
      }
    }
  }

  @Test("with the certificate of the control API, gRPC is served over TLS alone")
  func certificate() async throws {
    try await withFolder { folder in
      let certificate = ["--admin-tls-cert", "\(folder)/agent.pem", "--admin-tls-key", "\(folder)/agent.key"]
      let program = try StartedProgram(
        [
          "/bin/sh", "-c",
          "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=agent "
            + "-addext subjectAltName=IP:127.0.0.1 -keyout \(folder)/agent.key -out \(folder)/agent.pem",
        ], output: .null, errors: .null)
      try #require(await program.end() == .success)
      try await AgentProcess.run(named: "a", in: "\(folder)/a", certificate) { agent in
        let text = try await PythonProgram.run(
          """
          import grpc
          from shoal.v1 import shoal_pb2 as pb, shoal_pb2_grpc

          trust = grpc.ssl_channel_credentials(open("\(folder)/agent.pem", "rb").read())
          for channel in grpc.secure_channel("\(agent.grpc)", trust), grpc.insecure_channel("\(agent.grpc)"):
              try:
                  print(shoal_pb2_grpc.ShoalStub(channel).ListMembers(pb.ListMembersRequest()).members[0].name)
              except grpc.RpcError as error:
                  print(error.code().name)
          """, in: folder, environment: [:])
        #expect(text == "a\nUNAVAILABLE\n")
      }
    }
  }
}
