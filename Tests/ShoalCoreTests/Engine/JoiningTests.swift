import ShoalCore
import Testing

/// How long a newcomer waits for seeds that do not answer.
@Suite("Joining")
struct JoiningTests {
  private static let seed = SeedAddress.endpoint(Endpoint(v4: 0x0A00_0002, port: 1))

  private func closed(by node: borrowing LoneNode) -> Int {
    node.actions.count { if case .close = $0 { true } else { false } }
  }

  @Test("after each round in which time ran out, an answer is waited for twice as long, four times at most")
  func patience() {
    var node = LoneNode(name: "me", seed: 1, seeds: [Self.seed])
    var waits: [Int] = []
    while waits.count < 5 {
      while node.dialled.isEmpty { node.advance(by: .milliseconds(100)) }
      let start = node.now.monotonic
      while closed(by: node) == 0 { node.advance(by: .milliseconds(100)) }
      waits.append(Int((node.now.monotonic.since(start) + .milliseconds(500)) / .seconds(1)))
      node.clear()
    }
    #expect(waits == [5, 10, 20, 20, 20])
  }

  @Test("of a long list of seeds, sixteen are dialled at once, and the others later")
  func batches() {
    let seeds = (0..<100).map { SeedAddress.endpoint(Endpoint(v4: 0x0A00_0100 + $0, port: 1)) }
    var node = LoneNode(name: "me", seed: 1, seeds: seeds)
    #expect(node.dialled.count == 16)
    node.advance(by: .seconds(2))
    #expect(node.dialled.count == 100)
  }

  @Test("a process whose seed is silent also dials its former peers")
  func formerPeers() {
    var node = LoneNode(name: "me", seed: 1, seeds: [Self.seed], formerPeers: [Endpoint(v4: 0x0A00_0003, port: 1)])
    node.advance(by: .milliseconds(1))
    #expect(node.dialled.count == 2)
  }

  @Test(
    "a member looks for lost seeds again within the longest wait, whatever its probe period, but not before its dials have ended",
    arguments: [(1, 30_000), (60, 30_000), (60, 60), (1, 10)])
  func lostSeeds(probeSeconds: Int, longestWaitMilliseconds: Int) {
    var configuration = CoreConfiguration.lan
    configuration.detection.probeInterval = .seconds(probeSeconds)
    configuration.membership.joinRetryInterval = .milliseconds(10)
    configuration.membership.joinRetryLimit = .milliseconds(longestWaitMilliseconds)
    // The seed's name leads to this member itself at first, so that it founds the cluster.
    var node = LoneNode(name: "me", seed: 1, configuration: configuration, seeds: [.host("seed", port: 1)])
    node.resolve(to: [node.engine.myself.endpoint])
    #expect(node.events.contains { if case .admitted(_, founded: true) = $0 { true } else { false } })

    var starts: [Instant] = []
    while starts.count < 20 {
      node.clear()
      while node.lookups.isEmpty { node.advance(by: .milliseconds(100)) }
      starts.append(node.now.monotonic)
      node.resolve(to: [Endpoint(v4: 0x0A00_0002, port: 1)])
      #expect(node.dialled.count == 1)
    }
    let waits = zip(starts, starts.dropFirst()).map { $1.since($0) }
    let longest = max(.seconds(5), Nanoseconds.milliseconds(UInt64(longestWaitMilliseconds))) + .milliseconds(1_200)
    #expect(waits.allSatisfy { .seconds(5) <= $0 && $0 <= longest })
  }

  @Test(
    "a node whose seeds do not answer founds a cluster alone after the time that it was given, and without one never",
    arguments: [nil, 20])
  func foundsAlone(after seconds: Int?) {
    var configuration = CoreConfiguration.lan
    configuration.membership.foundsAloneAfter = seconds.map { .seconds($0) }
    var node = LoneNode(name: "me", seed: 1, configuration: configuration, seeds: [Self.seed])
    func isFounded() -> Bool {
      node.events.contains { if case .admitted(_, founded: true) = $0 { true } else { false } }
    }
    let start = node.now.monotonic
    while !isFounded(), node.now.monotonic.since(start) < .seconds(600) {
      for dial in node.dialled { node.lose(dial.id) }
      node.advance(by: .milliseconds(100))
    }
    let span = node.now.monotonic.since(start)
    #expect(isFounded() == (seconds != nil))
    // The member founds its cluster after the first round that ends after that time. Rounds follow each other within the longest wait.
    #expect(seconds == nil || (.seconds(20) <= span && span <= .seconds(51)))
  }

  @Test("a seed that completes the handshake, but does not decide, holds the founding back", arguments: [false, true])
  func undecided(closes: Bool) {
    var configuration = CoreConfiguration.lan
    configuration.membership.foundsAloneAfter = .seconds(1)
    var node = LoneNode(name: "me", seed: 1, configuration: configuration, seeds: [Self.seed])
    var answered: Set<StreamID> = []
    for _ in 0..<600 {
      for dial in node.dialled where answered.insert(dial.id).inserted {
        node.connect(dial.id, to: NodeID(high: 9, low: 9))
        if closes { node.lose(dial.id) }
      }
      node.advance(by: .milliseconds(100))
    }
    let hasFounded = node.events.contains { if case .admitted = $0 { true } else { false } }
    #expect(answered.count > 1 && !hasFounded)
  }

  @Test(
    "a name that does not resolve holds the founding back, for nobody knows who is behind it; a network in which nobody answers does not",
    arguments: [nil, []] as [[Endpoint]?])
  func unresolved(answer: [Endpoint]?) {
    var configuration = CoreConfiguration.lan
    configuration.membership.foundsAloneAfter = .seconds(1)
    var node = LoneNode(name: "me", seed: 1, configuration: configuration, seeds: [.host("seed", port: 1)])
    for _ in 0..<600 {
      if !node.lookups.isEmpty { node.resolve(to: answer) }
      node.advance(by: .milliseconds(100))
    }
    #expect(node.events.contains { if case .admitted = $0 { true } else { false } } == (answer != nil))
  }

  @Test("a newcomer that stands still gives up nobody who may have answered meanwhile")
  func standsStill() {
    var node = LoneNode(name: "me", seed: 1, seeds: [Self.seed])
    #expect(node.dialled.count == 1)
    node.stall(for: .seconds(20))
    #expect(closed(by: node) == 0)
    node.advance(by: .seconds(2))
    #expect(closed(by: node) == 1)
  }
}
