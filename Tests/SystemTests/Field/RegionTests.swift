import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

extension FieldTests {
  /// Real agents with the default timings in three regions, whose round trips are 80, 150 and 220 ms.
  @Suite(.enabled(if: FieldNetwork.hasTaps, "this user cannot make tap devices")) struct RegionTests {
    private static let regions = ["eu-west", "us-east", "ap-south"]
    private static let names = ["eu", "us", "ap"].map { region in (1...3).map { "\(region)\($0)" } }
    private static let all = names.flatMap(\.self)

    private static func start(in network: FieldNetwork, _ options: [String]) async throws {
      for (number, name) in all.enumerated() { try network.addMachine(name, "10.77.0.\(number + 1)") }
      try network.divide(into: names, latencies: [[0, 40, 75], [40, 0, 110], [75, 110, 0]])
      for (number, name) in all.enumerated() {
        let own = ["--tag", "region=\(regions[number / 3])", "--seed", FieldNetwork.seed]
        try network.startAgent(on: name, own + options, preset: "lan")
      }
      try await network.until("all see all") { all.allSatisfy { network.living(at: $0) == 9 } }
    }

    @Test("a crash, a cut uplink and a lost region, as the command line, the log and the page tell them")
    func nineAgents() async throws {
      try await FieldNetwork.run { network in
        let stores = [
          "--copies", "2", "--store-limit", "16", "--partitions", "8", "--store-home", "orders=bound:eu-west",
        ]
        // The timeout leaves a slow machine time to look at the cut before the region is given up.
        try await Self.start(in: network, stores + ["--cross-region-timeout", "20"])
        try await network.until("all is well") { Self.all.allSatisfy { network.isHealthy($0) } }
        try await network.until("all round trips are measured") {
          let text = try network.shoal("eu1", "rtt", "--json").text
          let places = (try? ReportCoding.decode(RoundTripMatrix.self, from: Data(text.utf8)))?.places ?? []
          return places.count == 3 && !places.flatMap(\.milliseconds).contains(nil)
        }
        let answer = try network.shoal("eu1", "rtt", "--json")
        let matrix = try ReportCoding.decode(RoundTripMatrix.self, from: Data(answer.text.utf8))
        #expect(answer.isSuccess && matrix.places.map(\.title) == ["ap-south", "eu-west", "us-east"])
        for (place, least) in zip(matrix.places, [[0.0, 150, 220], [150, 0, 80], [220, 80, 0]]) {
          #expect(zip(place.milliseconds, least).allSatisfy { $0 ?? -1 >= $1 }, "\(place)")
        }
        #expect(try network.shoal("ap1", "set", "orders", "7", "paid").isSuccess)
        #expect(try network.shoal("us1", "get", "orders", "7", "--nearest").text == "paid")
        #expect(try network.shoal("us1", "placement").text.contains("2 more bound to eu-west, for orders"))
        let browser = try await Browser.start(on: "eu1", in: network)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#rtt", says: "to ap-south")

        try network.setUplink(of: 1, isUp: false)
        try await browser.until("#findings", says: "eu-west cannot reach us-east.")
        try await browser.until("#cards", says: "3 members of region us-east")
        #expect(try network.shoal("eu2", "set", "orders", "8", "open").isSuccess)
        try network.setUplink(of: 1, isUp: true)
        try await network.until("all is well again") {
          Self.all.allSatisfy { network.isHealthy($0) }
        }
        #expect(network.log(of: "eu1").ranges(of: "eu-west cannot reach us-east").count == 1)
        #expect(!Self.all.contains { network.log(of: $0).contains("member died") })

        try network.on("ap3", "ip link set eth0 down")
        try await network.until("all know of the crash") {
          Self.all.dropLast().allSatisfy { network.living(at: $0) == 8 }
        }
        #expect(try network.shoal("eu1", "why", "ap3").text.contains(/ap[12]/))

        for name in Self.names[1] { try network.on(name, "ip link set eth0 down") }
        try await network.until("the matrix shows the gap") { try network.shoal("eu1", "rtt").text.contains("none") }
        try await network.until("the region is given up") { ["eu1", "ap1"].allSatisfy { network.living(at: $0) == 5 } }
        #expect(
          try network.shoal("ap1", "status").text.contains("ap-south cannot reach us-east. The 3 members there were"))
        #expect(try network.shoal("eu1", "why", "us2").text.contains("no member of its region answered"))
        let rest = try network.shoal("eu1", "rtt")
        #expect(!rest.isSuccess && rest.text.contains("Declared dead: us-east."), "\(rest.text)")
        try await browser.until("#cards", says: "3 members of region us-east")
        #expect(
          try network.shoal("eu1", "placement", "7", "--store", "orders").text.contains(
            /which eu. .* replicas are on eu/)
        )
        network.signal("eu3", SIGTERM)
        try await network.until("the last two members of eu-west are needed") {
          try network.shoal("eu1", "safe", "eu2").text.contains("stores are pinned to the region eu-west")
        }
        #expect(try browser.consoleErrors().isEmpty)
      }
    }
  }
}

extension FieldTests.UpgradeTests {
  @Test("members of both releases with region tags are one cluster, and learn of each other's changes and crashes")
  func regions() async throws {
    let former = try #require(BuiltPrograms.lastRelease)
    try await FieldNetwork.run { network in
      let names = (1...6).map { "n\($0)" }
      for (number, name) in names.enumerated() {
        try network.addMachine(name, "10.77.0.\(number + 1)")
        let options = ["--tag", "region=r\(number / 2)", "--tag", "zone=z\(number % 2)", "--seed", FieldNetwork.seed]
        try network.startAgent(on: name, options, program: number % 2 == 0 ? former : BuiltPrograms.shoal)
      }
      try await network.until("all see all") { names.allSatisfy { network.living(at: $0) == 6 } }
      for name in ["n1", "n4"] { #expect(try network.shoal(name, "tags", "news=from-\(name)").isSuccess) }
      try await network.until("all know both changes") {
        try names.allSatisfy { try network.shoal($0, "members", "--json").text.ranges(of: "from-n").count == 2 }
      }
      for name in ["n3", "n6"] { try network.on(name, "ip link set eth0 down") }
      try await network.until("all know of both crashes") {
        ["n1", "n2", "n4", "n5"].allSatisfy { network.living(at: $0) == 4 }
      }
    }
  }
}
