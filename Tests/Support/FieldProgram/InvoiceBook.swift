import Foundation

/// What several programs have written while they had one lock.
///
/// A program appends `TOKEN begins` when it has the lock, and `TOKEN KEY` when an agent has confirmed the invoice with
/// this key, such as `00007-python`. Once the office is closed, it appends `TOKEN closed`, and writes the keys of all
/// entries to a file of its own.
package struct InvoiceBook {
  package static let ways = ["python", "curl", "shell", "swift"]

  let folder: String

  package init(folder: String) { self.folder = folder }

  /// Appends a line.
  package func note(_ token: UInt64, _ text: String) throws {
    let descriptor = unsafe open("\(folder)/book", O_WRONLY | O_APPEND | O_CREAT, 0o600)
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    try file.write(contentsOf: Data("\(token) \(text)\n".utf8))
  }

  /// The words of each line.
  private func lines() throws -> [[Substring]] {
    guard FileManager.default.fileExists(atPath: "\(folder)/book") else { return [] }
    return try String(contentsOfFile: "\(folder)/book", encoding: .utf8).split(separator: "\n").map {
      $0.split(separator: " ")
    }
  }

  /// How many invoices each program has written.
  package func counts() throws -> [Int] {
    let lines = try lines()
    return Self.ways.map { way in lines.count { $0.last?.hasSuffix("-\(way)") ?? false } }
  }

  /// The keys that a program has found after the end of all work, sorted. Nil before that.
  package func entries(seenBy way: String) -> [String]? {
    try? String(contentsOfFile: "\(folder)/\(way).seen", encoding: .utf8).split(separator: "\n").map(String.init)
      .sorted()
  }

  /// A sentence for each thing that a lock, or a store, must not allow.
  package func findings() throws -> [String] {
    let lines = try lines()
    var findings: [String] = []
    var invoices: [String] = []
    var latest: UInt64 = 0
    for number in stride(from: 0, to: lines.count, by: 2) {
      let turn = lines[number..<min(number + 2, lines.count)]
      guard let token = UInt64(turn.first?.first ?? ""), turn.map({ $0[0] }) == ["\(token)", "\(token)"],
        turn.first?.last == "begins", let entry = turn.last?.last
      else { return findings + ["two had the lock at once: \(turn)"] }
      if token <= latest { findings.append("\(entry) was written under \(token), after a holder with \(latest)") }
      latest = token
      guard entry != "closed" else { continue }
      invoices.append(String(entry))
      if Int(entry.prefix(5)) != invoices.count { findings.append("\(entry) is the invoice number \(invoices.count)") }
    }
    for way in Self.ways where entries(seenBy: way) != invoices + ["closed"] {
      findings.append("\(way) has seen other entries than were confirmed: \(entries(seenBy: way) ?? [])")
    }
    return findings
  }
}
