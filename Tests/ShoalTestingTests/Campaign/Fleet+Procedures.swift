import Shoal
import ShoalTesting

/// What happens to a fleet: its operator's procedures, and faults. Each begins in a healthy cluster. Single steps,
/// such as a drain or a lost disk, are left to `HistoryTests`.
extension Fleet {
  enum Procedure: CaseIterable {
    case rollingRestart
    case rollingChangeOfLease
    case rollingChangeOfCopies
    case addOddServer
    case addWorkers
    case replaceWorkers
    case crashServers
    case replaceServer
    case shutDown
    case firewall
    case growBehindFirewall
  }

  /// Starts the first servers. Workers may join before most of them.
  func begin() async throws {
    var first: [Int] = []
    for number in 0..<quorum.seatCount + draw(0...1) {
      first.append(try await add(Machine(joinsOnly: number >= quorum.seatCount)))
    }
    var workers: [Int] = []
    for _ in 0..<draw(0...5) { workers.append(try await addWorker()) }
    // Before the first election, the rules are those of most members that have any.
    let early = toss() ? workers.filter { machines[$0].worker != .otherRules } : []
    let count = early.isEmpty ? first.count : draw(2...first.count)
    try await start(Array(first[..<count]) + early)
    try await pause(upTo: 10)
    try await start(Array(first[count...]))
    try await cluster.wait(within: .seconds(90)) { first.allSatisfy { cluster[$0].coordinator != nil } }
    try await start(workers.filter { !early.contains($0) })
  }

  func play(_ procedure: Procedure) async throws {
    switch procedure {
    case .rollingRestart: try await restartInTurn(shuffled(servers))
    case .rollingChangeOfLease:
      lease = lease == .seconds(2) ? .seconds(3) : .seconds(2)
      try await restartInTurn(shuffled(servers))
    case .rollingChangeOfCopies:
      copies = 5 - copies
      try await restartInTurn(shuffled(servers))
    case .addOddServer:
      try await start([try await add(Machine(joinsOnly: true, copies: 1))])
      try await pause(upTo: 20)
    case .addWorkers: try await startWorkers(draw(1...4))
    case .replaceWorkers:
      let old = workers
      if toss() { await crash(old) } else { try await leave(old) }
      discard(old)
      try await startWorkers(draw(0...5))
    case .crashServers:
      await crash(Array(shuffled(servers).prefix(draw(1...3))))
      try await pause(upTo: 40)
    case .replaceServer: try await replace(pick(servers))
    case .shutDown: try await shutDown()
    case .firewall:
      let all = shuffled(running)
      let count = draw(1...all.count - 1)
      try await separate(Array(all[..<count]), from: Array(all[count...])) {}
    case .growBehindFirewall:
      guard servers.count <= 5 else { return }
      var new: [Int] = []
      for _ in 0..<3 { new.append(try await add(Machine(joinsOnly: true))) }
      try await separate(new, from: running) { try await start(new) }
    }
  }

  private func startWorkers(_ count: Int) async throws {
    var new: [Int] = []
    for _ in 0..<count { new.append(try await addWorker()) }
    try await start(new)
  }

  /// The loop of the manual: `shoal safe NAME --wait`, and then a restart.
  private func restartInTurn(_ numbers: [Int]) async throws {
    for number in numbers {
      var safeSince = cluster.elapsed
      let end = cluster.elapsed + .seconds(180)
      while cluster.elapsed < safeSince + .seconds(5) {
        if let risk = await cluster[number].restartRisk(of: cluster[number].myself) {
          guard cluster.elapsed < end else {
            throw BrokenStatement("node-\(number) never gets safe to restart: \(risk)")
          }
          safeSince = cluster.elapsed
        }
        try await cluster.run(for: .milliseconds(500))
      }
      try await leave([number])
      try await pause(upTo: 3)
      try await start([number])
    }
  }

  /// Replaces a server by one of a new name, which starts before or after the old one ends.
  private func replace(_ old: Int) async throws {
    guard !hasNamedVoters else { return }
    let (new, isEarly) = (try await add(Machine(joinsOnly: true)), toss())
    if isEarly { try await start([new]) }
    if toss() { await crash([old]) } else { try await leave([old]) }
    discard([old])
    try await pause(upTo: 20)
    if !isEarly { try await start([new]) }
  }

  /// Stops the servers, and then all workers for good. The servers' disks alone must bring the cluster back.
  private func shutDown() async throws {
    for group in toss() ? [servers] : shuffled(servers).map({ [$0] }) {
      let start = cluster.elapsed
      try await leave(group)
      guard cluster.elapsed < start + .seconds(8) else { throw BrokenStatement("the leave of \(group) has timed out") }
    }
    try await pause(upTo: 20)
    await crash(workers)
    discard(workers)
    try await start(servers)
    try await startWorkers(draw(0...4))
  }

  private func separate(_ side: [Int], from other: [Int], meanwhile: () async throws -> Void) async throws {
    if toss() { cluster.reject(side, from: other) } else { cluster.partition(side, from: other) }
    try await meanwhile()
    try await pause(upTo: 45)
    cluster.heal()
  }
}
