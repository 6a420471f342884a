import Foundation
import Logging
import Shoal
import ShoalCore
import Synchronization
import Testing

#if canImport(Glibc)
  import Glibc
#elseif canImport(Darwin)
  import Darwin
#endif

/// Real nodes whose system calls fail at random.
@Suite(.serialized, .timeLimit(.minutes(5))) struct SystemFaultTests {
  /// Fails system calls at random, each with an error that it can really have.
  private final class DrawnFaults: SystemFaults {
    private let state: Mutex<(random: PRNG, isActive: Bool, drawn: Set<SystemCall>)>

    init(seed: UInt64) { state = Mutex((PRNG(seed: seed), false, [])) }

    /// Which calls have failed so far.
    var drawn: Set<SystemCall> { state.withLock { $0.drawn } }

    func activate(_ isActive: Bool) { state.withLock { $0.isActive = isActive } }

    func failure(of call: SystemCall) -> CInt? {
      let (oneIn, errors): (Int, [CInt]) =
        switch call {
        case .send: (4, [EPERM, EACCES, EINVAL, ENETUNREACH, EHOSTUNREACH, ENETDOWN, ENOBUFS, EADDRNOTAVAIL, EMSGSIZE])
        case .receive: (60, [EIO])
        case .bind: (2, [EADDRINUSE, EADDRNOTAVAIL, EMFILE])
        case .accept: (3, [EMFILE, ENFILE, ECONNABORTED])
        case .connect: (3, [ECONNREFUSED, ENETUNREACH, EHOSTUNREACH, ETIMEDOUT, EMFILE])
        case .resolve: (2, [EIO])
        case .save: (2, [ENOSPC, EIO])
        }
      return state.withLock { state in
        guard state.isActive, state.random.below(oneIn) == 0 else { return nil }
        state.drawn.insert(call)
        return errors[state.random.below(errors.count)]
      }
    }
  }

  /// The seeds of the campaign, or the one in SHOAL_FAULT_SEED.
  private static var seeds: [UInt64] {
    ProcessInfo.processInfo.environment["SHOAL_FAULT_SEED"].flatMap { UInt64($0) }.map { [$0] } ?? [1, 2, 3]
  }

  @Test("after failures of every system call there is one view", arguments: seeds)
  func campaign(seed: UInt64) async throws {
    let again: Comment = "SHOAL_FAULT_SEED=\(seed) make test ONLY=SystemFaultTests"
    let faults = DrawnFaults(seed: seed)
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-faults-\(UUID().uuidString)").path
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let nodes = try await MeshHarness.cluster(5, key: MeshHarness.key()) { configuration in
      configuration.systemFaults = faults
      configuration.stateFile = "\(folder)/\(configuration.name).state"
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    }
    for node in nodes { #expect(await node.sees(5), again) }

    faults.activate(true)
    // Waits until each member has lost sockets. By then, other calls have failed too.
    for node in nodes { _ = await node.counts("sockets_lost", atLeast: 2) }
    #expect(faults.drawn.isSuperset(of: [.send, .receive, .bind, .connect]), again)
    faults.activate(false)

    let isOne = await nodes[0].waitsFor {
      Set(nodes.map(\.fingerprint)).count == 1 && nodes.allSatisfy { $0.members.count == 5 && $0.phase == .admitted }
        && Set(nodes.map(\.coordinator)).count == 1 && nodes[0].coordinator != nil
    }
    #expect(isOne, again)
    await MeshHarness.shutdown(nodes)
  }
}

@Suite("Disks that fail", .timeLimit(.minutes(5)))
struct FailingDiskTests {
  /// The disk of one machine, which can hang or be full.
  private final class Disk: SystemFaults, @unchecked Sendable {
    enum State { case works, hangs, isFull }

    private let condition = NSCondition()
    private var state = State.works

    func failure(of call: SystemCall) -> CInt? {
      guard call == .save else { return nil }
      condition.lock()
      defer { condition.unlock() }
      while state == .hangs { condition.wait() }
      return state == .isFull ? ENOSPC : nil
    }

    func become(_ next: State) {
      condition.lock()
      state = next
      condition.unlock()
      condition.broadcast()
    }
  }

  @Test("a coordinator whose disk hangs or is full is replaced, entries can be written, and it says why")
  func replaced() async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-disk-\(UUID().uuidString)").path
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let disks = (0..<3).map { _ in Disk() }
    let nodes = try await MeshHarness.storeCluster(3, copies: 3) { configuration in
      configuration.systemFaults = disks[configuration.name == "node-0" ? 0 : configuration.name == "node-1" ? 1 : 2]
      configuration.stateFile = "\(folder)/\(configuration.name).state"
      configuration.coordination.quorum = .expectedSize(3)
    }
    for state in [Disk.State.hangs, .isFull] {
      #expect(await nodes[0].waits { $0.coordinator != nil })
      let place = try #require(nodes.firstIndex { $0.myself.id == nodes[0].coordinator?.coordinator })
      let (failing, other) = (nodes[place], nodes[(place + 1) % 3])
      disks[place].become(state)
      // For an election, the coordinator has to write its next epoch, and so notices the state of its disk.
      _ = try? await failing.elect(timeout: .milliseconds(100))
      #expect(await other.waits { $0.coordinator.map { $0.coordinator != failing.myself.id } ?? false })
      #expect(failing.stateFailure != nil)
      #expect(await other.waitsFor { (try? await other.store("notes").set("after", [1])) != nil })
      disks[place].become(.works)
      #expect(await failing.waits { $0.stateFailure == nil && $0.myself.isEligible })
    }
    // A node stops although its disk hangs.
    disks[0].become(.hangs)
    _ = try? await nodes[0].elect(timeout: .milliseconds(100))
    await MeshHarness.shutdown(nodes)
    #expect(nodes.allSatisfy { $0.phase == .stopped })
    disks[0].become(.works)
  }
}

