import Foundation
import Logging
import NIOCore
import NIOPosix
import Shoal
import ShoalCore
import Synchronization
import MeshTestSupport
import TestSupport
import Testing

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Real members whose sockets and disks fail at random.
@Suite(.serialized, .timeLimit(.minutes(5))) struct SystemFaultTests {
  private enum Call: CaseIterable { case send, accept, connect, save }

  /// Sockets whose calls fail at random.
  private final class DrawnFaults: Transport {
    private let state: Mutex<(random: PRNG, isActive: Bool, drawn: Set<Call>)>
    private let opened = Mutex<[FailingPort]>([])

    init(seed: UInt64) { state = Mutex((PRNG(seed: seed), false, [])) }

    /// Which calls have failed so far.
    var drawn: Set<Call> { state.withLock { $0.drawn } }
    var ports: [FailingPort] { opened.withLock { $0 } }

    func activate(_ isActive: Bool) { state.withLock { $0.isActive = isActive } }

    func fails(_ call: Call) -> Bool {
      state.withLock { state in
        guard state.isActive, state.random.below(3) == 0 else { return false }
        state.drawn.insert(call)
        return true
      }
    }

    func draw(_ reasons: [StreamEnd]) -> StreamEnd { state.withLock { reasons[$0.random.below(reasons.count)] } }

    func open(_ context: TransportContext) async throws -> any TransportPort {
      let sockets = try #require(try await SocketTransport().open(context) as? Shoal.NodeSocketSet)
      let port = FailingPort(sockets: sockets, faults: self, eventLoop: context.eventLoop)
      opened.withLock { $0.append(port) }
      return port
    }
  }

  private final class FailingPort: TransportPort, TransportReceiver, @unchecked Sendable {
    let sockets: Shoal.NodeSocketSet
    let faults: DrawnFaults
    let eventLoop: any EventLoop
    private var receiver: (any TransportReceiver)?

    init(sockets: Shoal.NodeSocketSet, faults: DrawnFaults, eventLoop: any EventLoop) {
      (self.sockets, self.faults, self.eventLoop) = (sockets, faults, eventLoop)
    }

    var endpoint: Endpoint? { sockets.endpoint }

    func start(_ receiver: any TransportReceiver) {
      self.receiver = receiver
      sockets.start(self)
    }

    func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool {
      !faults.fails(.send) && sockets.send(datagram, to: endpoint)
    }

    func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
      guard faults.fails(.connect) else { return sockets.connect(to: endpoint, timeout: timeout, receiver: receiver) }
      let failure = FailedDial(receiver: receiver, reason: faults.draw([.refused, .silent, .unreachable, .overloaded]))
      let stream = sockets.connect(to: endpoint, timeout: timeout, receiver: failure)
      stream.close()
      return stream
    }

    func close() -> EventLoopFuture<Void> {
      receiver = nil
      return sockets.close()
    }

    func received(_ datagram: ByteBuffer, from source: Endpoint) { receiver?.received(datagram, from: source) }
    func readComplete() { receiver?.readComplete() }
    func accept(_ stream: any TransportStream) -> (any StreamReceiver)? {
      faults.fails(.accept) ? nil : receiver?.accept(stream)
    }

    /// Closes a listening socket, as SwiftNIO does after an error that it does not know.
    func lose(_ kind: SocketKind) async throws {
      try await eventLoop.submit { self.sockets.channels[kind]?.close(promise: nil) }.get()
    }
  }

  /// Reports the end of a dial with another reason.
  private final class FailedDial: StreamReceiver {
    let receiver: any StreamReceiver
    let reason: StreamEnd

    init(receiver: any StreamReceiver, reason: StreamEnd) { (self.receiver, self.reason) = (receiver, reason) }

    func connected() {}
    func received(_ bytes: ByteBuffer) {}
    func readComplete() {}
    func writabilityChanged() {}
    func ended(_ reason: StreamEnd) { receiver.ended(self.reason) }
  }

  private static let seeds = randomSeeds("SHOAL_FAULT_SEED", count: 3)

  @Test("after failures of every system call there is one view", arguments: seeds)
  func campaign(seed: UInt64) async throws {
    let again: Comment = "SHOAL_FAULT_SEED=\(seed) make test ONLY=SystemFaultTests"
    let faults = DrawnFaults(seed: seed)
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-faults-\(UUID().uuidString)").path
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let nodes = try await MeshHarness.cluster(5, key: MeshHarness.key()) { configuration in
      configuration.transport = faults
      configuration.runtime = SystemRuntime(disk: FailingDisk { faults.fails(.save) })
      configuration.stateFile = "\(folder)/\(configuration.name).state"
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    }
    for node in nodes { #expect(await node.sees(5), again) }

    faults.activate(true)
    for (node, port) in zip(nodes, faults.ports) {
      for kind in [SocketKind.datagrams, .server] { try await port.lose(kind) }
      #expect(await node.counts("sockets_reopened", atLeast: 2), again)
    }
    let isAllDrawn = await nodes[0].waitsFor {
      // Elections write to disks. Requests dial, and so do probes while UDP sockets are lost.
      _ = try? await nodes[1].elect(timeout: .milliseconds(100))
      for node in nodes[1...] { _ = try? await nodes[0].ping(node.id, over: .channel, timeout: .milliseconds(100)) }
      for port in faults.ports { try? await port.lose(.datagrams) }
      return faults.drawn == Set(Call.allCases)
    }
    #expect(isAllDrawn, again)
    faults.activate(false)

    let isOne = await nodes[0].waitsFor {
      Set(nodes.map(\.fingerprint)).count == 1 && nodes.allSatisfy { $0.members.count == 5 && $0.phase == .admitted }
        && Set(nodes.map(\.coordinator)).count == 1 && nodes[0].coordinator != nil
    }
    #expect(isOne, again)
    await MeshHarness.shutdown(nodes)
  }

  @Test("a lost socket whose port another process has taken is opened again when the port is free")
  func takenPort() async throws {
    let (faults, lines) = (DrawnFaults(seed: 1), LogLines())
    let node = try await MeshHarness.cluster(1, key: MeshHarness.key()) { configuration in
      (configuration.transport, configuration.logger) = (faults, lines.logger)
    }[0]
    let port = faults.ports[0]
    let other = try await port.eventLoop.flatSubmit {
      port.sockets.channels[.datagrams]?.close(promise: nil)
      return DatagramBootstrap(group: port.eventLoop).bind(to: node.endpoint.socketAddress)
    }.get()
    #expect(await node.waitsFor { lines.count(with: "cannot reopen a socket") > 0 })
    #expect(node.counter("sockets_reopened") == 0)
    try await other.close()
    #expect(await node.counts("sockets_reopened", atLeast: 1))
    await node.shutdown()
  }
}

