import Shoal
import Synchronization

/// Keeps carts without actors or stores: the application copies partitions itself, where `Mesh.placement` tells it to.
struct Baskets: CartService {
  let mesh: Mesh

  func add(_ number: Int, for customer: String) async -> Bool {
    let _: Int = await ask(Item(customer: customer, number: number), about: customer)
    return true
  }

  func items(of customer: String) async -> [Int] {
    let items: [Item] = await ask(BasketQuestion(customer: customer), about: customer)
    return items.map(\.number)
  }

  /// Sends a request to the owner of a customer's basket, and retries until there is an answer. An item that is put in
  /// twice counts once.
  private func ask<Answer: Codable & Sendable>(_ question: some Codable & Sendable, about customer: String) async
    -> Answer
  {
    while true {
      if let owner = mesh.placement.owner(of: customer),
        let answer = try? await mesh.request(question, to: owner, expecting: Answer.self)
      {
        return answer
      }
      try? await Task.sleep(for: .milliseconds(20))
    }
  }
}

struct Item: Codable { var customer: String, number: Int }
/// A new item, which the owner of its basket sends to the other members with a replica of the basket.
struct Copied: Codable { var item: Item }
struct BasketQuestion: Codable { var customer: String }
/// Asks for the items of a partition. `epoch` and `revision` are the version of the asking member's partition map.
struct PartitionQuestion: Codable { var partition: Int, epoch: UInt64, revision: UInt64 }
struct NotOwner: Error, Codable {}

/// Starts a member that keeps baskets.
func startBasketServer(_ configuration: MeshConfiguration) async throws -> Mesh {
  var configuration = configuration
  let shelf = Shelf()

  // The owner of a basket puts an item into it, and answers when all other replicas of the basket have the item.
  configuration.handlers.onRequest(Item.self) { item, message in
    guard let mesh = message.mesh, mesh.placement.isOwner(of: item.customer) else { throw NotOwner() }
    let partition = mesh.placement.partition(of: item.customer)
    shelf.put([item], into: partition)
    var copied: Set<NodeID> = []
    // Send the item to the other members with this partition, until each has it or has given up its replica.
    while let next = others(with: partition, in: mesh).first(where: { !copied.contains($0) }) {
      do { _ = try await mesh.request(Copied(item: item), to: next, expecting: Int.self) } catch {
        try await Task.sleep(for: .milliseconds(20))
        continue
      }
      copied.insert(next)
    }
    return item.number
  }
  configuration.handlers.onRequest(Copied.self) { copied, message in
    guard let mesh = message.mesh else { throw NotOwner() }
    shelf.put([copied.item], into: mesh.placement.partition(of: copied.item.customer))
    return copied.item.number
  }
  configuration.handlers.onRequest(BasketQuestion.self) { question, message in
    guard let mesh = message.mesh, mesh.placement.isOwner(of: question.customer) else { throw NotOwner() }
    return shelf.items(in: mesh.placement.partition(of: question.customer)).filter { $0.customer == question.customer }
  }
  // Answers a member that begins to copy a partition. Waits for that member's map or a later one, so that it also gets
  // new items, and then returns the present ones. An earlier map may name the member too, and the next one drop it.
  configuration.handlers.onRequest(PartitionQuestion.self) { question, message in
    guard let mesh = message.mesh else { throw NotOwner() }
    let asked = (question.epoch, question.revision)
    for await map in mesh.placement.maps where (map.version.epoch, map.version.revision) >= asked {
      return shelf.items(in: question.partition)
    }
    // This member has stopped before it got that map.
    throw NotOwner()
  }

  let mesh = try await Mesh.start(configuration)
  Task {
    for await move in mesh.placement.moves {
      guard let source = move.source else {
        move.complete()
        continue
      }
      do {
        let version = mesh.placement.map.version
        let question = PartitionQuestion(partition: move.partition, epoch: version.epoch, revision: version.revision)
        let items = try await mesh.request(question, to: source, expecting: [Item].self)
        shelf.put(items, into: move.partition)
        move.complete()
      } catch { move.fail() }
    }
  }
  return mesh
}

/// Other members that have a replica of a partition, or are creating one.
private func others(with partition: Int, in mesh: Mesh) -> [NodeID] {
  let place = mesh.placement.map.partitions[partition]
  return (place.holders + place.moves.map(\.target)).filter { $0 != mesh.id }
}

/// The items that one process keeps, by partition.
final class Shelf: Sendable {
  private let partitions = Mutex<[Int: [String: Set<Int>]]>([:])

  func put(_ items: [Item], into partition: Int) {
    partitions.withLock { partitions in
      for item in items { partitions[partition, default: [:]][item.customer, default: []].insert(item.number) }
    }
  }

  func items(in partition: Int) -> [Item] {
    partitions.withLock { $0[partition] ?? [:] }.flatMap { customer, numbers in
      numbers.map { Item(customer: customer, number: $0) }
    }
  }
}
