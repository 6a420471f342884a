import AllocationCounter
import EngineWorkload
import ShoalCore

#if canImport(Glibc)
import Glibc
#else
import Darwin
#endif

/// Counts the allocations per packet of an engine that has run for a while. Also measures the time per packet and the
/// memory per member, in clusters of two sizes.
///
/// Exits with 1 when traffic allocates more than its allowance, or when a member costs over 48 bytes. With `--timed`,
/// which needs an idle machine, it also fails when a packet takes over twice as long among 10,000 members as among 100.
@main
struct AllocationProbe {
  private static let sizes = [100, 10_000]
  private static let rounds = 5
  private static let isTimed = CommandLine.arguments.contains("--timed")
  private static let attempts = isTimed ? 6 : 1
  private static let bytesPerMember = 48.0
  /// Cluster size from which `bytesPerMember` is checked. In smaller clusters, the fixed memory of an engine outweighs
  /// that of its members.
  private static let bytesCountFrom = 1_000
  private static let ratioLimit = 2.0

  static func main() {
    guard allocation_counter_is_available() else {
      print("Allocations can be counted with glibc only: nothing was measured.")
      return
    }
    var faults: [String] = []
    let control = Measurement.allocations { Control.allocateOnce() }
    print("control: one allocation on purpose, \(control) counted\n")
    if control != 1 { faults.append("The control counted \(control) allocations instead of 1.") }

    print(ProbeTable.memoryHead)
    let subjects = sizes.map { size in joined(size, faults: &faults) }
    print("\n" + ProbeTable.trafficHead(sizes))
    measure(subjects, faults: &faults)
    for fault in faults { print("FAILED " + fault) }
    if !faults.isEmpty { exit(1) }
    print("\nNothing allocates per packet, and what members cost is within its bound.")
  }

  /// Returns an engine that has joined and run for ten minutes. The memory of its members' records is not counted,
  /// because it shares them with an earlier engine.
  private static func joined(_ size: Int, faults: inout [String]) -> Subject {
    let crowd = Crowd(count: size)
    let interner = MemberRecordInterner()
    Subject(crowd: crowd, interner: interner).join()
    let (subject, bytes) = Measurement.keeping {
      let subject = Subject(crowd: crowd, interner: interner)
      subject.join()
      // In ten minutes, all rare work happens at least once: rounds of probes, searches for seeds, gossip.
      subject.advance(by: .seconds(600))
      subject.releaseBuffers()
      return subject
    }
    let perMember = Double(bytes) / Double(size)
    print(
      ProbeTable.memoryRow(
        size, table: subject.engine.tableByteCount, ring: subject.engine.ringByteCount, all: Int(bytes)))
    if size >= bytesCountFrom, perMember > bytesPerMember {
      faults.append("A member costs \(ProbeTable.tenths(perMember)) bytes, over \(bytesPerMember).")
    }
    return subject
  }

  private static func measure(_ subjects: [Subject], faults: inout [String]) {
    let scenarios = subjects.map { Scenario.all(for: $0) }
    for number in scenarios[0].indices {
      let scenario = scenarios[0][number]
      var results = subjects.map { _ in Measurement() }
      var ratio = Double.infinity
      // Measures again if the ratio is too high, because the machine may have been busy.
      for attempt in 0..<attempts where ratio > ratioLimit {
        measure(scenarios.map { $0[number] }, subjects, attempt: attempt, into: &results)
        ratio = results[1].nanosecondsPerPacket / results[0].nanosecondsPerPacket
      }
      print(ProbeTable.trafficRow(scenario, results, ratio: ratio))
      for (size, result) in zip(sizes, results) where !result.isWithin(scenario.allowance) {
        faults.append(
          "\(scenario.name): \(result.allocations) allocations in \(result.steps) steps at \(size) members.")
      }
      if !results.allSatisfy(\.isProven) {
        faults.append("\(scenario.name): the engine did not see the traffic that was meant.")
      }
      if isTimed, ratio > ratioLimit {
        faults.append("\(scenario.name): costs \(ProbeTable.tenths(ratio)) times as much.")
      }
    }
  }

  /// Measures the cluster sizes in turns, so that a busy machine disturbs both. The first round only warms up, and the
  /// best time of the other rounds counts.
  private static func measure(
    _ scenarios: [Scenario], _ subjects: [Subject], attempt: Int, into results: inout [Measurement]
  ) {
    for round in 0...rounds {
      for (size, subject) in subjects.enumerated() {
        let measured = Measurement(of: scenarios[size], subject, round: attempt * (rounds + 1) + round)
        if round > 0 { results[size].add(measured) }
      }
    }
  }
}
