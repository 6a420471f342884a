import CResolver
import Foundation
import NIOPosix
import ShoalCore

/// Runs an operator's command that lists or registers members.
enum ShellCommand {
  /// The time that a command may take, unless a setting says otherwise.
  static let usualTimeout = Duration.seconds(5)

  /// - Parameter variables: added to the command's environment.
  /// - Returns: what the command has printed, and why it has failed, if it has.
  static func run(
    _ command: String, timeout: Duration, variables: KeyValuePairs<String, String> = [:]
  ) async throws -> (output: String, failure: SeedFailure?) {
    let exports = variables.map { "export \($0)=\(quoted($1)); " }.joined()
    // A command may ignore SIGTERM, because it inherits ignored signals from this process. `timeout -k 1` kills it a
    // second after that signal.
    let seconds = UInt64((timeout / .seconds(1)).rounded(.up))
    let limit = "$(command -v timeout >/dev/null && echo timeout -k 1 \(seconds))"
    let script = "\(exports)exec \(limit) sh -c \(quoted(command))"
    return try await HostResolver.threads.runIfActive { try runBlocking(script, seconds: seconds) }
  }

  private static func quoted(_ text: String) -> String {
    "'" + text.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
  }

  private static func runBlocking(_ script: String, seconds: UInt64) throws -> (output: String, failure: SeedFailure?) {
    ChildProcesses.beginWait()
    defer { ChildProcesses.endWait() }
    var output: Int32 = -1
    let process = unsafe shoal_start_shell(script, &output)
    guard process >= 0 else { throw SeedFailure("could not start the command") }
    // A command is a real process, so its time is always the system's.
    let system = SystemRuntime()
    let end = system.monotonic + .seconds(seconds + 1)
    var (bytes, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
    while bytes.count < SeedSource.answerLimit {
      // The wait is limited, because a process that the command has left behind may keep the pipe open.
      let left = end.since(system.monotonic) / 1_000_000
      var waiting = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
      guard unsafe poll(&waiting, 1, Int32(left)) > 0 else { break }
      let count = unsafe read(output, &chunk, chunk.count)
      guard count > 0 else { break }
      bytes += chunk[..<count]
    }
    close(output)
    var ending: Int32 = 0
    while unsafe waitpid(process, &ending, 0) < 0, errno == EINTR {}
    let status = ending & 0x7F == 0 ? ending >> 8 & 0xFF : 128 + ending & 0x7F
    let isLate = status == 124 || status == 137
    let reason =
      isLate
      ? "the command took over \(seconds) s; if it needs longer, raise --seed-command-timeout"
      : "the command exited with status \(status)"
    return (String(decoding: bytes, as: UTF8.self), status == 0 ? nil : SeedFailure(reason))
  }
}

/// Registers a member by an operator's command, which learns from its environment what to do.
struct ShellSeedRegistrar: SeedProvider {
  let command: String
  let cluster: String
  let timeout: Duration

  func addresses() -> [String] { [] }
  func announce(_ member: Member) async throws { try await run("announce", for: member) }
  func withdraw(_ member: Member) async throws { try await run("withdraw", for: member) }

  private func run(_ event: String, for member: Member) async throws {
    let result = try await ShellCommand.run(
      command, timeout: timeout,
      variables: [
        "MEMBER_EVENT": event, "MEMBER_NAME": member.name, "MEMBER_ADDRESS": "\(member.endpoint)",
        "MEMBER_CLUSTER": cluster,
      ])
    if let failure = result.failure { throw failure }
  }
}
