import Foundation
import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// A bank with transfers between actors, through rolling updates between two versions of its types.
@Suite struct BankCampaignTests {
  private static let seeds = randomSeeds("SHOAL_BANK_SEEDS", count: 6)

  private struct Violations: Error, CustomStringConvertible {
    let description: String
  }

  /// Updates five members one after the other, takes two back, and updates them again. In every fourth seed, members
  /// also crash or hang.
  private static func play(seed: UInt64) async throws {
    let bank = Bank(seed: seed)
    let hasFaults = seed.isMultiple(of: 4)
    try await TestCluster.run(members: 5, seed: seed) { configuration in
      if !seed.isMultiple(of: 3) { configuration.coordination.quorum = .expectedSize(5) }
    } service: { mesh in
      try await bank.serve(mesh)
    } test: { cluster in
      let client = try await cluster.connectClient()
      async let customers: Void = bank.transfer(as: "client", through: MeshActorSystem(client), clock: client.clock) {
        false
      }
      for (member, isNew) in [
        (0, true), (1, true), (2, true), (2, false), (1, false), (3, true), (4, true), (1, true), (2, true),
      ] {
        try await cluster.run(for: .milliseconds(bank.draw(below: 3_000)))
        if hasFaults, bank.draw(below: 3) == 0 {
          bank.books.change { $0.faults.append(cluster.clock.now) }
          try await cluster.injectFaults([.crash, .pause], for: .milliseconds(1))
          try await cluster.settle()
        }
        await cluster.leave(member)
        bank.books.change { $0.isNew[member.testMemberName] = isNew }
        try await cluster.restart(member)
        try await cluster.settle()
      }
      bank.books.change { $0.isOver = true }
      await customers
      try await cluster.run(for: .seconds(20))
      let (actors, books) = (MeshActorSystem(client), bank.books.value)
      var ledgers: [NewAccount.Ledger] = []
      for key in Bank.accounts { ledgers.append(try await actors.actor(NewAccount.self, key).statement()) }
      let violations = books.violations(in: ledgers) + (cluster.isRepeatable ? [] : ["the run is not repeatable"])
      guard violations.isEmpty else { throw Violations(description: violations.prefix(5).joined(separator: "\n")) }
    }
  }

  @Test(
    "no money is lost, except in a transfer that a crash or pause has cut and whose caller was told", arguments: seeds)
  func rollingUpdates(seed: UInt64) async {
    do { try await Self.play(seed: seed) } catch {
      Issue.record(error, "SHOAL_BANK_SEEDS=\(seed) make test ONLY=BankCampaignTests")
    }
  }
}

/// The service and the customers of the bank.
private final class Bank: Sendable {
  static let accounts = (0..<8).map { "account-\($0)" }

  let books: Shared<Books>

  init(seed: UInt64) { books = Shared(Books(random: seed)) }

  func draw(below limit: Int) -> Int {
    books.change { books in
      books.random = books.random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return Int(books.random >> 33) % limit
    }
  }

  /// Hosts the accounts of the member's version, and makes transfers until the member leaves.
  func serve(_ mesh: Mesh) async throws {
    let actors = try MeshActorSystem(mesh)
    let isNew = books.value.isNew[mesh.myself.name] == true
    if isNew {
      actors.host(NewAccount.self) { _, actors in NewAccount(mesh.clock, actorSystem: actors) }
    } else {
      actors.host(Account.self) { _, actors in Account(mesh.clock, actorSystem: actors) }
    }
    await transfer(as: mesh.myself.name, through: actors, clock: mesh.clock, isNew: isNew) {
      mesh.myself.flags.contains(.leaving)
    }
  }

  /// Makes transfers that take up to two seconds. Half of the callers give up within a second.
  func transfer(
    as caller: String, through actors: MeshActorSystem, clock: MeshClock, isNew: Bool = false,
    until isLeaving: () -> Bool
  )
    async
  {
    while !books.value.isOver, !isLeaving(), (try? await clock.sleep(for: .milliseconds(draw(below: 300)))) != nil {
      let (from, to, work) = (
        Self.accounts[draw(below: 8)], Self.accounts[draw(below: 8)], draw(below: 3) * draw(below: 1_000)
      )
      let number = books.change { books in
        books.transfers.append(
          Books.Transfer(caller: caller, begin: clock.now, error: ActorCallError(.lost, "under way", mayHaveRun: true)))
        return books.transfers.count - 1
      }
      var failure: ActorCallError?
      do {
        try await actors.withCalls(timeout: draw(below: 2) == 0 ? .seconds(15) : .milliseconds(1 + draw(below: 1_000)))
        {
          if isNew { return try await actors.actor(NewAccount.self, from).transfer(number, to: to, milliseconds: work) }
          try await actors.actor(Account.self, from).transfer(number, to: to, milliseconds: work)
        }
      } catch { failure = error as? ActorCallError ?? ActorCallError(.failed, "\(error)", mayHaveRun: true) }
      books.change { [failure] in ($0.transfers[number].error, $0.transfers[number].end) = (failure, clock.now) }
      if isNew, (try? await actors.actor(NewAccount.self, to).reward(number)) != nil {
        books.change { $0.rewards.append(number) }
      }
    }
  }
}

