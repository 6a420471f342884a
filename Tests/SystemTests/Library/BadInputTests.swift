import NIOCore
import NIOPosix
import Shoal
import ShoalCore
import ShoalSecurity
import MeshTestSupport
import TestSupport
import Testing

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

@Suite("Bad input on sockets", .timeLimit(.minutes(5)))
struct BadInputTests {
  private func code(of body: () async throws -> Mesh) async -> MeshError.Code? {
    do {
      await (try await body()).shutdown()
      return nil
    } catch { return (error as? MeshError)?.code }
  }

  @Test("without a key nothing starts, and the error says how to make one")
  func noKey() async throws {
    var configuration = MeshConfiguration(name: "a", key: nil, bind: "127.0.0.1:0")
    let error = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(error?.code == .noKey)
    #expect(error?.message.contains("shoal keygen") == true)
    configuration.insecure = true
    await (try await Mesh.start(configuration)).shutdown()
  }

  @Test(
    "a setting that cannot work is named",
    arguments: [
      ("bind", "nonsense"), ("bind", "127.0.0.1:99999"), ("seed", "10.0.0.5:x"), ("seed", "10.0.0.5:0"),
      ("advertise", ":7946"), ("seed", "fe80::1"),
    ])
  func badSetting(setting: String, value: String) async throws {
    var configuration = MeshHarness.configuration("a", key: try MeshHarness.key())
    switch setting {
    case "bind": configuration.bind = value
    case "advertise": configuration.advertise = value
    default: configuration.seeds = [value]
    }
    let error = await #expect(throws: MeshError.self) { try await Mesh.start(configuration) }
    #expect(error?.code == .invalidConfiguration)
    #expect(error?.message.contains(value) == true)
    #expect(error?.message.contains(setting) == true)
  }

  @Test("a port in use is told, and an address that is not this machine's")
  func addresses() async throws {
    let key = try MeshHarness.key()
    let first = try await Mesh.start(MeshHarness.configuration("a", key: key))
    var second = MeshHarness.configuration("b", key: key)
    second.bind = first.endpoint.description
    #expect(await code { try await Mesh.start(second) } == .portInUse)
    second.bind = "192.0.2.1:0"
    #expect(await code { try await Mesh.start(second) } == .addressUnavailable)
    await first.shutdown()
  }

  @Test("the name of a living member is refused, and its holder stays")
  func nameTaken() async throws {
    let key = try MeshHarness.key()
    // With these settings, a busy machine does not make the name's holder look dead.
    let nodes = try await MeshHarness.cluster(2, key: key) { $0.settings = .wan }
    #expect(await nodes[0].sees(2))
    let third = MeshHarness.configuration("node-1", key: key, seeds: [nodes[0].endpoint])
    #expect(await code { try await Mesh.start(third) } == .nameTaken)
    #expect(nodes[1].phase == .admitted)
    #expect(nodes[0].member(named: "node-1")?.id == nodes[1].myself.id)
    await MeshHarness.shutdown(nodes)
  }

