import FieldProgram
import Foundation
import Programs
import Testing

extension FieldTests {
  /// One cluster that is used in every way at once: over gRPC, over HTTP, by commands in a shell script, and by a Swift
  /// service.
  @Suite struct InvoiceTests {
    /// Each program takes the same lock, counts the invoices, and writes the next one. It notes in a book when it begins
    /// and when an agent has confirmed the invoice. The programs begin when the service publishes that the office is
    /// open, and end when there is an entry "closed".
    @Test(
      "four programs, each in its own way, share a lock, entries and a topic, and lose nothing when an agent is killed")
    func everyWay() async throws {
      try await FieldNetwork.run { network in
        let names = Self.agents.map(\.name)
        let token = try network.shareToken(with: names)
        for agent in Self.agents {
          try network.addMachine(agent.name, agent.address)
          try start(agent.name, token, in: network)
        }
        try await network.until("the agents are well") { names.allSatisfy(network.isHealthy) }
        try network.addMachine("office", Self.office)
        try startPrograms(token, in: network)
        let book = InvoiceBook(folder: network.folder)
        try await awaitMore(in: book, network)

        network.signal("n1", SIGKILL)
        _ = try await network.ending(of: "n1")
        try await awaitMore(in: book, network)
        try start("n1", token, in: network)
        try await network.until("the agents are well again") { names.allSatisfy(network.isHealthy) }
        try await awaitMore(in: book, network)

        try await network.until("the office is closed") {
          try network.shoal("n1", "set", "invoices", "closed", "0").isSuccess
        }
        try await network.until("all have seen all invoices") {
          InvoiceBook.ways.allSatisfy { book.entries(seenBy: $0) != nil }
        }
        #expect(try book.findings() == [])
      }
    }

    static let agents = (1...3).map { (name: "n\($0)", address: "10.77.0.\($0)") }
    /// The address of the machine on which the four programs run.
    static let office = "10.77.0.4"

    private func start(_ name: String, _ token: String, in network: FieldNetwork) throws {
      let seeds = Self.agents.filter { $0.name != name }.flatMap { ["--seed", "\($0.address):7946"] }
      try network.startAgent(
        on: name,
        [
          "--admin", "0.0.0.0:7947", "--admin-token-file", token, "--grpc", "0.0.0.0:7948", "--copies", "3",
          "--partitions", "32", "--store-limit", "16", "--expected-size", "\(Self.agents.count)", "--state",
          "\(network.folder)/\(name).state",
        ] + seeds)
    }

    /// Starts the programs in Tests/Support/Invoices, and the service.
    private func startPrograms(_ token: String, in network: FieldNetwork) throws {
      let programs = "\(FieldNetwork.project)/Tests/Support/Invoices"
      let hosts = Self.agents.map(\.address).joined(separator: " ")
      let code = "--python_out=. --grpc_python_out=. -I \(FieldNetwork.project)/Sources/ShoalGRPC shoal/v1/shoal.proto"
      for (way, command) in [
        ("python", "python -m grpc_tools.protoc \(code) && PYTHONPATH=. python \(programs)/over-grpc.py"),
        ("curl", "\(programs)/over-http.sh"), ("shell", "\(programs)/in-shell.sh"),
      ] {
        try network.startScript("export SHOAL_TOKEN_FILE=\(token); \(command) \(hosts)", on: "office", as: way)
      }
      let service = try InvoiceService.command(in: network.folder, at: Self.office, agents: Self.agents.map(\.address))
      try network.start(service, on: "office", as: "swift")
    }

    /// Waits until each program has written three more invoices.
    private func awaitMore(in book: InvoiceBook, _ network: FieldNetwork) async throws {
      let before = try book.counts()
      try await network.until("all write more invoices") {
        try zip(before, book.counts()).allSatisfy { $1 >= $0 + 3 }
      }
    }
  }
}
