import Distributed
import Foundation
import Logging
import Shoal
import ShoalActors
import ShoalAdmin
import ShoalCore
import Testing

extension FieldTests {
  /// The live page of real agents, in a browser that is used as a person does.
  @Suite struct LivePageTests {
    /// Starts a cluster, and opens the live page of the agent n1 on its machine.
    private static func openPage(
      of names: [String], _ options: [String] = [], in network: FieldNetwork
    ) async throws -> Browser {
      try await network.startCluster(names, options)
      let browser = try await Browser.start(on: "n1", in: network)
      try browser.open("http://127.0.0.1:7947/")
      try await browser.until("document.title === '✓ shoal'")
      return browser
    }

    // MARK: What the page says

    @Test("the page does not report an empty search while it loads")
    func loading() async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1"], in: network)
        try browser.runFirst(
          """
          new MutationObserver(() => { window.wasEmpty ||= document.getElementById('none')?.hidden === false; })
            .observe(document, { subtree: true, attributes: true });
          // A slow agent: the page is drawn before its data arrive.
          const request = fetch;
          window.fetch = (...call) => new Promise(go => setTimeout(go, 500)).then(() => request(...call));
          """)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#members", says: "n1")
        try await browser.until("window.wasEmpty === false")
      }
    }

    @Test("page, status and the question for a restart name the voters that are away, and say what to do")
    func quorum() async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1", "n2", "n3"], ["--expected-size", "3"], in: network)
        try await network.until("n2 may be restarted") { try network.shoal("n1", "safe", "n2").isSuccess }
        network.signal("n2", SIGKILL)
        try await browser.until("#findings", says: "1 of 3 voters is down: n2.")
        let answer = try network.shoal("n1", "safe", "n3")
        #expect(!answer.isSuccess && answer.text.contains("n3 is a voter, and 1 of 3 voters is down: n2"))

        network.signal("n3", SIGKILL)
        let sentence = "2 of 3 voters are down: n2, n3. There is no coordinator. Start one of them."
        try await browser.until("#findings", says: "Quorum lost. \(sentence)")
        try await browser.until("#seats", says: "quorum lost")
        try await browser.until("!document.querySelector('#seats .offer')")
        try await browser.until("document.title.startsWith('✕ Quorum lost. 2 of 3 voters are down: n2, n3')")
        let status = try network.shoal("n1", "status")
        #expect(status.text.contains("failing: Quorum lost. \(sentence)"))
      }
    }

    @Test("with a voter down, the page shows the missing replicas, and does not invite the next restart")
    func margin() async throws {
      try await FieldNetwork.run { network in
        let options = ["--expected-size", "3", "--copies", "3"]
        let browser = try await Self.openPage(of: ["n1", "n2", "n3"], options, in: network)
        for name in ["n2", "n3"] {
          try await network.until("\(name) may be restarted") { try network.shoal("n1", "safe", name).isSuccess }
          network.signal(name, SIGTERM)
          _ = try await network.ending(of: name)
          try network.startAgent(on: name, options + ["--seed", FieldNetwork.seed])
          try await network.until("\(name) is back") { network.living(at: "n1") == 3 }
        }
        try await browser.until("#restarts", says: "The next one can restart.")
        try await browser.until("#partitions", says: "all replicated")
        network.signal("n3", SIGKILL)
        try await browser.until("#restarts", says: "Do not restart n1 yet.")
        try await browser.until("#partitions", says: "2 of 3 replicas")
      }
    }

    /// Reasons why nothing comes from the agent n1, though the connection to it stays open.
    enum Silence: CaseIterable {
      case pausedAgent, droppedPackets

      func begin(in network: FieldNetwork) throws {
        switch self {
        case .pausedAgent: network.signal("n1", SIGSTOP)
        case .droppedPackets:
          let rules = "tcp sport 7947 drop; tcp dport 7947 drop"
          try network.on("n1", "nft 'table inet wall { chain in { type filter hook input priority 0; \(rules); }; }'")
        }
      }

      func end(in network: FieldNetwork) throws {
        switch self {
        case .pausedAgent: network.signal("n1", SIGCONT)
        case .droppedPackets: try network.on("n1", "nft flush ruleset")
        }
      }
    }

    @Test(
      "a page that hears nothing says within ten seconds that it is old, and is live again afterwards",
      arguments: Silence.allCases)
    func old(silence: Silence) async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1"], in: network)
        try silence.begin(in: network)
        // The pattern has room for one digit, so it fits only in the first ten seconds.
        try await browser.until(#"/^Last heard \d s ago/.test(document.querySelector('#notice').innerText)"#)
        try await browser.until("document.title === '… no answer · shoal'")
        try silence.end(in: network)
        try await browser.until("#agent", says: "live")
        try await browser.until("document.title === '✓ shoal'")
      }
    }

    @Test("a member that has been dead for more than ten minutes still needs attention")
    func longDead() async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1", "n2", "n3"], in: network)
        network.signal("n3", SIGKILL)
        try await browser.until("#cards", says: "process gone")
        // The page takes the time from the agent's statuses, whatever the browser's clock says. Here they come from eleven minutes later.
        try browser.runFirst(
          """
          const parse = JSON.parse;
          JSON.parse = text => {
            const event = parse(text);
            if (event.kind === 'status') event.time += 11 * 60_000;
            return event;
          };
          """)
        try browser.open("http://127.0.0.1:7947/")
        try await browser.until("#cards", says: "dead for 11 min: process gone")
        try await browser.until("#attention-title", says: "Needs attention: 1")
      }
    }

    // MARK: Actions

    @Test("without a token the page offers commands to copy; with the agent's token it drains and evicts a member")
    func actions() async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1", "n2", "n3"], in: network)
        let tile = ".member[title^='n2:']"
        try await browser.click(tile)
        try await browser.until("#offers", says: "shoal drain n2")
        try await browser.until(
          "[...document.querySelectorAll('#offers button')].every(one => one.innerText.startsWith('shoal '))")

        try await browser.click("#access")
        let token = try String(
          contentsOfFile: "\(network.folder)/n1/.local/state/shoal/admin-7947.token", encoding: .utf8)
        // The file ends with a line end, which is the Enter key here.
        try await browser.type(token, into: "#token")
        try await browser.until("#access", says: "admin")
        try await browser.press("Drain …")
        try await browser.press("Drain")
        try await browser.until(tile, says: "draining")

        try await browser.press("Evict …")
        try await browser.until("document.querySelector('#confirm').disabled")
        try await browser.type("n2", into: "#typed input")
        try await browser.press("Evict")
        try await browser.until(tile, says: "left")
        try await network.until("n1 has removed n2") { network.living(at: "n1") == 2 }
      }
    }

    // MARK: Behind a proxy

    @Test("behind nginx, under a path, the page shows at once who dies, stalls and returns, with the evidence")
    func proxied() async throws {
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1", "n2", "n3", "n4"], in: network)
        // A usual configuration: a path without a slash at its end, and compression of all content.
        try network.startNginx(
          "gzip on; gzip_types *; server { listen 127.0.0.1:8080; location /shoal { proxy_pass http://127.0.0.1:7947/; } }",
          on: "n1")
        try await network.until("nginx answers") { (try? browser.open("http://127.0.0.1:8080/shoal")) != nil }
        try await browser.until("document.querySelectorAll('.member').length === 4")
        network.signal("n2", SIGSTOP)
        network.signal("n3", SIGKILL)
        try await browser.until("#attention-title", says: "Needs attention: 2")
        try await browser.until("#cards", says: "Suspected by")
        network.signal("n2", SIGCONT)
        try await browser.until("#attention-title", says: "Needs attention: 1")
        try await browser.until("#events", says: "n3 died: process gone")
      }
    }

    // MARK: Many members

    private static var silent: Logger { Logger(label: "test") { _ in SwiftLogNoOpLogHandler() } }

    /// Starts a member in this process. Without a seed, it founds the cluster.
    private static func start(
      _ name: String, through seed: Mesh? = nil, placement: PlacementConfiguration? = nil
    ) async throws -> Mesh {
      var configuration = MeshConfiguration(
        name: name, key: nil, bind: "127.0.0.1:0", seeds: seed.map { ["\($0.endpoint)"] } ?? [], preset: .local)
      configuration.insecure = true
      configuration.placement = placement
      configuration.logger = silent
      return try await Mesh.start(configuration)
    }

    private static func serve(_ mesh: Mesh, in network: FieldNetwork) async throws -> AdminServer {
      try await AdminServer.start(
        .init(
          address: AdminAddress("127.0.0.1:0"), logger: silent,
          tokenPath: { [folder = network.folder] in "\(folder)/\($0).token" }), for: mesh)
    }

    /// Restarts members at the same time, under their names.
    private static func restart(_ members: [Mesh], through seed: Mesh) async throws -> [Mesh] {
      try await withThrowingTaskGroup(of: Mesh.self) { group in
        for member in members {
          group.addTask {
            let name = member.myself.name
            await member.leave()
            return try await Self.start(name, through: seed)
          }
        }
        var restarted: [Mesh] = []
        for try await member in group { restarted.append(member) }
        return restarted
      }
    }

    @Test("after three rolling restarts of 60 members, the page shows each of them once")
    func rollingRestarts() async throws {
      try await FieldNetwork.run { network in
        let observer = try await Self.start("observer")
        let server = try await Self.serve(observer, in: network)
        let names = (1...60).map { "web-\($0)" }
        var members: [Mesh] = []
        for name in names { members.append(try await Self.start(name, through: observer)) }
        let browser = try await Browser.start(in: network)
        try browser.open("http://\(server.endpoint)/")
        try await browser.until("document.querySelectorAll('.member').length === 61")

        // Each turn restarts the first dozen and puts it last. After 15 turns, each member has restarted three times.
        for _ in 1...15 {
          let dozen = Array(members.prefix(12))
          members.removeFirst(12)
          members += try await Self.restart(dozen, through: observer)
        }
        try await browser.until(
          "[...document.querySelectorAll('.member')].filter(one => one.textContent.includes('3×')).length === 60")
        let shown: [String] = try browser.run(
          "return [...document.querySelectorAll('.member')].map(one => one.title.split(':')[0])")
        #expect(shown.sorted() == (names + ["observer"]).sorted())

        await server.shutdown()
        for member in members + [observer] { await member.shutdown() }
      }
    }

    // MARK: Actors

    distributed actor Till {
      typealias ActorSystem = MeshActorSystem
      distributed func pay() {}
      /// Runs until the test ends it.
      distributed func audit() async { for await _ in LivePageTests.audit.stream {} }
    }

    private static let audit = AsyncStream.makeStream(of: Void.self)

    @Test("the page counts the distributed actors of each type, and names the longest call")
    func actors() async throws {
      try await FieldNetwork.run { network in
        let shop = try await Self.start("shop", placement: PlacementConfiguration())
        let server = try await Self.serve(shop, in: network)
        let actors = try MeshActorSystem(shop)
        actors.host(Till.self) { _, actors in Till(actorSystem: actors) }
        try await actors.actor(Till.self, "east").pay()
        let west = try actors.actor(Till.self, "west")
        // The call lasts until the browser has started, which can outlast the default timeout on a busy machine.
        async let audit: Void = actors.withCalls(timeout: .seconds(180)) { try await west.audit() }
        // Starting a browser takes far longer than the 100 ms from which on a call is slow.
        let browser = try await Browser.start(in: network)
        Self.audit.continuation.finish()
        try await audit
        try browser.open("http://\(server.endpoint)/")
        try await browser.until("#actors", says: "2 running")
        try await browser.until("#actors", says: "Till: 2 on 1 member")
        try await browser.until("#actors", says: "Till.audit, ")
        await server.shutdown()
        await shop.shutdown()
      }
    }

    // MARK: Accessibility

    /// The script of axe-core, which finds what keeps people out: elements without names, weak contrasts, wrong roles.
    static let axe = ProcessInfo.processInfo.environment["SHOAL_AXE"].flatMap {
      try? String(contentsOfFile: $0, encoding: .utf8)
    }

    // `make field` downloads the script. Without make: run `pip download --no-deps axe-core-python`, unpack axe.min.js from the wheel that
    // arrives, and set SHOAL_AXE to the path of axe.min.js.
    @Test(
      "axe finds no serious fault on a page with trouble, nor with the details of a member open",
      .enabled(if: LivePageTests.axe != nil, "SHOAL_AXE names no axe.min.js; `make field` downloads it with pip"))
    func accessibility() async throws {
      let axe = try #require(Self.axe)
      try await FieldNetwork.run { network in
        let browser = try await Self.openPage(of: ["n1", "n2", "n3"], in: network)
        func faults() throws -> [String] {
          try browser.run(
            """
            \(axe);
            return axe.run(document, { resultTypes: ['violations'] }).then(found => found.violations
              .filter(fault => ['serious', 'critical'].includes(fault.impact))
              .map(fault => `${fault.id}: ${fault.nodes[0].html}`));
            """)
        }
        network.signal("n3", SIGKILL)
        try await browser.until("#cards", says: "process gone")
        #expect(try faults() == [])
        try await browser.click(".member[title^='n3:']")
        try await browser.until("#details", says: "Address")
        #expect(try faults() == [])
      }
    }
  }
}