  /// An answer from a seed that has not proved itself may be forged. It is a hint, and no reason to give up.
  @Test("a wrong key and a wrong cluster id are told apart, and the node goes on trying")
  func wrongKey() async throws {
    let key = try MeshHarness.key()
    let seed = try await Mesh.start(MeshHarness.configuration("a", key: key))
    let otherKey = try await Mesh.start(
      MeshHarness.configuration("b", key: try MeshHarness.key(), seeds: [seed.endpoint]))
    #expect(otherKey.phase == .joining)
    #expect(otherKey.joinFailure == "seed \(seed.endpoint) has a different cluster key; use the same key (--key-file)")
    let otherCluster = try await Mesh.start(
      MeshHarness.configuration("b", key: key, seeds: [seed.endpoint], clusterID: "other"))
    #expect(otherCluster.phase == .joining)
    #expect(
      otherCluster.joinFailure == "seed \(seed.endpoint) has a different cluster name; check clusterID (--cluster)")
    #expect(seed.members.count == 1)
    await MeshHarness.shutdown([otherKey, otherCluster, seed])
  }

  @Test("a seed that comes up later is joined; one that does not resolve is told")
  func lateSeed() async throws {
    let key = try MeshHarness.key()
    // The system assigns only higher ports, so that no other process has this one by chance.
    let address = try #require(Endpoint("127.0.0.1:7391"))
    let node = try await Mesh.start(MeshHarness.configuration("b", key: key, seeds: [address]))
    #expect(node.phase == .joining)
    var seedConfiguration = MeshHarness.configuration("a", key: key)
    seedConfiguration.bind = address.description
    let seed = try await Mesh.start(seedConfiguration)
    #expect(await node.sees(2))
    #expect(await seed.sees(2))

    var unresolvable = MeshHarness.configuration("c", key: key)
    unresolvable.seeds = ["no-such-host.invalid:7946"]
    let lost = try await Mesh.start(unresolvable)
    #expect(lost.phase == .joining)
    #expect(await lost.counts("join_attempts", atLeast: 2))
    await MeshHarness.shutdown([node, seed, lost])
  }

  @Test("garbage on both ports is counted by kind and changes nothing")
  func garbage() async throws {
    let nodes = try await MeshHarness.cluster(2, key: try MeshHarness.key())
    #expect(await nodes[0].sees(2))
    let before = nodes[0].members.map(\.id)
    let socket = try await RawSocket()
    let good = UInt8(1)
    for datagram in [[], [1, 2, 3], [UInt8](repeating: 0xFF, count: 100), [good] + [UInt8](repeating: 7, count: 99)] {
      try await socket.send(datagram, to: nodes[0].endpoint)
    }
    for kind in ["rejected_too_short", "rejected_unknown_version", "rejected_unknown_key"] {
      #expect(await nodes[0].counts(kind, atLeast: 1), "\(kind)")
    }
    try await RawSocket.connect(to: nodes[0].endpoint, sending: Array("GET / HTTP/1.1\r\n\r\n".utf8))
    #expect(await nodes[0].counts("handshakes_failed", atLeast: 1))
    #expect(nodes[0].members.map(\.id) == before)
    #expect(await nodes[0].waits { $0.members.allSatisfy { $0.status == .alive } })
    await socket.close()
    await MeshHarness.shutdown(nodes)
  }

  @Test("a connection that says nothing is closed when its time is over")
  func silentConnection() async throws {
    let node = try await Mesh.start(MeshHarness.configuration("a", key: try MeshHarness.key()))
    // Returns when the member has closed the connection.
    try await RawSocket.connect(to: node.endpoint, sending: [])
    #expect(node.counter("handshakes_timed_out") == 1)
    await node.shutdown()
  }

  @Test("handshakes that come a byte at a time end when their time is over, and a node joins beside them")
  func slowHandshakes() async throws {
    let key = try MeshHarness.key()
    let node = try await Mesh.start(MeshHarness.configuration("a", key: key))
    var opening: [UInt8] = []
    var initiator = SecureStream(
      initiator: .random(), expecting: node.myself.id, keyring: Keyring(key), clusterID: "test")
    initiator.start(into: &opening)
    // The last byte is missing, so that the member never answers, however slow this machine is.
    let (bytes, endpoint) = (Array(opening.dropLast()), node.endpoint)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<20 { group.addTask { try await RawSocket.dribble(bytes, to: endpoint) } }
      let second = try await Mesh.start(MeshHarness.configuration("b", key: key, seeds: [endpoint]))
      #expect(await node.sees(2))
      await second.shutdown()
      // Each task returns when the member has closed its connection.
      try await group.waitForAll()
    }
    #expect(await node.counts("handshakes_timed_out", atLeast: 20))
    await node.shutdown()
  }

  @Test(
    "beyond 512 connections that have not proved themselves random ones are closed, and a node joins all the same",
    .enabled(if: FileLimit.raise(to: 4_096)))
  func outsiders() async throws {
    let key = try MeshHarness.key()
    let node = try await Mesh.start(MeshHarness.configuration("a", key: key))
    var idle: [any Channel] = []
    // On a slow machine, the first connections time out before there are too many.
    while node.counter("streams_displaced") < 88, idle.count < 20_000 {
      idle += try await RawSocket.connect(200, to: node.endpoint)
    }
    #expect(node.counter("streams_displaced") >= 88)
    let second = try await Mesh.start(MeshHarness.configuration("b", key: key, seeds: [node.endpoint]))
    #expect(await node.sees(2))
    #expect(await second.sees(2))
    // All connections are closed in the end. Those that were not displaced time out.
    for channel in idle { try await channel.closeFuture.get() }
    await MeshHarness.shutdown([node, second])
  }

  @Test("a recorded packet that is replayed to its receiver, to another node, or after a restart changes nothing")
  func replay() async throws {
    let key = try MeshHarness.key()
    // The second member advertises a relay, which records everything that is sent to it.
    let relay = try await RecordingRelay()
    let first = try await Mesh.start(MeshHarness.configuration("first", key: key))
    var configuration = MeshHarness.configuration("behind", key: key, seeds: [first.endpoint])
    configuration.advertise = relay.endpoint.description
    let behind = try await Mesh.start(configuration)
    relay.forward(to: behind.boundEndpoint)
    #expect(await first.sees(2))
    #expect(await behind.counts("datagrams_opened", atLeast: 3))
    let recorded = relay.recorded
    #expect(!recorded.isEmpty)
    // Only messages of the protocol. Challenges and their echoes have other counters.
    let opened = recorded.filter { $0.first == 1 }

    let replayedBefore = behind.counter("rejected_replayed")
    for datagram in opened { relay.inject(datagram, to: behind.boundEndpoint) }
    #expect(await behind.counts("rejected_replayed", atLeast: replayedBefore + UInt64(opened.count)))

    let forgedBefore = first.counter("rejected_forged")
    for datagram in opened { relay.inject(datagram, to: first.boundEndpoint) }
    #expect(await first.counts("rejected_forged", atLeast: forgedBefore + UInt64(opened.count)))

    await behind.shutdown()
    let again = try await Mesh.start(configuration)
    let fingerprint = again.fingerprint
    let forged = again.counter("rejected_forged")
    for datagram in opened { relay.inject(datagram, to: again.boundEndpoint) }
    #expect(await again.counts("rejected_forged", atLeast: forged + UInt64(opened.count)))
    #expect(again.fingerprint == fingerprint)
    await MeshHarness.shutdown([first, again])
    await relay.close()
  }

  @Test("starting and stopping twenty times in one process leaves no descriptor behind")
  func noLeaks() async throws {
    let key = try MeshHarness.key()
    func cycle() async throws {
      let nodes = try await MeshHarness.cluster(2, key: key)
      await nodes[1].leave()
      await nodes[0].shutdown()
      await nodes[0].shutdown()
    }
    try await cycle()
    for _ in 0..<20 { try await cycle() }
    // Sockets are gone when `shutdown` returns, so one port can be bound again and again.
    let node = try await Mesh.start(MeshHarness.configuration("a", key: key))
    var same = MeshHarness.configuration("a", key: key)
    same.bind = node.boundEndpoint.description
    await node.shutdown()
    for _ in 0..<20 { await (try await Mesh.start(same)).shutdown() }
    await node.leave()
  }
}

/// The limit of files that this process may have open.
enum FileLimit {
  /// Raises the limit to `count` if necessary. Returns whether the system allows it.
  static func raise(to count: UInt64) -> Bool {
    var limit = rlimit()
    #if canImport(Glibc)
    let resource = __rlimit_resource_t(UInt32(RLIMIT_NOFILE.rawValue))
    #else
    let resource = RLIMIT_NOFILE
    #endif
    guard unsafe getrlimit(resource, &limit) == 0 else { return false }
    if limit.rlim_cur >= count { return true }
    guard limit.rlim_max >= count else { return false }
    limit.rlim_cur = rlim_t(count)
    return unsafe setrlimit(resource, &limit) == 0
  }
}
