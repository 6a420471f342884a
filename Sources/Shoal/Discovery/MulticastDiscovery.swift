import NIOCore
import NIOPosix
import ShoalCore
import ShoalSecurity

/// Finds members in this machine's networks without a known address, by asking a multicast group on which they listen.
struct MulticastDiscovery {
  /// The prefix of seeds that name a multicast group.
  static let prefix = "multicast:"
  /// How long a search waits for answers of members. Later answers are ignored.
  private static let patience = TimeAmount.milliseconds(300)

  let group: Endpoint

  /// Parses `multicast:GROUP:PORT` with an IPv4 group; returns nil for other texts.
  init?(_ seed: String) {
    guard seed.hasPrefix(Self.prefix), let group = Endpoint(String(seed.dropFirst(Self.prefix.count))),
      group.family == .v4, group.port != 0, group.socketAddress.isMulticast
    else { return nil }
    self.group = group
  }

  /// Asks the multicast group for members of a cluster, and returns the addresses of those that answer. Fails when no
  /// network of this machine accepts the question.
  func ask(_ cluster: EncryptedDiscoveryQuery.Cluster, on eventLoop: any EventLoop) -> EventLoopFuture<[Endpoint]> {
    let search = EncryptedDiscoveryQuery(cluster)
    let answers = AnswerReader(search)
    // Each question is sent from one of this machine's addresses, which selects the network into which it goes.
    let asking = Self.networks().map { _, address -> EventLoopFuture<Void> in
      DatagramBootstrap(group: eventLoop)
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(answers) }
        }
        .bind(to: address.socketAddress)
        .flatMap { channel in
          let question = AddressedEnvelope(
            remoteAddress: group.socketAddress, data: channel.allocator.buffer(bytes: search.question))
          let asked = channel.writeAndFlush(question)
          asked.whenFailure { _ in channel.close(promise: nil) }
          return asked.flatMap { eventLoop.scheduleTask(in: Self.patience) {}.futureResult }.flatMap { channel.close() }
        }
    }
    return EventLoopFuture.whenAllComplete(asking, on: eventLoop).flatMapThrowing { results in
      guard results.contains(where: { if case .success = $0 { true } else { false } }) else {
        throw SeedFailure("this machine has no multicast-capable network interface")
      }
      return answers.endpoints
    }
  }

  /// This machine's IPv4 addresses, each with port 0.
  fileprivate static func networks() -> [(NIONetworkDevice, Endpoint)] {
    ((try? System.enumerateDevices()) ?? []).compactMap { device in
      guard let address = device.address.flatMap({ Endpoint($0) }), address.family == .v4 else { return nil }
      return (device, address.with(port: 0))
    }
  }

  // MARK: Answering multicast searches for members

  /// The facts that a member tells to processes which search the network for members.
  struct Presence {
    let endpoint: Endpoint
    /// The number of living members. In a large cluster, only some of them answer.
    let livingCount: Int
    let cluster: EncryptedDiscoveryQuery.Cluster
    let runtime: any NodeRuntime
  }

  /// Answers processes that look for members in the multicast group. Runs on one event loop.
  ///
  /// - Parameter presence: called for each question.
  func listen(
    on eventLoop: any EventLoop, _ presence: @escaping @Sendable () -> Presence
  ) -> EventLoopFuture<any Channel> {
    DatagramBootstrap(group: eventLoop)
      .channelOption(.socketOption(.so_reuseaddr), value: 1)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(DiscoveryResponder(presence))
        }
      }
      .bind(to: group.socketAddress)
  }

  /// Joins the multicast group in all current networks of this machine. Joining a network twice fails without harm.
  func joinNetworks(with channel: any Channel) {
    guard let channel = channel as? any MulticastChannel else { return }
    for (device, _) in Self.networks() {
      channel.joinGroup(group.socketAddress, device: device).whenFailure { _ in }
    }
  }
}

/// Collects the members' answers to one multicast search, from all networks. Confined to one event loop.
private final class AnswerReader: ChannelInboundHandler, @unchecked Sendable {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>
  private let search: EncryptedDiscoveryQuery
  private(set) var endpoints: [Endpoint] = []

  init(_ search: EncryptedDiscoveryQuery) { self.search = search }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard let text = search.open(Array(buffer: unwrapInboundIn(data).data)),
      let endpoint = Endpoint(String(decoding: text, as: UTF8.self)), endpoint.canBeMembers,
      !endpoints.contains(endpoint)
    else { return }
    endpoints.append(endpoint)
  }
}

/// Answers processes that look for members. Confined to the member's event loop.
private final class DiscoveryResponder: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>
  typealias OutboundOut = AddressedEnvelope<ByteBuffer>

  /// The average number of members that answer one search. In larger clusters, each member answers only some searches.
  private static let answerCount: UInt64 = 8
  private let presence: @Sendable () -> MulticastDiscovery.Presence
  private var budget = TokenBucket(perSecond: 20, burst: 20)

  init(_ presence: @escaping @Sendable () -> MulticastDiscovery.Presence) { self.presence = presence }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let datagram = unwrapInboundIn(data)
    let member = presence()
    guard member.runtime.randomNumber() % UInt64(max(1, member.livingCount)) < Self.answerCount,
      let answer = EncryptedDiscoveryQuery.answer(
        Array(member.endpoint.description.utf8), to: Array(buffer: datagram.data), in: member.cluster),
      budget.take(at: member.runtime.monotonic)
    else { return }
    let envelope = AddressedEnvelope(
      remoteAddress: datagram.remoteAddress, data: context.channel.allocator.buffer(bytes: answer))
    context.writeAndFlush(wrapOutboundOut(envelope), promise: nil)
  }
}
