#if Tools
import ArgumentParser
import Logging
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions

/// The options by which an agent checks the service beside it.
struct CheckOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Check the service beside this agent by a GET request; a status of 200 to 399 passes.", valueName: "url"),
    transform: { text in
      guard let page = CheckedPage(url: text) else {
        throw ValidationError("write a URL as in http://127.0.0.1:8080/health; for a password, use --check-command")
      }
      return page
    })
  var checkHttp: CheckedPage?

  @Flag(help: "Let --check-http follow redirects on the same host. Without this, every redirect passes.")
  var checkFollowRedirects = false

  @Option(
    help: ArgumentHelp(
      "Name that --check-http uses for TLS and the header Host. Default: the URL's host.", valueName: "name"),
    transform: { text in
      guard text.wholeMatch(of: /[A-Za-z0-9_.-]{1,253}/) != nil else {
        throw ValidationError("write a host name without a port, as in shop.example.com")
      }
      return text
    })
  var checkHost: String?

  @Option(
    help: ArgumentHelp("Check the service by opening a TCP connection.", valueName: "host:port"),
    transform: { text in
      guard let address = try? AdminAddress(text), address.port != 0 else {
        throw ValidationError("write a host and a port, as in 127.0.0.1:5432")
      }
      return address
    })
  var checkTcp: AdminAddress?

  @Option(
    help: ArgumentHelp("Check the service by a shell command; the exit status 0 passes.", valueName: "command"),
    transform: { text in
      guard !text.allSatisfy(\.isWhitespace) else { throw ValidationError("write a command, as in pg_isready") }
      return text
    })
  var checkCommand: String?

  @Option(
    help: ArgumentHelp("Pause between two checks, 0.05 to 3600. Default 2.", valueName: "seconds"), transform: seconds)
  var checkInterval: Duration?

  @Option(
    help: ArgumentHelp(
      "Time after which a check is stopped and has failed, 0.05 to 3600. Default 2.", valueName: "seconds"),
    transform: seconds)
  var checkTimeout: Duration?

  @Option(
    help: ArgumentHelp("Failed checks in a row after which callers avoid this member. Default 3.", valueName: "count"),
    transform: count)
  var checkFailures: Int?

  @Option(
    help: ArgumentHelp(
      "Passed checks in a row after which this member gets calls again. Default 2.", valueName: "count"),
    transform: count)
  var checkSuccesses: Int?

  @Flag(help: "Get no calls until the first check has passed.")
  var checkStartsUnavailable = false

  @Sendable private static func seconds(_ text: String) throws -> Duration {
    let seconds = try UnitParser.seconds(text)
    guard (0.05...3_600).contains(seconds) else { throw ValidationError("write 0.05 to 3600 seconds") }
    return .seconds(seconds)
  }

  @Sendable private static func count(_ text: String) throws -> Int {
    guard let count = Int(text), count > 0 else { throw ValidationError("write a whole number above 0") }
    return count
  }

  func validate() throws {
    let kinds = "--check-http, --check-tcp and --check-command"
    let checks = [checkHttp != nil, checkTcp != nil, checkCommand != nil].count { $0 }
    guard checks <= 1 else { throw ValidationError("Give only one of \(kinds); a command can combine checks.") }
    let given = [
      ("interval", checkInterval != nil), ("timeout", checkTimeout != nil), ("failures", checkFailures != nil),
      ("successes", checkSuccesses != nil), ("starts-unavailable", checkStartsUnavailable),
    ]
    if checks == 0, let (name, _) = given.first(where: \.1) {
      throw ValidationError("--check-\(name) has no effect without one of \(kinds).")
    }
    if checkHttp == nil, checkFollowRedirects || checkHost != nil {
      throw ValidationError(
        "--check-\(checkHost == nil ? "follow-redirects" : "host") has no effect without --check-http.")
    }
  }

  /// Returns nil without a check.
  func healthCheck(logger: Logger) throws -> HealthCheck? {
    let timeout = checkTimeout ?? .seconds(2)
    guard let check = try check(timeout: timeout, logger: logger) else { return nil }
    var health = HealthCheck(
      interval: checkInterval ?? .seconds(2), timeout: timeout, failuresToStepAside: checkFailures ?? 3,
      startsUnavailable: checkStartsUnavailable, check)
    (health.successesToReturn, health.isForOtherProcess) = (checkSuccesses ?? 2, true)
    return health
  }

  /// Returns a function that runs the check once, and throws why it has failed; nil without a check.
  private func check(timeout: Duration, logger: Logger) throws -> (@Sendable () async throws -> Void)? {
    if var page = checkHttp {
      page.name = checkHost ?? page.name
      let check = try HTTPCheck(page, followsRedirects: checkFollowRedirects, timeout: timeout, logger: logger)
      return { try await check.run() }
    }
    if let address = checkTcp { return { try await TCPCheck.run(at: address, timeout: timeout) } }
    if let command = checkCommand { return { try await Self.run(command) } }
    return nil
  }

  private static func run(_ command: String) async throws {
    // All members can read a command's output, so it gets none of the agent's secrets.
    let script = "exec </dev/null; unset SHOAL_KEY SHOAL_TOKEN SHOAL_SEED_HEADER SHOAL_OTLP_HEADER; \(command)"
    let (status, output) = try await PipedCommand.run(script: script, keeping: CheckFailure.quotedLimit)
    guard status == 0 else { throw CheckFailure("the command exited with status \(status)", quoting: output) }
  }
}
#endif
