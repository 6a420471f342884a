import Shoal

/// What an actor system needs of a member or a client: to send and receive messages.
protocol ActorMessageTransport: AnyObject, MessageSender {
  var handlers: MessageHandlers { get set }
}

extension Mesh: ActorMessageTransport {}
extension MeshClient: ActorMessageTransport {}

extension MeshActorSystem {
  /// The member or client that sends and receives calls.
  var node: any ActorMessageTransport {
    switch reach {
    case .member(let mesh): mesh
    case .client(let client): client
    }
  }

  /// The member of this actor system; nil in a client.
  var mesh: Mesh? { if case .member(let mesh) = reach { mesh } else { nil } }

  /// The member that owns a key; nil while no member owns it, or when a client cannot learn the owner.
  func owner(of key: String, until end: MeshClock.Instant) async -> NodeID? {
    if case .client(let client) = reach { return await client.placement.owner(of: key, until: end) }
    return placement?.owner(of: key)
  }

  /// Whether this process owns a key, and so runs the actors with this key. A client owns no keys.
  func owns(_ key: String) -> Bool { placement?.isOwner(of: key) ?? false }

  var coder: ActorCoder { ActorCoder(serializer: node.serializer, system: self) }
}
