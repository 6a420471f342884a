#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

struct LocksCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "locks",
    abstract: "List the cluster-wide locks, with who holds each and since when.",
    discussion: """
      TIME LEFT is the time until others can take a lock, unless its holder renews it. Needs the agent's token.

        shoal locks
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for its locks", timeout: .seconds(30)) { try await $0.locks() }
    let rows = report.locks.map { lock in
      let timeLeft = lock.timeLeft.map { "\(Int($0.rounded(.up))) s" }
      return [lock.name, lock.member, lock.sinceText, timeLeft, lock.holder].map { $0 ?? "-" }
    }
    let table = MemberTableFormatter.aligned([["LOCK", "MEMBER", "SINCE", "TIME LEFT", "HOLDER"]] + rows)
    try StandardOutput.say(report, asJSON: json, or: rows.isEmpty ? "No lock is held." : table)
  }
}

extension HeldLockReport {
  /// How a command describes itself as a holder. Its arguments are left out, since they may be secret.
  static func holder(running command: [String]) -> String {
    let program = command.first?.split(separator: "/").last ?? ""
    // Foundation's host name may wait for DNS.
    var host = [CChar](repeating: 0, count: 256)
    _ = unsafe gethostname(&host, 255)
    let name = String(decoding: host.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    return TerminalText.line("\(program), pid \(getpid()) of uid \(getuid()) on \(name)")
  }

  fileprivate var sinceText: String? { since.map { Date(timeIntervalSince1970: Double($0 / 1_000)).ISO8601Format() } }

  /// A sentence that names the holder, with a space before it; empty if nothing is known.
  var sentence: String {
    guard let sinceText else { return "" }
    return " It was taken at \(sinceText)\(member.map { " through \($0)" } ?? "")\(holder.map { " by \($0)" } ?? "")."
  }
}
#endif