/// Decisions of the driver that need no sockets.
@Suite struct DriverDecisionTests {
  private static func endpoint(_ text: String) -> Endpoint { Endpoint(text) ?? Endpoint(v4: 0, port: 0) }

  @Test("a node follows its machine's address, but not through a translator")
  func address() {
    let (first, second) = (Self.endpoint("10.0.0.4:0"), Self.endpoint("10.0.0.44:0"))
    var direct = AddressWatch()
    direct.begin(from: first)
    let advertised = Self.endpoint("10.0.0.4:7946")
    #expect(direct.verdict(current: nil, advertised: advertised) == .unchanged)
    #expect(direct.verdict(current: first, advertised: advertised) == .unchanged)
    #expect(direct.verdict(current: second, advertised: advertised) == .follow(Self.endpoint("10.0.0.44:7946")))
    var translated = AddressWatch()
    translated.begin(from: first)
    let outside = Self.endpoint("203.0.113.7:7946")
    #expect(translated.verdict(current: first, advertised: outside) == .unchanged)
    #expect(translated.verdict(current: second, advertised: outside) == .unknown(second))
  }

  @Test("trouble is told at once, and then once a minute with how often it came")
  func complaints() {
    var complaints = Complaints()
    let start = Instant(nanoseconds: 1)
    #expect(complaints.admit("a", at: start) == 0)
    #expect(complaints.admit("b", at: start) == 0)
    for second in 1..<60 as Range<UInt64> { #expect(complaints.admit("a", at: start + .seconds(second)) == nil) }
    #expect(complaints.admit("a", at: start + .seconds(60)) == 59)
  }

  @Test("lines that cannot be written are dropped and counted, and nobody waits for them")
  func stalledLog() async {
    let relay = LogRelay()
    let gate = DispatchSemaphore(value: 0)
    relay.submit { _ in gate.wait() }
    for _ in 0..<LogRelay.limit + 10 { relay.submit { _ in } }
    #expect(relay.dropped == 11)
    let lost = Mutex<UInt64>(0)
    gate.signal()
    await relay.flush(within: .seconds(30))
    relay.submit { dropped in lost.withLock { $0 = dropped } }
    await relay.flush(within: .seconds(30))
    #expect(lost.withLock { $0 } == 11)
  }
}
