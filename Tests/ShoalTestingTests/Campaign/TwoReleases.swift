import Distributed
import Shoal
import ShoalActors
import ShoalRaft

/// The items of an application, as one of its two releases knows them. The second adds a field and an enum case.
protocol ReleaseItem: Codable, Equatable, Sendable {
  associatedtype Cart: ReleaseCart

  static var isNew: Bool { get }
  var id: Int { get }
  var count: Int { get set }

  init(id: Int, isRare: Bool)
  /// Sets the new field, if this release has it.
  mutating func annotate()
}

struct OldItem: ReleaseItem {
  typealias Cart = OldCart
  enum Kind: String, Codable { case usual }

  static let isNew = false
  let id: Int
  var count = 0
  var kind = Kind.usual

  init(id: Int, isRare: Bool) { self.id = id }
  func annotate() {}
}

struct NewItem: ReleaseItem {
  typealias Cart = NewCart
  enum Kind: String, Codable { case usual, rare }

  static let isNew = true
  let id: Int
  var count = 0
  var kind: Kind
  /// How often the item was annotated. A later write could hide the loss of a constant.
  var notes: Int?

  init(id: Int, isRare: Bool) { (self.id, kind) = (id, isRare ? .rare : .usual) }
  mutating func annotate() { notes = (notes ?? 0) + 1 }
}

/// The value in a store, in an actor and in a Raft group. Its items lie in an array, where unknown fields are hardest
/// to keep.
struct ItemList<Item: ReleaseItem>: Codable, Sendable {
  var items = (0..<4).map { Item(id: $0, isRare: false) }

  mutating func count(_ id: Int, annotates: Bool) {
    items[id].count += 1
    if annotates { items[id].annotate() }
  }
}

protocol ReleaseCart: DistributedActor where ActorSystem == MeshActorSystem {
  static func host(in actors: MeshActorSystem)
  /// Counts an item, and returns whether the new release has done that.
  static func count(_ id: Int, in actors: MeshActorSystem) async throws -> Bool
}

distributed actor OldCart: ReleaseCart {
  typealias ActorSystem = MeshActorSystem
  private let list = Persisted("list", default: ItemList<OldItem>())

  distributed func count(_ id: Int) async throws -> Bool {
    try await list.update { $0.count(id, annotates: false) }
    return false
  }

  static func host(in actors: MeshActorSystem) { actors.host(Self.self) { Self(actorSystem: $1) } }
  static func count(_ id: Int, in actors: MeshActorSystem) async throws -> Bool {
    try await actors.actor(Self.self, "\(id % 2)").count(id)
  }
}

distributed actor NewCart: ReleaseCart, NamedActor {
  typealias ActorSystem = MeshActorSystem
  static let actorName = "OldCart"
  private let list = Persisted("list", default: ItemList<NewItem>())

  distributed func count(_ id: Int) async throws -> Bool {
    try await list.update { $0.count(id, annotates: true) }
    return true
  }

  distributed func items() -> [NewItem] { list.value.items }

  static func host(in actors: MeshActorSystem) { actors.host(Self.self) { Self(actorSystem: $1) } }
  static func count(_ id: Int, in actors: MeshActorSystem) async throws -> Bool {
    try await actors.actor(Self.self, "\(id % 2)").count(id)
  }
}

/// The state machine. Only the new release can decode a command that annotates.
struct ItemMachine<Item: ReleaseItem>: RaftStateMachine, Codable {
  struct Command: Codable {
    let id: Int
    let annotates: Bool

    init(id: Int, annotates: Bool) { (self.id, self.annotates) = (id, annotates) }

    init(from decoder: any Decoder) throws {
      let fields = try decoder.container(keyedBy: CodingKeys.self)
      self.init(
        id: try fields.decode(Int.self, forKey: .id), annotates: try fields.decode(Bool.self, forKey: .annotates))
      guard Item.isNew || !annotates else {
        throw DecodingError.dataCorruptedError(forKey: .annotates, in: fields, debugDescription: "unknown command")
      }
    }
  }

  static var name: String { "items" }
  static var machineVersion: Int { Item.isNew ? 2 : 0 }
  static func machineVersion(for command: Command) -> Int { command.annotates ? 2 : 0 }

  var list = ItemList<Item>()

  mutating func apply(_ command: Command) -> Int {
    list.count(command.id, annotates: command.annotates)
    return list.items[command.id].count
  }
}
