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
/// says whether the method may have run. Calls that have certainly not run are retried until the timeout, unless the
/// actor's mailbox is full. A method that has begun runs to its end, also when its caller gives up or its key moves.
///
/// ## Timeouts and cancellation
///
/// A call has had a *side effect* once it has updated a `Persisted` value or called an actor. Shoal never drops or
/// retries it by itself after that. When a caller times out or is cancelled, the effect depends on how far its call is:
///
/// | the call | effect |
/// |---|---|
/// | has not started | It is dropped. |
/// | waits in `update` behind other updates, and has had no side effect | It is dropped, and `update` throws `CancellationError`. |
/// | waits in `actorSystem.whileCallerWaits { … }` | That closure is cancelled. |
/// | runs any other code | The method runs to its end. |
///
/// ## Local calls
///
/// A call to an actor in the caller's own process is not encoded. So a value that cannot be encoded fails only when the
/// actor happens to be remote. Once the method runs, a local call has no timeout, unless `withCalls` sets one.
///
/// Calls take a slower path for generic methods, on other systems than Linux, and with Swift 6.4.
///
/// ## Handovers
///
/// While an actor moves to another member, new calls wait for the old instance's running methods. One of those methods
/// may itself be waiting for an actor that calls back. To avoid that deadlock, the old instance still takes calls from
/// the actors that it waits for.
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
  /// The timeout of a call, including automatic retries: 14 s, which outlasts the failover of a paused coordinator.
  /// `withCalls` sets another timeout.
  public static let defaultTimeout: Duration = .seconds(14)

  /// The NodeID of the process in which this actor system runs.
  let id: NodeID
  let reach: ActorTransport
  /// The owners of keys, as this member knows them; nil in a client.
  let placement: Placement?
  let clock: MeshClock
  let running = RunningActors()
  let methods: RunningActorTasks
  let formerOwners = FormerPartitionOwners()
  let slowCalls: SlowActorCallStats
  let anchored = UnkeyedActors()
  let registry: NamedActorRegistry
  /// Why keyed actors cannot be called from this process at present, for instance because too few voters of the quorum
  /// are present; nil when they can.
  let outage = Mutex<ActorCallError?>(nil)
  let observer: ActorCallTelemetry?
  /// The number of calls of this process that wait for the answer of another one.
  let sentCalls = Atomic(0)
  let leaveState = Mutex(LeaveState.staying)
  /// Whether `local()` has made this system. Its calls are then encoded like calls between processes.
  let isStandalone: Bool
  private let hosted = Mutex<[String: HostedActorType]>([:])

  /// The member or client through which an actor system reaches actors in other processes.
  enum ActorTransport: Sendable {
    case member(Mesh)
    case client(MeshClient)
  }

  private init(
    _ reach: ActorTransport, tracer: (any Tracer)? = nil, metrics: (any MetricsFactory)? = nil,
    isStandalone: Bool = false
  ) {
    (self.reach, self.isStandalone) = (reach, isStandalone)
    let messaging: MessagingConfiguration
    switch reach {
    case .member(let mesh):
      (id, placement, clock, messaging) = (mesh.id, mesh.placement, mesh.clock, mesh.configuration.messaging)
    case .client(let client):
      (id, placement, clock, messaging) = (client.id, nil, client.clock, MessagingConfiguration())
    }
    methods = RunningActorTasks(costLimit: messaging.receiveLimitInAll, clock: clock)
    slowCalls = SlowActorCallStats(clock.runtime)
    observer = ActorCallTelemetry(tracer, metrics, runtime: clock.runtime)
    registry = NamedActorRegistry(of: id)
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
    self.init(.member(mesh), tracer: tracer, metrics: metrics)
    follow(mesh, idleTime: idleTime)
  }

  /// Creates an actor system that calls the actors of a cluster without being a member.
  public convenience init(_ client: MeshClient) { self.init(.client(client)) }

  /// Creates the actor system of a new cluster with one member and no network, for unit tests.
  ///
  /// ```swift
  /// let actors = MeshActorSystem.local()
  /// actors.host(Cart.self) { _, actors in Cart(actorSystem: actors) }
  /// #expect(try await actors.actor(Cart.self, "user:7").add(item) == 1)
  /// ```
  /// Stores, reminders and limits are those of production, and calls are encoded as between two members. The cluster
  /// runs in real time, until the process ends. For virtual time and faults, give a member of a `TestCluster` to
  /// `init(_:idleTime:tracer:metrics:)`.
  public static func local() -> MeshActorSystem {
    let mesh: Mesh
    do { mesh = try Mesh.standalone() } catch {
      preconditionFailure("a member without a network cannot start: \(error)")
    }
    let system = MeshActorSystem(.member(mesh), isStandalone: true)
    system.follow(mesh, idleTime: .seconds(60))
    return system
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
    host(type, options: ActorOptions(), make)
  }

  /// Lets this member run actors of a type, as `host(_:_:)` does, with other limits.
  ///
  /// ```swift
  /// actors.host(Cart.self, options: ActorOptions(mailboxLimit: 100)) { _, actors in Cart(actorSystem: actors) }
  /// ```
  public func host<Act: DistributedActor>(
    _ type: Act.Type, options: ActorOptions,
    _ make: @escaping @Sendable (_ key: String, _ actors: MeshActorSystem) throws -> Act
  ) where Act.ActorSystem == MeshActorSystem {
    let name = ActorTypeName.of(type)
    hosted.withLock { $0[name] = HostedActorType(options: options) { try make($0, $1) } }
    answerCalls(to: type)
    if type is any RemindedActor.Type, let mesh {
      takeReminders(of: name, in: mesh, limit: options.maxConcurrentReminders)
    }
  }

  func hostedType(named name: String) -> HostedActorType? { hosted.withLock { $0[name] } }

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
        "the key \(key.debugDescription) is invalid; use at most \(Self.keyLimit) bytes and no control characters"
      )
    }
    return try reference(to: ActorIdentity(type: ActorTypeName.of(type), key: key))
  }

  /// Makes a reference to an actor.
  // Not optimised, because Swift 6.3 crashes when it specialises `resolve` for the stub of a protocol.
  @inline(never) @_optimize(none)
  func reference<Act: DistributedActor>(to identity: ActorIdentity) throws -> Act
  where Act.ActorSystem == MeshActorSystem {
    try Act.resolve(id: identity, using: self)
  }
}
