public import CoreMetrics
public import Shoal
import Synchronization
public import Tracing

/// Runs distributed actors on the members of a mesh.
///
/// ```swift
/// distributed actor Cart {
///   typealias ActorSystem = MeshActorSystem
///   private var items: [Item] = []
///   distributed func add(_ item: Item) -> Int {
///     items.append(item)
///     return items.count
///   }
/// }
///
/// let actors = try MeshActorSystem(mesh)
/// actors.host(Cart.self) { key, actors in Cart(actorSystem: actors) }     // on every member that may run carts
/// let count = try await actors.actor(Cart.self, "user:7").add(item)       // on any member
/// ```
/// - **Keyed actors**, as above: each key has one cart. It runs on the member that owns the key in `mesh.placement`,
///   starts with its first call, and stops when it is idle, when its key moves, and when its member leaves. `Persisted`
///   keeps its state.
/// - **Anchored actors** are created by `Worker(actorSystem: actors)`, and live in that process until nothing refers to
///   them. `checkIn(_:as:)` lets other members find them.
///
/// Errors of a method arrive with their type, if they are `Codable`. All other failures are an `ActorCallError`, which
/// says whether the method may have run. Calls that have certainly not run are repeated until the timeout, so a restart
/// of members causes no failed call.
public final class MeshActorSystem: DistributedActorSystem {
  /// Identity of an actor.
  public typealias ActorID = ActorIdentity
  /// Records the arguments of a call in the process that makes it.
  public typealias InvocationEncoder = ActorInvocation
  /// Provides the arguments of a call in the process where the actor's method runs.
  public typealias InvocationDecoder = ActorArguments
  /// Takes the result or the error of a method in the process where it runs.
  public typealias ResultHandler = ActorResult
  /// The protocols to which arguments and results of distributed methods must conform.
  public typealias SerializationRequirement = Codable & Sendable

  /// Longest key of an actor, in bytes. It is the limit of stores, which keep the actor's state under its key.
  public static let keyLimit: Int = ByteStore.keyLimit
  /// Time limit of a call, including its automatic repetitions: 10 s. `withCalls` sets another limit.
  public static let defaultTimeout: Duration = .seconds(10)

  /// The NodeID of the process in which this actor system runs.
  let id: NodeID
  let reach: Reach
  /// The owners of keys, as this member knows them; nil in a client or a unit test.
  let placement: Placement?
  let clock: MeshClock
  let running = RunningActors()
  let slowCalls: SlowCalls
  let anchored = AnchoredActors()
  let receptionist: Receptionist
  /// Why keyed actors cannot be called from this process at present, for instance because too few voters of the quorum
  /// are present; nil when they can.
  let outage = Mutex<ActorCallError?>(nil)
  let observer: CallObserver?
  private let makers = Mutex<[String: Maker]>([:])
  /// For each partition of keys that this member owns, the time at which it became the owner.
  private let arrivals = Mutex<[Int: MeshClock.Instant]>([:])

  typealias Maker = @Sendable (String, MeshActorSystem) throws -> any DistributedActor

  /// The member or client through which an actor system reaches actors in other processes.
  enum Reach: Sendable {
    case member(Mesh)
    case client(MeshClient)
    /// No connection to other processes, for unit tests. The state of actors is kept in memory.
    case nothing(MemoryStore)
  }

  private init(id: NodeID, reach: Reach, tracer: (any Tracer)? = nil, metrics: (any MetricsFactory)? = nil) {
    self.id = id
    self.reach = reach
    placement = if case .member(let mesh) = reach { mesh.placement } else { nil }
    clock =
      switch reach {
      case .member(let mesh): mesh.clock
      case .client(let client): client.clock
      case .nothing(let memory): memory.clock
      }
    slowCalls = SlowCalls(clock.runtime)
    observer = CallObserver(tracer, metrics, runtime: clock.runtime)
    receptionist = Receptionist(of: id)
  }

