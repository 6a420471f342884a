import Foundation
import Logging
import ServiceLifecycle
import Shoal
import ShoalActors

/// Runs shopping carts as actors in three processes. Each customer has one cart, whichever process asks for it. One
/// process is killed, the others are restarted, and no item is lost or bought twice.
///
///     swift run Carts                   puts 20,000 items into carts
///     swift run Carts 50000             puts 50,000 items into carts
///     swift run Carts 50000 old/Carts   begins with servers of another build, so the restarts are a rolling update
///     swift run Carts --baskets         does without actors; see `Baskets`
@main
struct Carts {
  static let usesBaskets = CommandLine.arguments.contains("--baskets")

  static func main() async throws {
    let arguments = CommandLine.arguments.dropFirst().filter { $0 != "--baskets" }
    if arguments.first == "serve" {
      try await serve(Array(arguments.dropFirst()))
    } else {
      let former = arguments.dropFirst().first.map { URL(fileURLWithPath: $0) }
      try await Shop(itemCount: arguments.first.flatMap { Int($0) } ?? 20_000, formerProgram: former).play()
    }
  }
}

/// The cart of one customer. It runs on the member that owns the customer's name.
distributed actor Cart {
  typealias ActorSystem = MeshActorSystem
  private let items = Persisted("items", default: [Int]())

  /// Puts an item into the cart, and returns how many items the cart has. Two members have the item by then.
  distributed func add(_ item: Int) async throws -> Int {
    try await items.update { items in
      items.append(item)
      return items.count
    }
  }

  distributed var content: [Int] { items.value }
}

extension MeshActorSystem: CartService {
  func add(_ item: Int, for customer: String) async throws -> Bool {
    do { _ = try await actor(Cart.self, customer).add(item) } catch let error as ActorCallError where error.mayHaveRun {
      return false
    }
    return true
  }

  func items(of customer: String) async throws -> [Int] { try await actor(Cart.self, customer).content }
}

/// Runs a process that has carts, until it gets SIGTERM.
func serve(_ arguments: [String]) async throws {
  // Ends this process together with the process that started it: standard input closes then, even after a kill.
  FileHandle.standardInput.readabilityHandler = { if $0.availableData.isEmpty { exit(0) } }
  let configuration = try configuration(arguments[0], seeds: [arguments[1]])
  let mesh: Mesh
  if Carts.usesBaskets {
    mesh = try await startBasketServer(configuration)
  } else {
    mesh = try await Mesh.start(configuration)
    try MeshActorSystem(mesh).host(Cart.self) { _, actors in Cart(actorSystem: actors) }
  }
  try await ServiceGroup(services: [mesh], gracefulShutdownSignals: [.sigterm], logger: configuration.logger).run()
}

func configuration(_ name: String, seeds: [String]) throws -> MeshConfiguration {
  let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
  var configuration = MeshConfiguration(name: name, key: key, bind: "127.0.0.1:0", seeds: seeds)
  configuration.placement = PlacementConfiguration()
  if Carts.usesBaskets {
    configuration.placement?.keepsData = true
  } else {
    configuration.placement?.storeMemoryLimit = 256 << 20
  }
  configuration.logger.logLevel = .error
  return configuration
}
