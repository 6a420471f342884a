import Testing

extension FieldTests {
  /// Addresses that come late, change, or are wrong.
  @Suite struct AddressTests {
    @Test("an agent that starts before its machine has a network joins when it is there")
    func lateNetwork() async throws {
      try await FieldNetwork.run { network in
        try await network.startCluster(["n1", "n2"])
        try network.addMachine("late")
        try network.startAgent(on: "late", ["--seed", FieldNetwork.seed])
        try await network.until("it says why it has not joined") {
          try network.shoal("late", "members").text.contains("has not joined its cluster yet")
        }
        try network.plug("late", "10.77.0.9")
        try await network.until("all see all") { ["n1", "n2", "late"].allSatisfy { network.living(at: $0) == 3 } }
        #expect(try network.shoal("n1", "members").text.contains("10.77.0.9:7946"))
      }
    }

    @Test("a machine that gets another address stays in the cluster under it, and events name its former address")
    func change() async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        try await network.startCluster(names, ["--grpc", "127.0.0.1:7948"])
        _ = try await PythonProgram.run("", in: network.folder, environment: [:])
        let watch = """
          import grpc
          from shoal.v1 import shoal_pb2 as pb, shoal_pb2_grpc as calls
          for event in calls.ShoalStub(grpc.insecure_channel('127.0.0.1:7948')).WatchEvents(pb.WatchEventsRequest()):
              print(event)
          """
        try network.startScript(
          "cd \(network.folder) && exec \(PythonProgram.python) -u -c \"\(watch)\"", on: "n1", as: "grpc")
        try network.start(["curl", "--silent", "--no-buffer", "http://127.0.0.1:7947/v1/events"], on: "n1", as: "http")
        try await network.until("both watch") { ["grpc", "http"].allSatisfy { network.log(of: $0).contains("n3") } }
        // The new address is in another subnet. The kernel deletes all other addresses of a subnet together with the first one.
        try network.on("n3", "ip address add 10.77.0.33/25 dev eth0 && ip address del 10.77.0.3/24 dev eth0")
        try await network.until("it is reached at its new address") {
          try names.allSatisfy { network.living(at: $0) == 3 }
            && network.shoal("n1", "members").text.contains("10.77.0.33:7946")
        }
        try await network.until("the events name the former address") {
          network.log(of: "grpc").contains(#"former_address: "10.77.0.3:7946""#)
            && network.log(of: "http").contains(#""formerAddress":"10.77.0.3:7946""#)
        }
      }
    }

    @Test(
      "an agent that is not reached at its address is told so, and harms nobody",
      arguments: ["203.0.113.5:7946", "10.77.0.255:7946", "10.77.0.2:7946"])
    func wrong(address: String) async throws {
      try await FieldNetwork.run { network in
        let names = ["n1", "n2", "n3"]
        try await network.startCluster(names)
        try network.addMachine("wrong", "10.77.0.7")
        try network.startAgent(on: "wrong", ["--seed", FieldNetwork.seed, "--advertise", address])
        try await network.until("it learns that it is not reached, and what to set") {
          let log = network.log(of: "wrong")
          return log.contains("does not reach this node at \(address)") && log.contains("--advertise")
        }
        #expect(names.allSatisfy { network.living(at: $0) == 3 })
      }
    }
  }
}
