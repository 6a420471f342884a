import NIOCore
public import Shoal
import ShoalCore
import Synchronization

/// A transport without sockets. Members and clients that have the same `MemoryNetwork` reach each other in memory.
///
/// ```swift
/// let network = MemoryNetwork()
/// configuration.transport = network
/// ```
/// It runs on the clock of its members' event loops, so in real time outside of a `TestCluster`. Any IP address can be
/// bound. A dial is refused by a host that has had a member, and gets no answer from other hosts.
public final class MemoryNetwork: Transport {
  /// What happens to packets from one host to another.
  struct Link: Equatable {
    var delay = Duration.microseconds(250)
    /// The share of packets that are lost, 0 to 1. A stream sends them again.
    var loss = 0.0
    var isCut = false
    var dropsDatagrams = false
    var dropsStreams = false
    /// Whether a dial over the cut link is refused, as by a firewall that rejects packets.
    var refusesDials = false
    /// The latency between the regions or zones of the two hosts, which adds to `delay`.
    fileprivate var distance = Duration.zero
  }

  private struct Route: Hashable {
    let from: Endpoint
    let to: Endpoint

    init(_ from: Endpoint, _ to: Endpoint) { (self.from, self.to) = (from.with(port: 0), to.with(port: 0)) }
  }

  private struct State {
    var ports: [Endpoint: InMemoryNetworkPort] = [:]
    /// Hosts that have had a port.
    var hosts: Set<Endpoint> = []
    var poweredOff: Set<Endpoint> = []
    var links: [Route: Link] = [:]
    /// The regions and zones of a test cluster, and the place of each host that has one.
    var topology: Topology?
    var places: [Endpoint: Topology.Place] = [:]
    /// Called at the next change of a link or host.
    var stalled: [@Sendable () -> Void] = []
    var lastPort: UInt16 = 0
    var random: PRNG

    func link(_ route: Route) -> Link? {
      var link = links[route] ?? Link()
      if let topology, let from = places[route.from], let to = places[route.to] {
        link.distance = topology.latency(from: from, to: to)
        let loss = from.region == to.region ? 0 : Double(topology.lossPerMillion) / 1_000_000
        if loss > 0 { link.loss = 1 - (1 - link.loss) * (1 - min(1, loss)) }
      }
      return link.isCut || link.loss >= 1 || poweredOff.contains(route.from) || poweredOff.contains(route.to)
        ? nil : link
    }

    mutating func isLost(on link: Link) -> Bool { link.loss > 0 && Double(random.next() >> 11) / 0x1p53 < link.loss }

    /// The link's delay, with up to a tenth more at random.
    mutating func delay(on link: Link) -> TimeAmount {
      let delay = min(Nanoseconds(link.delay), .seconds(86_400))
      return .nanoseconds(
        Int64(min(Nanoseconds(link.distance), .seconds(86_400)) + delay + random.next() % (delay / 10 + 1)))
    }
  }

  /// The host of clients, and of members that bind all addresses.
  private static let defaultHost = Endpoint(v4: 0x7F00_0001, port: 0)
  private static let firstFreePort: UInt16 = 32_768
  /// Wait before a stream sends a lost packet again.
  private static let retransmissionTime = TimeAmount.milliseconds(200)

  private let state: Mutex<State>

  /// Creates a network without members.
  public convenience init() { self.init(seed: 1) }

  init(seed: UInt64, topology: Topology? = nil) { state = Mutex(State(topology: topology, random: PRNG(seed: seed))) }

  /// Puts a host where the member with this number is in the topology. Returns the tags of that place.
  func place(_ host: Endpoint, as number: Int) -> [String: String] {
    state.withLock { state in
      guard let topology = state.topology else { return [:] }
      state.places[host.with(port: 0)] = topology.place(of: number)
      return topology.tags(at: topology.place(of: number))
    }
  }

  public func open(_ context: TransportContext) throws -> any TransportPort { try open(context, on: Self.defaultHost) }

  /// Opens a port. `host` is its address unless the context names one.
  func open(_ context: TransportContext, on host: Endpoint) throws -> any TransportPort {
    let wanted = context.address.map { $0.isUnspecified ? host.with(port: $0.port) : $0 } ?? host.with(port: 0)
    return try state.withLock { state in
      var address = wanted
      for _ in Self.firstFreePort...UInt16.max where wanted.port == 0 {
        state.lastPort = max(Self.firstFreePort, state.lastPort &+ 1)
        address = wanted.with(port: state.lastPort)
        if state.ports[address] == nil { break }
      }
      guard state.ports[address] == nil else {
        throw MeshError(.portInUse, "port \(address.port) of \(address.host) is in use; bind another port")
      }
      let port = InMemoryNetworkPort(at: address, isListening: context.address != nil, in: self, on: context.eventLoop)
      state.ports[address] = port
      state.hosts.insert(address.with(port: 0))
      return port
    }
  }

  // MARK: Faults

  func changeLink(from: Endpoint, to: Endpoint, _ change: (inout Link) -> Void) {
    self.change { change(&$0.links[Route(from, to), default: Link()]) }
  }

  func healLinks() { change { $0.links = [:] } }

  /// Makes a host silent, or lets it answer again.
  func setPower(of host: Endpoint, isOn: Bool) {
    change { if isOn { $0.poweredOff.remove(host.with(port: 0)) } else { $0.poweredOff.insert(host.with(port: 0)) } }
  }

  private func change(_ change: (inout State) -> Void) {
    let stalled = state.withLock { state in
      change(&state)
      defer { state.stalled = [] }
      return state.stalled
    }
    for retry in stalled { retry() }
  }

  // MARK: Packets

  func port(at address: Endpoint) -> InMemoryNetworkPort? { state.withLock { $0.ports[address] } }
  func refusesDial(from: Endpoint, to: Endpoint) -> Bool {
    state.withLock { $0.links[Route(from, to)]?.refusesDials == true }
  }
  func hasHost(of address: Endpoint) -> Bool { state.withLock { $0.hosts.contains(address.with(port: 0)) } }
  func remove(_ port: InMemoryNetworkPort) {
    state.withLock { if $0.ports[port.address] === port { $0.ports[port.address] = nil } }
  }

  /// Returns how long one packet travels; nil when it is lost.
  func packetDelay(from: Endpoint, to: Endpoint, isDatagram: Bool) -> TimeAmount? {
    state.withLock { state in
      guard let link = state.link(Route(from, to)), !(isDatagram ? link.dropsDatagrams : link.dropsStreams),
        !state.isLost(on: link)
      else { return nil }
      return state.delay(on: link)
    }
  }

  /// Returns how long bytes of a stream travel, with retransmissions. Returns nil while the link is cut, and calls
  /// `retry` when that may have changed.
  func streamDelay(from: Endpoint, to: Endpoint, retry: @escaping @Sendable () -> Void) -> TimeAmount? {
    state.withLock { state in
      guard let link = state.link(Route(from, to)), !link.dropsStreams else {
        state.stalled.append(retry)
        return nil
      }
      var delay = state.delay(on: link)
      while state.isLost(on: link) { delay += Self.retransmissionTime }
      return delay
    }
  }
}

/// The memory network as a client on one host sees it.
struct InMemoryHostTransport: Transport {
  let network: MemoryNetwork
  let host: Endpoint

  func open(_ context: TransportContext) throws -> any TransportPort { try network.open(context, on: host) }
}
