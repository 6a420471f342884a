import Foundation
import Shoal
import ShoalRecipes

/// A Swift service that writes invoices with consecutive numbers, beside the programs in Tests/Support/Invoices.
package enum InvoiceService {
  struct Settings: Codable {
    let folder: String
    let address: String
    let agents: [String]
  }

  /// The command that starts the service. It runs until the office is closed.
  ///
  /// - Parameters:
  ///   - folder: where the book is.
  ///   - agents: the IP addresses of the agents, which are the voters.
  package static func command(in folder: String, at address: String, agents: [String]) throws -> [String] {
    let settings = Settings(folder: folder, address: address, agents: agents)
    return FieldProgram.command("invoices", String(decoding: try JSONEncoder().encode(settings), as: UTF8.self))
  }

  static func run(_ settings: Settings) async throws {
    let book = InvoiceBook(folder: settings.folder)
    let mesh = try await Mesh.start(configuration(settings))
    try await mesh.waitUntilAdmitted()
    _ = try await mesh.publish(Array("open".utf8), to: Topic("office", order: .latest))
    let invoices = mesh.store("invoices", of: UInt64.self)
    let lock = ClusterLock("invoices", on: mesh)
    while try await lock.withLock({ token in try await Self.write(under: token, to: invoices, book) }) {}
    await mesh.leave()
  }

  private static func configuration(_ settings: Settings) -> MeshConfiguration {
    var configuration = MeshConfiguration(
      name: "service", key: nil, bind: "\(settings.address):7946",
      seeds: settings.agents.map { "\($0):7946" }, preset: .local)
    configuration.insecure = true
    configuration.stateFile = "\(settings.folder)/service.state"
    configuration.coordination.quorum = .expectedSize(settings.agents.count)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.copies = 3
    configuration.placement?.partitions = 32
    configuration.placement?.storeMemoryLimit = 16 << 20
    return configuration
  }

  /// Writes the next invoice. Once the office is closed, writes down the keys of all entries instead.
  ///
  /// - Returns: whether the office is open.
  private static func write(under token: UInt64, to invoices: Store<UInt64>, _ book: InvoiceBook) async throws -> Bool {
    try book.note(token, "begins")
    let keys = try await patiently { try await invoices.entries().keys.sorted() }
    let isOpen = !keys.contains("closed")
    if isOpen {
      let key = String(format: "%05d-swift", keys.count + 1)
      try await patiently { try await invoices.set(key, token) }
      try book.note(token, key)
    } else {
      try book.note(token, "closed")
      try Data(keys.joined(separator: "\n").utf8).write(
        to: URL(fileURLWithPath: "\(book.folder)/swift.seen"), options: .atomic)
    }
    return isOpen
  }

  /// Repeats a call while a key has no owner. All calls here may be made twice.
  @discardableResult
  private static func patiently<Result>(_ call: () async throws -> Result) async throws -> Result {
    while true {
      do { return try await call() } catch let error as StoreError {
        guard [.noOwner, .tooFewCopies, .unknown].contains(error.code) else { throw error }
        try Task.checkCancellation()
      }
    }
  }
}
