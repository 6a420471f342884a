import Foundation
import Shoal
import ShoalActors
import Synchronization

/// How the shop reaches the carts on its servers.
protocol CartService: Sendable {
  /// Returns false if it is unknown whether the item was added.
  func add(_ item: Int, for customer: String) async throws -> Bool
  func items(of customer: String) async throws -> [Int]
}

/// Starts three servers and puts items into carts while one server is killed and the others are restarted. Then
/// compares the carts with what the calls have returned.
struct Shop {
  let itemCount: Int
  /// The program that the servers run until their restart; nil for this one.
  let formerProgram: URL?
  private static let servers = ["a", "b", "c"]
  private static let customerCount = 500

  func play() async throws {
    if ProcessInfo.processInfo.environment["SHOAL_KEY"] == nil {
      setenv("SHOAL_KEY", try ClusterKey.generate().base64, 1)
    }
    var configuration = try configuration("market", seeds: [])
    configuration.tags = ["weight": "0"]
    let mesh = try await Mesh.start(configuration)
    let carts: any CartService = Carts.usesBaskets ? Baskets(mesh: mesh) : try MeshActorSystem(mesh)
    var processes = try Self.servers.map { try start($0, seed: mesh.endpoint, program: formerProgram) }
    await waitForCopies(in: mesh)
    print("three servers run the carts of \(Self.customerCount) customers; putting \(itemCount) items into them")

    let sales = Sales()
    let shopping = Task { await fillCarts(on: carts, sales) }
    for (position, name) in Self.servers.enumerated() {
      let before = sales.count
      let former = mesh.member(named: name)?.id
      let isKilled = position == 0
      if isKilled { kill(processes[position].processIdentifier, SIGKILL) } else { processes[position].terminate() }
      processes[position].waitUntilExit()
      processes[position] = try start(name, seed: mesh.endpoint)
      for await _ in mesh.events {
        if let present = mesh.member(named: name), present.id != former { break }
      }
      await waitForCopies(in: mesh)
      print("\(name) was \(isKilled ? "killed" : "restarted"); \(sales.count - before) items came meanwhile")
    }
    await shopping.value

    let isRight = try await check(sales, on: carts)
    for process in processes { process.terminate() }
    for process in processes { process.waitUntilExit() }
    await mesh.leave()
    exit(isRight ? 0 : 1)
  }

  private static func customer(of item: Int) -> String { "customer:\(item % customerCount)" }

  /// Puts items into carts, 32 at a time.
  private func fillCarts(on carts: any CartService, _ sales: Sales) async {
    await withTaskGroup(of: Void.self) { group in
      for _ in 0..<32 {
        group.addTask {
          while case let item = sales.next(), item < itemCount {
            do {
              sales.note(item, isSure: try await carts.add(item, for: Self.customer(of: item)))
            } catch { print("item \(item) was refused: \(error)") }
          }
        }
      }
    }
  }

  /// Looks into all carts. An item must be there once when its call has returned, and at most once when the outcome of
  /// the call is unknown.
  private func check(_ sales: Sales, on carts: any CartService) async throws -> Bool {
    var counts: [Int: Int] = [:]
    for number in 0..<min(Self.customerCount, itemCount) {
      for item in try await carts.items(of: Self.customer(of: number)) { counts[item, default: 0] += 1 }
    }
    let lost = sales.sure.count { counts[$0] == nil }
    let twice = counts.values.count { $0 > 1 }
    print("\(sales.sure.count) items: \(lost) lost, \(twice) there twice")
    print(
      "\(sales.unsure.count) calls ended without an answer; \(sales.unsure.count { counts[$0] != nil }) of them had run"
    )
    return lost == 0 && twice == 0 && sales.sure.count + sales.unsure.count == itemCount
  }

  private func waitForCopies(in mesh: Mesh) async {
    for await _ in mesh.placement.maps where mesh.members.count >= 4 && mesh.placement.isComplete { return }
  }

  private func start(_ name: String, seed: Endpoint, program: URL? = nil) throws -> Process {
    let process = Process()
    process.executableURL = program ?? Bundle.main.executableURL
    process.arguments = ["serve", name, "\(seed)"] + (Carts.usesBaskets ? ["--baskets"] : [])
    process.standardInput = Pipe()  // closes when this process ends, which tells the server to end as well
    try process.run()
    return process
  }
}

/// Gives each item a number, and records which items are surely in a cart, and which may be.
private final class Sales: Sendable {
  private let taken = Atomic(0)
  private let noted = Mutex<(sure: Set<Int>, unsure: Set<Int>)>(([], []))

  var sure: Set<Int> { noted.withLock { $0.sure } }
  var unsure: Set<Int> { noted.withLock { $0.unsure } }
  var count: Int { noted.withLock { $0.sure.count + $0.unsure.count } }

  func next() -> Int { taken.add(1, ordering: .relaxed).oldValue }

  func note(_ item: Int, isSure: Bool) {
    noted.withLock { noted in _ = isSure ? noted.sure.insert(item) : noted.unsure.insert(item) }
  }
}