  /// Creates the actor system of a member. A member has one.
  ///
  /// - Parameters:
  ///   - idleTime: keyed actors stop when they have had no call for this time, or for up to twice as long. Default 60
  ///     s.
  ///   - tracer: gets a span for each call that this system makes, such as `Cart.add`. Default nil: the tracer of the
  ///     process, if there is one.
  ///   - metrics: gets the duration of each call, as `shoal_actor_call_seconds` with the labels `type`, `method` and
  ///     `outcome`. Default nil: the backend that was set with `MetricsSystem.bootstrap`.
  /// - Throws: `MeshError` when `MeshConfiguration.placement` is not set, so that keys have no owners.
  public convenience init(
    _ mesh: Mesh, idleTime: Duration = .seconds(60), tracer: (any Tracer)? = nil, metrics: (any MetricsFactory)? = nil
  ) throws(MeshError) {
    guard mesh.placement.isEnabled else {
      throw MeshError(.invalidConfiguration, "actors need owners of keys: set configuration.placement on all members")
    }
    self.init(id: mesh.id, reach: .member(mesh), tracer: tracer, metrics: metrics)
    receptionist.join(mesh)
    mesh.shareActors { [weak self] in self?.facts ?? [] }
    // Detached tasks go on when the service that creates this actor system shuts down gracefully. They end with the
    // member.
    clock.runtime.detachedTask { [self] in await followMembers(of: mesh) }
    clock.runtime.detachedTask { [self] in await stopActors(of: mesh, after: idleTime) }
  }

  /// Creates an actor system that calls the actors of a cluster without being a member.
  public convenience init(_ client: MeshClient) {
    self.init(id: client.id, reach: .client(client))
  }

  /// Creates an actor system without a network, for unit tests. All actors run in it, and state is kept in memory.
  ///
  /// ```swift
  /// let actors = MeshActorSystem.local()
  /// actors.host(Cart.self) { _, actors in Cart(actorSystem: actors) }
  /// #expect(try await actors.actor(Cart.self, "user:7").add(item) == 1)
  /// ```
  public static func local() -> MeshActorSystem {
    let memory = MemoryStore()
    return MeshActorSystem(id: NodeID(high: 1, low: memory.clock.runtime.randomNumber()), reach: .nothing(memory))
  }

  /// Interval at which this member checks whether others have declared it dead, since no event reports that.
  private static let outageInterval = Duration.milliseconds(500)

  private func followMembers(of mesh: Mesh) async {
    let watch = clock.runtime.task { [self] in
      while (try? await clock.sleep(for: Self.outageInterval)) != nil { noteOutage(mesh.outage) }
    }
    for await _ in mesh.events {
      receptionist.note(living: Set(mesh.members.map(\.id)), departed: Set(mesh.departed.map(\.id)))
      noteOutage(mesh.outage)
    }
    watch.cancel()
    noteOutage(ActorCallError(.stopped, "this member has stopped"))
    receptionist.finish()
  }

  /// Records why keyed actors cannot be called from this process now, or nil when they can. If there is a reason, this
  /// also stops all keyed actors of this member, since other members may have started them.
  private func noteOutage(_ reason: ActorCallError?) {
    let isOver = outage.withLock { outage in
      // The code `.stopped` is final. A last periodic check may still report an earlier state, which is ignored.
      if outage?.code != .stopped { outage = reason }
      return outage == nil
    }
    if !isOver { running.stopAll() }
  }

  /// Stops keyed actors that are idle or whose keys other members own.
  private func stopActors(of mesh: Mesh, after idleTime: Duration) async {
    let search = clock.runtime.task { [self] in
      while (try? await clock.sleep(for: idleTime)) != nil { running.stopIdle() }
    }
    for await map in mesh.placement.maps {
      arrivals.withLock { arrivals in
        for (number, partition) in map.partitions.enumerated() {
          arrivals[number] = partition.owner == id ? arrivals[number] ?? clock.now : nil
        }
      }
      running.stopAll { map.partitions[map.partition(of: $0.key)].owner != id }
    }
    search.cancel()
  }