/// The machine's disk, on which writes fail whenever `fails` says so.
private struct FailingDisk: StateFileSystem {
  private let disk = SystemDisk()
  private let fails: @Sendable () -> Bool

  init(fails: @escaping @Sendable () -> Bool) { self.fails = fails }

  func replace(_ path: String, with bytes: [UInt8]) throws(DiskFailure) {
    guard !fails() else { throw DiskFailure(what: "cannot be written", code: ENOSPC) }
    try disk.replace(path, with: bytes)
  }

  func put(_ parts: [(offset: Int, bytes: [UInt8])], into path: String) throws(DiskFailure) {
    guard !fails() else { throw DiskFailure(what: "cannot be written", code: ENOSPC) }
    try disk.put(parts, into: path)
  }

  func target(of path: String) -> String { disk.target(of: path) }
  func files(beginningWith prefix: String) -> [String] { disk.files(beginningWith: prefix) }
  func read(_ path: String, limit: Int) throws(DiskFailure) -> [UInt8]? { try disk.read(path, limit: limit) }
  func move(_ path: String, to other: String) throws(DiskFailure) { try disk.move(path, to: other) }
  func lock(_ path: String) throws(DiskFailure) -> (@Sendable () -> Void)? { try disk.lock(path) }
  func makeThread() -> any DiskThread { disk.makeThread() }
}

@Suite("Disks that fail", .timeLimit(.minutes(5)))
struct FailingDiskTests {
  /// The disk of one machine, which can hang or be full.
  private final class DiskState: @unchecked Sendable {
    enum State { case works, hangs, isFull }

    private let condition = NSCondition()
    private var state = State.works

    func failsWrite() -> Bool {
      condition.lock()
      defer { condition.unlock() }
      while state == .hangs { condition.wait() }
      return state == .isFull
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
    let disks = (0..<3).map { _ in DiskState() }
    let nodes = try await MeshHarness.storeCluster(3, copies: 3) { configuration in
      let disk = disks[configuration.name == "node-0" ? 0 : configuration.name == "node-1" ? 1 : 2]
      configuration.runtime = SystemRuntime(disk: FailingDisk { disk.failsWrite() })
      configuration.stateFile = "\(folder)/\(configuration.name).state"
      configuration.coordination.quorum = .expectedSize(3)
    }
    for state in [DiskState.State.hangs, .isFull] {
      #expect(await nodes[0].waits { $0.coordinator != nil })
      let place = try #require(nodes.firstIndex { $0.myself.id == nodes[0].coordinator?.coordinator })
      let (failing, other) = (nodes[place], nodes[(place + 1) % 3])
      disks[place].become(state)
      // For an election, the coordinator has to write its next epoch, and so notices the state of its disk.
      _ = try? await failing.elect(timeout: .milliseconds(100))
      #expect(await other.waits { $0.coordinator.map { $0.coordinator != failing.myself.id } ?? false })
      #expect(await failing.waits { $0.stateFailure != nil })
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
