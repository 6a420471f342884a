#if Tools
import Foundation
import Programs
import Shoal

/// Measures what a busy and a full cluster does: how soon a death is noticed, how fast reads are beside a hot key, and
/// the memory.
struct LoadScenario: Sendable {
  private static let limit = 64
  private static let value = [UInt8](repeating: 7, count: 1_000)
  private static let rounds = 5

  /// Returns the figures, and sentences about them.
  func play(in folder: URL) async throws -> (Samples, String) {
    let subject = try await ShoalSubject.start(in: folder, limit: Self.limit)
    var programs = subject.servers.programs
    defer { for program in programs { program.send(SIGKILL) } }
    let suspected = Task { await Self.suspicions(of: subject.mesh) }

    var times: [[Duration]] = []
    for isBusy in [false, true] {
      var found: [Duration] = []
      for round in 0..<Self.rounds {
        let load = isBusy ? Self.load(subject) : nil
        defer { load?.cancel() }
        if isBusy { try await Task.sleep(for: .seconds(1)) }
        found.append(try await Self.kill(round % 3, of: &programs, subject))
      }
      times.append(found.sorted())
    }
    let medians = times.map { Self.text($0[$0.count / 2]) }

    let entries = subject.mesh.store("load")
    for number in 0..<100 { _ = try await Servers.until { try await entries.set("\(number)", Self.value) } }
    let atRest = try await Self.slowReads(entries)
    let load = Self.load(subject, on: "hot")
    let beside = try await Self.slowReads(entries)
    load.cancel()
    await load.value

    let before = programs.map(Self.resident)
    let refused = await Self.fill(entries)
    let growth = zip(programs.map(Self.resident), before).map { Double($0 - $1) / Double(Self.limit << 20) }
    await subject.mesh.shutdown()
    let suspicions = await suspected.value
    var samples = Samples()
    for (name, found) in zip(
      ["idle_detection", "busy_detection", "idle_read_p99", "hot_key_read_p99"], times + [[atRest], [beside]])
    {
      for time in found { samples.add(Metric(name, "s"), time) }
    }
    samples.add(.falseDeaths, suspicions)
    samples.add(Metric("refused_writes", "1"), refused)
    for share in growth { samples.add(Metric("memory_per_limit", "1"), share) }
    let text = """
      a killed agent is detected after \(medians[0]) when idle, and after \(medians[1]) while 64 tasks write; \(suspicions) live agents were declared dead
      p99 read latency is \(Self.text(atRest)) when idle, and \(Self.text(beside)) while 64 tasks write one other key
      after writes of ten times the memory limit, of which \(refused) were refused, an agent uses \(Self.share(growth.max() ?? 0)) times its limit
      """
    return (samples, text)
  }

  /// Counts how often a suspect or dead member proved to be alive.
  private static func suspicions(of mesh: Mesh) async -> Int {
    var count = 0
    for await event in mesh.events { if case .recovered = event { count += 1 } }
    return count
  }

  /// Kills an agent, and starts it again. Returns how long this process took to hear of the death.
  private static func kill(
    _ agent: Int, of programs: inout [StartedProgram], _ subject: ShoalSubject
  ) async throws -> Duration {
    let id = subject.mesh.member(named: "n\(agent)")?.id
    let start = ContinuousClock.now
    programs[agent].send(SIGKILL)
    while let id, subject.mesh.member(id)?.status.isLiving == true { try await Task.sleep(for: .milliseconds(5)) }
    let time = ContinuousClock.now - start
    programs[agent].wait()
    programs[agent] = try subject.servers.launch(agent)
    try await subject.waitForCopies()
    return time
  }

  /// Changes one key, or 1,000 keys in turn, in 64 tasks until the returned task is cancelled.
  private static func load(_ subject: ShoalSubject, on key: String? = nil) -> Task<Void, Never> {
    Task {
      await withTaskGroup { group in
        for task in 0..<64 {
          group.addTask {
            var number = task
            while !Task.isCancelled {
              _ = try? await subject.mesh.store("load").set(key ?? "\(number % 1_000)", value)
              number += 31
            }
          }
        }
      }
    }
  }

  private static func slowReads(_ entries: ByteStore) async throws -> Duration {
    var times: [Duration] = []
    for number in 0..<2_000 {
      let start = ContinuousClock.now
      _ = try await entries.get("\(number % 100)")
      times.append(ContinuousClock.now - start)
    }
    return times.sorted()[times.count * 99 / 100]
  }

  /// Writes ten times as many bytes as an agent may keep. Returns how many changes were refused.
  private static func fill(_ entries: ByteStore) async -> Int {
    let count = 10 * (limit << 20) / value.count / 64
    return await withTaskGroup(of: Int.self) { group in
      for task in 0..<64 {
        group.addTask {
          var refused = 0
          for number in 0..<count {
            do { try await entries.set("\(task)-\(number)", value) } catch { refused += 1 }
          }
          return refused
        }
      }
      return await group.reduce(0, +)
    }
  }

  private static func resident(_ program: StartedProgram) -> Int {
    let pages = (try? String(contentsOfFile: "/proc/\(program.processID)/statm", encoding: .utf8))?.split(
      separator: " ")
    return (pages?.dropFirst().first.flatMap { Int($0) } ?? 0) * sysconf(Int32(_SC_PAGESIZE))
  }

  private static func share(_ value: Double) -> String { value.formatted(.number.precision(.fractionLength(2))) }
  private static func text(_ duration: Duration) -> String {
    "\((duration / .milliseconds(1)).formatted(.number.precision(.fractionLength(1)))) ms"
  }
}
#endif