  /// Pause between taking over a key and starting its actor, so that calls at the key's former owner can end. Longer
  /// calls may fail to change the actor's state.
  private static let handOverTime = Duration.milliseconds(100)

  /// Waits until the calls that still run at a key's former owner have had time to end.
  func waitForHandOver(of key: String) async {
    guard case .member(let mesh) = reach else { return }
    let arrival = arrivals.withLock { $0[mesh.placement.partition(of: key)] }
    let rest = Self.handOverTime - (arrival.map { clock.now - $0 } ?? .zero)
    if rest > .zero { try? await clock.sleep(for: rest) }
  }

  /// Throws an error when another member owns an actor's key. Call this method after the actor has loaded its state: a
  /// member that does not know the key's new owner yet learns it when it calls the store.
  func confirmOwner(of identity: ActorIdentity) async throws {
    guard await owner(of: identity.key) == id else {
      throw StoreError(.noOwner, "\(identity) has moved to another member")
    }
  }

  // MARK: Actors with a key

  /// Lets this member run actors of a type. Call it on every member that owns keys, since an actor runs where its key
  /// is.
  ///
  /// - Parameter make: creates the actor for a key, when its first call arrives. When it throws, the call fails with
  ///   `.cannotStart`, and so do further calls for a second.
  public func host<Act: DistributedActor>(
    _ type: Act.Type, _ make: @escaping @Sendable (_ key: String, _ actors: MeshActorSystem) throws -> Act
  ) where Act.ActorSystem == MeshActorSystem {
    let name = ActorName.of(type)
    makers.withLock { makers in
      makers[name] = { key, actors in
        if let outage = actors.outage.withLock({ $0 }) { throw StoreError(.noOwner, outage.message) }
        return try make(key, actors)
      }
    }
    answerCalls(to: name)
    if type is any RemindedActor.Type, case .member(let mesh) = reach { takeReminders(of: name, in: mesh) }
  }

  func maker(of type: String) -> Maker? { makers.withLock { $0[type] } }

  /// Returns a reference to the actor with this key. It needs no network: the actor starts with its first call.
  ///
  /// - Parameters:
  ///   - type: the type of the actor, or the stub `$Name` of a `@Resolvable` protocol.
  ///   - key: up to 512 bytes without control characters.
  /// - Throws: `ActorCallError` with code `.invalidIdentity` when the key is longer or has control characters.
  public func actor<Act: DistributedActor>(_ type: Act.Type, _ key: String) throws -> Act
  where Act.ActorSystem == MeshActorSystem {
    guard key.utf8.count <= Self.keyLimit, key.unicodeScalars.allSatisfy({ $0.value >= 0x20 && $0.value != 0x7F })
    else {
      throw ActorCallError(
        .invalidIdentity,
        "a key has up to \(Self.keyLimit) bytes and no control characters, unlike \(key.debugDescription)"
      )
    }
    return try reference(to: ActorIdentity(type: ActorName.of(type), key: key))
  }

  /// Makes a reference to an actor.
  // Not optimised, because Swift 6.3 crashes when it specialises `resolve` for the stub of a protocol.
  @inline(never) @_optimize(none)
  func reference<Act: DistributedActor>(to identity: ActorIdentity) throws -> Act
  where Act.ActorSystem == MeshActorSystem {
    try Act.resolve(id: identity, using: self)
  }
}

extension Mesh {
  /// Why other members may have taken over keys that this member still counts as its own; nil if nothing suggests that.
  fileprivate var outage: ActorCallError? {
    if coordinationState == .isolated, !isIsolated {
      return ActorCallError(
        .unavailable, "others hold this member for dead, until its connection has been stable for a while")
    }
    return lacksQuorum ? ActorCallError(.unavailable, "too few voters are here; see mesh.health") : nil
  }

  /// Whether a quorum is configured, and this member sees too few of its voters. False before the voters are known for
  /// the first time.
  private var lacksQuorum: Bool {
    let seats = seats
    return !seats.isEmpty && (isIsolated || seats.count { $0.isPresent } < quorum.majority)
  }
}
