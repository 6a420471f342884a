import Foundation
import Programs
import Testing

extension FieldTests {
  /// How agents start and end, and what they do when their log is not read.
  @Suite struct ProcessTests {
    @Test("an agent that is stopped while it joins says goodbye to those that know it already")
    func stoppedWhileJoining() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        try network.addMachine("job", "10.77.0.3")
        for _ in 0..<10 {
          try network.startAgent(on: "job", ["--seed", FieldNetwork.seed])
          try await network.until("it is known") { network.living(at: "n1") == 3 }
          network.signal("job", SIGTERM)
          #expect(try await network.ending(of: "job") == .success)
          // Otherwise this process could pass for the next one, which would get its signal before it has a handler.
          try await network.until("it has left") { network.living(at: "n1") == 2 }
        }
        #expect(!network.log(of: "n1").contains("member died"))
      }
    }

    @Test("SIGHUP reloads the settings of an agent without a configuration file, and does not stop it")
    func hangup() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        network.signal("n2", SIGHUP)
        try await network.until("it has reloaded") { network.log(of: "n2").contains("reloaded its settings") }
        try await network.until("it still sees both") { network.living(at: "n2") == 2 }
        #expect(!network.log(of: "n1").contains("member left"))
      }
    }

    @Test("an agent whose log nobody reads goes on")
    func stalledLog() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        try network.addMachine("n3", "10.77.0.3")
        // The pipe is never read, so it is full after a few lines.
        let pipe = StartedProgram.makePipe()
        _ = fcntl(pipe.fileHandleForWriting.fileDescriptor, 1_031, 4_096)
        try network.startAgent(
          on: "n3", ["--seed", FieldNetwork.seed, "--log-level", "trace"], log: .handle(pipe.fileHandleForWriting))
        try await network.until("it is a member") { network.living(at: "n1") == 3 }
        try network.addMachine("job", "10.77.0.4")
        for _ in 0..<15 {
          try network.startAgent(on: "job", ["--seed", FieldNetwork.seed])
          try await network.until("the job is known") { network.living(at: "n1") == 4 }
          network.signal("job", SIGTERM)
          _ = try await network.ending(of: "job")
        }
        try await network.until("n3 knows that the jobs have left") { network.living(at: "n3") == 3 }
        #expect(!network.log(of: "n1").contains("member died"))
        network.signal("n3", SIGTERM)
        #expect(try await network.ending(of: "n3") == .success)
        withExtendedLifetime(pipe) {}
      }
    }

    @Test("an agent that may open few files takes connections, and says that it lacks some")
    func fewFiles() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        try network.addMachine("n3", "10.77.0.3")
        try network.startAgent(on: "n3", ["--seed", FieldNetwork.seed], fileLimit: 24)
        try await network.until("it is a member") { network.living(at: "n1") == 3 }
        try await network.until("messages reach it") {
          try network.shoal("n1", "send", "n3", "hello", "--acknowledged").isSuccess
        }
        try await network.until("it has warned") { network.log(of: "n3").contains("open file limit is low") }
      }
    }
  }
}
