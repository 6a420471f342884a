#if Tools
import Foundation
import Programs
import Shoal

/// Kills and stops agents while tasks raise counters. Then compares the counters with the results that the tasks got.
struct FaultScenario: Sendable {
  private static let agentCount = 5
  private static let keys = (0..<16).map { "counter:\($0)" }

  let seconds: Double
  let onDisk: Bool

  /// The results of all attempts to raise one counter.
  private struct Count {
    var done = 0
    /// Attempts that may or may not have raised the counter.
    var unknown = 0
    var refused = 0
  }

  /// The number of counters whose values contradict the results of their writes.
  static let wrong = Metric("wrong_counters", "1")

  /// Plays the faults. Returns the figures, and sentences about them.
  func play(in folder: URL) async throws -> (Samples, String) {
    let subject = try await ShoalSubject.start(in: folder, onDisk: onDisk, count: Self.agentCount)
    var programs = subject.servers.programs
    defer { for program in programs { program.send(SIGKILL) } }
    let counters = subject.mesh.store("counters", of: Int.self)
    let end = ContinuousClock.now + .seconds(seconds)
    async let raised = raise(counters, until: end)

    var (killed, stopped) = (0, 0)
    while ContinuousClock.now < end {
      let agent = Int.random(in: programs.indices)
      var dead: NodeID?
      if Bool.random() {
        dead = subject.mesh.member(named: "n\(agent)")?.id
        programs[agent].send(SIGKILL)
        programs[agent].wait()
        try await Task.sleep(for: .seconds(Double.random(in: 0...4)))
        programs[agent] = try subject.servers.launch(agent)
        killed += 1
      } else {
        programs[agent].send(SIGSTOP)
        try await Task.sleep(for: .seconds(Double.random(in: 0...12)))
        programs[agent].send(SIGCONT)
        stopped += 1
      }
      // Waits until two living members hold each partition, since entries in memory are lost when all members with a
      // copy die. The next fault need not wait for all copies.
      try await Servers.until {
        guard
          subject.mesh.placement.map.partitions.allSatisfy({ partition in
            partition.holders.count >= 2 && !partition.holders.contains { $0 == dead }
          })
        else {
          throw Exchange.Broken(description: "partitions have one replica, or none")
        }
      }
    }

    let counts = await raised
    var wrong: [String] = []
    for key in Self.keys {
      let count = counts[key] ?? Count()
      let value = try await Servers.until { try await counters.get(key)?.value ?? 0 }
      guard !(count.done...(count.done + count.unknown)).contains(value) else { continue }
      wrong.append(
        "\(key) is \(value), after \(count.done) acknowledged writes and \(count.unknown) with an unknown outcome")
    }
    let total = counts.values.reduce(into: Count()) {
      $0.done += $1.done
      $0.unknown += $1.unknown
      $0.refused += $1.refused
    }
    let summary =
      "\(Self.agentCount) agents\(onDisk ? " on disk" : ""), \(killed) killed and \(stopped) stopped in \(Int(seconds)) s: \(total.done) writes acknowledged, "
      + "\(total.refused) refused, \(total.unknown) unknown; \(wrong.count) of \(Self.keys.count) counters are wrong"
    await subject.mesh.shutdown()
    var samples = Samples()
    samples.add(Self.wrong, wrong.count)
    for (name, count) in [
      "killed": killed, "paused": stopped, "done": total.done, "refused": total.refused, "unknown": total.unknown,
    ] {
      samples.add(Metric(name, "1"), count)
    }
    return (samples, (wrong + [summary]).joined(separator: "\n"))
  }

  /// Raises counters in 64 tasks at once, and counts the results.
  private func raise(_ counters: Store<Int>, until end: ContinuousClock.Instant) async -> [String: Count] {
    await withTaskGroup(of: [String: Count].self) { group in
      for _ in 0..<64 {
        group.addTask {
          var counts: [String: Count] = [:]
          while ContinuousClock.now < end, let key = Self.keys.randomElement() {
            do {
              _ = try await counters.update(key) { ($0 ?? 0) + 1 }
              counts[key, default: Count()].done += 1
            } catch {
              let mayBeApplied = (error as? StoreError)?.mayBeApplied ?? true
              if mayBeApplied {
                counts[key, default: Count()].unknown += 1
              } else {
                counts[key, default: Count()].refused += 1
              }
            }
          }
          return counts
        }
      }
      return await group.reduce(into: [:]) { all, counts in
        all.merge(counts) {
          Count(done: $0.done + $1.done, unknown: $0.unknown + $1.unknown, refused: $0.refused + $1.refused)
        }
      }
    }
  }
}
#endif