/// What the customers of the bank were told.
private struct Books {
  struct Transfer {
    let caller: String
    let begin: MeshClock.Instant
    var end: MeshClock.Instant?
    var error: ActorCallError?
  }

  var random: UInt64
  var isNew: [String: Bool] = [:]
  var isOver = false
  var transfers: [Transfer] = []
  /// The confirmed changes of a field that only the new version has.
  var rewards: [Int] = []
  /// The times at which a member crashed or began to hang.
  var faults: [MeshClock.Instant] = []

  func violations(in ledgers: [NewAccount.Ledger]) -> [String] {
    func counts(_ list: KeyPath<NewAccount.Ledger, [Int]>) -> [Int: Int] {
      Dictionary(ledgers.flatMap { $0[keyPath: list] }.map { ($0, 1) }, uniquingKeysWith: +)
    }
    let (debits, credits, kept) = (counts(\.debits), counts(\.credits), counts(\.rewards))
    // A campaign without confirmed transfers, timeouts and new fields would prove nothing.
    guard transfers.count(where: { $0.error == nil }) > 20, transfers.count(where: { $0.error?.code == .timedOut }) > 5,
      rewards.count > 5
    else { return ["too little has happened"] }
    return rewards.filter { kept[$0] != 1 }.map { "reward \($0) was confirmed, but is there \(kept[$0] ?? 0) times" }
      + transfers.enumerated().compactMap { number, transfer in
        // A method takes up to 2 s, and a paused member goes on after up to 15 s.
        let isNearFault = faults.contains {
          ($0 - .seconds(3)) < transfer.end ?? $0 && transfer.begin < $0 + .seconds(16)
        }
        let isRight =
          switch (debits[number] ?? 0, credits[number] ?? 0) {
          case (1, 1): transfer.error?.mayHaveRun != false
          case (0, 0): transfer.error != nil
          case (1, 0): transfer.error?.mayHaveRun == true && isNearFault
          default: false
          }
        let isTrueOutcome =
          isNearFault
          || [nil, .timedOut, .unavailable, .notHosted, .cancelled, .stopped].contains(transfer.error?.code)
        return isRight && isTrueOutcome
          ? nil
          : "transfer \(number) by \(transfer.caller) from \(transfer.begin) to \(transfer.end ?? transfer.begin) has \(debits[number] ?? 0) debits and \(credits[number] ?? 0) credits, "
            + "and its caller got: \(transfer.error.map { "\($0.code) \($0) \($0.mayHaveRun)" } ?? "success")"
      }
  }
}

/// The first version of an account. Each transfer moves one coin, and is noted by its number.
distributed actor Account {
  typealias ActorSystem = MeshActorSystem

  struct Ledger: Codable { var debits = [Int](), credits = [Int]() }

  private let ledger = Persisted("ledger", default: Ledger())
  private let clock: MeshClock

  init(_ clock: MeshClock, actorSystem: MeshActorSystem) {
    self.actorSystem = actorSystem
    self.clock = clock
  }

  distributed func transfer(_ number: Int, to other: String, milliseconds: Int) async throws {
    try await ledger.update { $0.debits.append(number) }
    try await clock.sleep(for: .milliseconds(milliseconds))
    try await actorSystem.actor(Account.self, other).credit(number)
  }

  distributed func credit(_ number: Int) async throws { try await ledger.update { $0.credits.append(number) } }
}

/// The second version of an account: renamed, and with a further property that is not optional.
distributed actor NewAccount: NamedActor {
  typealias ActorSystem = MeshActorSystem
  static let actorName = "Account"

  struct Ledger: Codable { var debits = [Int](), credits = [Int](), rewards = [Int]() }

  private let ledger = Persisted("ledger", default: Ledger())
  private let clock: MeshClock

  init(_ clock: MeshClock, actorSystem: MeshActorSystem) {
    self.actorSystem = actorSystem
    self.clock = clock
  }

  /// Confirms its state after the wait, which fails if a later instance has started.
  distributed func transfer(_ number: Int, to other: String, milliseconds: Int) async throws {
    try await ledger.update { $0.debits.append(number) }
    try await clock.sleep(for: .milliseconds(milliseconds))
    try await ledger.update { _ in }
    try await actorSystem.actor(NewAccount.self, other).credit(number)
  }

  distributed func credit(_ number: Int) async throws { try await ledger.update { $0.credits.append(number) } }
  distributed func reward(_ number: Int) async throws { try await ledger.update { $0.rewards.append(number) } }
  distributed func statement() -> Ledger { ledger.value }
}
