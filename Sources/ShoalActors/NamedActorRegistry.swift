public import Distributed
import Shoal
import Synchronization

extension MeshActorSystem {
  /// Lets all members find an actor under a name. The actor is kept alive until `checkOut`.
  ///
  /// ```swift
  /// actors.checkIn(Worker(actorSystem: actors), as: "workers")
  /// for await workers in actors.listing(of: Worker.self, as: "workers") { … }      // on any member
  /// ```
  /// - Parameter actor: an actor that this process has created.
  public func checkIn<Act: DistributedActor>(_ actor: Act, as name: String) where Act.ActorSystem == MeshActorSystem {
    registry.checkIn(actor, actor.id, as: name)
  }

  /// Removes an actor from all names under which it was checked in.
  public func checkOut<Act: DistributedActor>(_ actor: Act) where Act.ActorSystem == MeshActorSystem {
    registry.checkOut(actor.id)
  }

  /// The actors that are checked in under a name, now and after each change. A slow reader gets only the latest list.
  ///
  /// The actors of a member that dies leave the list as soon as this member knows of the death. The sequence ends when
  /// this member stops, and when the service whose task reads it shuts down gracefully. Clients get no lists.
  ///
  /// - Parameter type: the type of the actors, or the stub `$Name` of a `@Resolvable` protocol.
  public func listing<Act: DistributedActor>(of type: Act.Type, as name: String) -> AsyncStream<[Act]>
  where Act.ActorSystem == MeshActorSystem {
    let lists = registry.lists(named: name)
    return AsyncStream { [self] in
      await untilGracefulShutdown {
        await lists.first { _ in true }.map { $0.compactMap { try? self.reference(to: $0) } }
      }
    }
  }
}

/// Keeps track of the actors that members have checked in under names.
///
/// Each member publishes the list of its own actors. Members that join later get the latest list of each living member.
final class NamedActorRegistry: Sendable {
  private static let topic = Topic("shoal.actors", order: .latest)

  /// The actors that one member has checked in, by the names under which other members find them.
  private struct Registrations: Codable, Equatable {
    /// Rises with each change of `actors`. It shows which list is the latest, since an older one may arrive after a
    /// newer one.
    var revision = 0
    var actors: [String: [ActorIdentity]] = [:]
  }

  private struct Reader {
    let name: String
    let lists: AsyncStream<[ActorIdentity]>.Continuation
    var last: [ActorIdentity]?
  }

  private struct State {
    var registrations: [NodeID: Registrations] = [:]
    var living: Set<NodeID>
    /// Checked-in actors of this process. These references keep them alive.
    var kept: [ActorIdentity: any DistributedActor] = [:]
    var readers: [Int: Reader] = [:]
    var lastReader = 0
    var mesh: Mesh?
    var isPublishing = false
    var isFinished = false

    /// Sends each reader the list of actors that are checked in under its name, if this list has changed.
    mutating func tell() {
      for (number, reader) in readers.sorted(by: { $0.key < $1.key }) {
        let list = registrations.filter { living.contains($0.key) }.flatMap { $0.value.actors[reader.name] ?? [] }
          .sorted { $0.description < $1.description }
        guard list != reader.last else { continue }
        readers[number]?.last = list
        reader.lists.yield(list)
      }
    }
  }

  private let id: NodeID
  private let state: Mutex<State>

  init(of id: NodeID) {
    self.id = id
    state = Mutex(State(living: [id]))
  }

  // MARK: Actors of this member

  func checkIn(_ actor: any DistributedActor, _ identity: ActorIdentity, as name: String) {
    change { state in
      state.kept[identity] = actor
      var list = state.registrations[id]?.actors[name] ?? []
      if !list.contains(identity) { list.append(identity) }
      state.registrations[id, default: Registrations()].actors[name] = list
    }
  }

