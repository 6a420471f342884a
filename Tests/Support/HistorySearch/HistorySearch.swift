import Foundation
import Histories

/// Plays histories on all cores, and prints each broken promise with the command that repeats it.
@main
struct HistorySearch {
  private static let usage = """
    usage: HistorySearch HISTORY...                  play these, such as three/settled/stop-a,wipe-b, with their timelines
           HistorySearch all STEPS [SKIP] [JOURNAL]  play all histories with this number of steps, except the first SKIP
           HistorySearch web STEPS [SKIP] [JOURNAL]  the same for the histories of a web site and its pools
           HistorySearch random FIRST COUNT [JOURNAL]  play random histories of four to eight steps, from the seed FIRST on
    A journal gets a line for each history. A later run skips those that have passed.
    """

  static func main() async throws {
    let words = Array(CommandLine.arguments.dropFirst())
    let numbers = words.dropFirst().prefix { UInt64($0) != nil }.compactMap { UInt64($0) }
    let journal = words.dropFirst(1 + numbers.count).first
    let hasPassed: Bool
    if words.first == "all" || words.first == "web", (1...2).contains(numbers.count), (1...4).contains(numbers[0]) {
      let length = Int(numbers[0])
      let all: [any PlayableHistory] = words[0] == "web" ? WebHistory.all(length: length) : History.all(length: length)
      let histories = all.dropFirst(Int(clamping: numbers.dropFirst().first ?? 0))
      hasPassed = try await search(Array(histories), journal: journal)
    } else if words.first == "random", numbers.count == 2 {
      hasPassed = try await search((0..<numbers[1]).map { History.random(seed: numbers[0] &+ $0) }, journal: journal)
    } else if case let histories = words.compactMap(history), !words.isEmpty, histories.count == words.count {
      hasPassed = await show(histories)
    } else {
      FileHandle.standardError.write(Data((usage + "\n").utf8))
      exit(64)
    }
    exit(hasPassed ? 0 : 1)
  }

  private static func show(_ histories: [any PlayableHistory]) async -> Bool {
    var hasPassed = true
    for history in histories {
      let (breach, timeline) = await history.play()
      say((timeline + ["\(history): \(breach?.description ?? "passed")"]).joined(separator: "\n"))
      if breach != nil { hasPassed = false }
    }
    return hasPassed
  }

  private static func search(_ histories: [any PlayableHistory], journal path: String?) async throws -> Bool {
    let journal = try path.map(Journal.init)
    var waiting = histories.filter { journal?.passed.contains($0.description) != true }[...]
    say("\(histories.count) histories, of which \(histories.count - waiting.count) have passed before")
    var breaches: [Breach.Promise: Int] = [:]
    try await withThrowingTaskGroup(of: (any PlayableHistory, Breach?).self) { group in
      func playNext() {
        if let history = waiting.popFirst() { group.addTask { (history, await history.play().breach) } }
      }
      for _ in 0..<ProcessInfo.processInfo.activeProcessorCount { playNext() }
      for try await (history, breach) in group {
        playNext()
        try journal?.note(history, hasPassed: breach == nil)
        guard let breach else { continue }
        breaches[breach.promise, default: 0] += 1
        say("\(history.command)   # \(breach)")
      }
    }
    for promise in Breach.Promise.allCases {
      if let count = breaches[promise] { say("\(count) histories break the promise: \(promise.rawValue)") }
    }
    let failed = breaches.values.reduce(0, +)
    say("\(histories.count - failed) passed, \(failed) failed")
    return failed == 0
  }

  private static func say(_ line: String) { FileHandle.standardOutput.write(Data((line + "\n").utf8)) }
}

/// A file with the outcomes of the histories that were played, by which an interrupted search resumes.
private struct Journal {
  let passed: Set<String>
  private let file: FileHandle

  init(path: String) throws {
    if !FileManager.default.fileExists(atPath: path) { try Data().write(to: URL(fileURLWithPath: path)) }
    file = try FileHandle(forUpdating: URL(fileURLWithPath: path))
    let lines = String(decoding: try file.readToEnd() ?? Data(), as: UTF8.self).split(separator: "\n")
    passed = Set(lines.filter { $0.hasSuffix(" passed") }.map { String($0.dropLast(" passed".count)) })
  }

  func note(_ history: any PlayableHistory, hasPassed: Bool) throws {
    try file.write(contentsOf: Data("\(history) \(hasPassed ? "passed" : "failed")\n".utf8))
  }
}