  func checkOut(_ identity: ActorIdentity) {
    var former: (any DistributedActor)?
    change { state in
      former = state.kept.removeValue(forKey: identity)
      for name in Array((state.registrations[id]?.actors ?? [:]).keys) {
        state.registrations[id]?.actors[name]?.removeAll { $0 == identity }
        if state.registrations[id]?.actors[name]?.isEmpty == true { state.registrations[id]?.actors[name] = nil }
      }
    }
    // The actor may be deinitialised here. That must happen outside of the lock, because its deinitialiser calls this
    // actor system.
    _ = former
  }

  private func change(_ body: (inout State) -> Void) {
    let mesh = state.withLock { state in
      body(&state)
      state.registrations[id, default: Registrations()].revision += 1
      state.tell()
      defer { state.isPublishing = state.mesh != nil }
      return state.isPublishing ? nil : state.mesh
    }
    if let mesh { mesh.clock.runtime.detachedTask { [self] in await publish(through: mesh) } }
  }

  /// Sends the list of this member's checked-in actors to all members, and repeats this if the list has changed
  /// meanwhile.
  private func publish(through mesh: Mesh) async {
    var published = 0
    while mesh.phase != .stopped, let listed = next(after: published) {
      if (try? await mesh.publish(listed, to: Self.topic)) != nil {
        published = listed.revision
      } else {
        // The queue for publications is full, or the cluster has not admitted this member yet, so publish again later.
        try? await mesh.clock.sleep(for: .seconds(1))
      }
    }
  }

  /// Returns the list of this member's checked-in actors; nil when the latest list is published already. The next
  /// change of the list then begins a new publication.
  private func next(after published: Int) -> Registrations? {
    state.withLock { state in
      let listed = state.registrations[id].flatMap { $0.revision == published ? nil : $0 }
      state.isPublishing = listed != nil
      return listed
    }
  }

  // MARK: Actors of all members

  /// The actors that are checked in under a name, now and after each change.
  func lists(named name: String) -> AsyncStream<[ActorIdentity]> {
    AsyncStream(bufferingPolicy: .bufferingNewest(1)) { lists in
      let number = state.withLock { state in
        state.lastReader += 1
        state.readers[state.lastReader] = Reader(name: name, lists: lists)
        state.tell()
        return state.isFinished ? nil : state.lastReader
      }
      guard let number else { return lists.finish() }
      lists.onTermination = { [self] _ in state.withLock { $0.readers[number] = nil } }
    }
  }

  /// Begins to exchange lists of checked-in actors with other members.
  func join(_ mesh: Mesh) {
    state.withLock { $0.mesh = mesh }
    mesh.handlers.onTopic(Self.topic, of: Registrations.self) { [self] listed, message in
      state.withLock { state in
        guard listed.revision > state.registrations[message.publisher]?.revision ?? 0 else { return }
        state.registrations[message.publisher] = listed
        state.tell()
      }
    }
  }

  /// Records the members that live when this member starts.
  func note(living: [NodeID]) {
    state.withLock { state in
      state.living.formUnion(living)
      state.tell()
    }
  }

  /// Records whether a member lives now. The list of a departed member's actors is kept until the member is forgotten,
  /// since it may return.
  func follow(_ member: NodeID, in mesh: Mesh) {
    let status = mesh.member(member)?.status
    let absent = state.withLock { state -> [NodeID] in
      let isUpdate =
        status?.isLiving == true ? state.living.insert(member).inserted : state.living.remove(member) != nil
      if isUpdate, state.registrations[member] != nil { state.tell() }
      return status == nil ? state.registrations.keys.filter { $0 != id && !state.living.contains($0) } : []
    }
    for forgotten in absent where mesh.member(forgotten) == nil { state.withLock { $0.registrations[forgotten] = nil } }
  }

  /// Ends all streams of actor lists, and releases this member's checked-in actors, because the member has stopped.
  func finish() {
    let (readers, kept) = state.withLock { state in
      defer {
        state.isFinished = true
        state.kept = [:]
      }
      return (state.readers.valuesInOrder, state.kept)
    }
    for reader in readers { reader.lists.finish() }
    _ = kept
  }
}
