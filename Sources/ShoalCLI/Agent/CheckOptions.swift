#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin
import ShoalOptions

/// The options by which an agent checks the service beside it.
struct CheckOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Check the service beside this agent by a GET request; a status of 200 to 399 passes.", valueName: "url"),
    transform: { text in
      guard let check = ServiceCheck(url: text) else {
        throw ValidationError("write a URL as in http://127.0.0.1:8080/health; for a password, use --check-command")
      }
      return check
    })
  var checkHttp: ServiceCheck?

  @Option(
    help: ArgumentHelp("Check the service by opening a TCP connection.", valueName: "host:port"),
    transform: { text in
      guard let address = try? AdminAddress(text), address.port != 0 else {
        throw ValidationError("write a host and a port, as in 127.0.0.1:5432")
      }
      return ServiceCheck.tcp(address)
    })
  var checkTcp: ServiceCheck?

  @Option(
    help: ArgumentHelp("Check the service by a shell command; the exit status 0 passes.", valueName: "command"),
    transform: { text in
      guard !text.allSatisfy(\.isWhitespace) else { throw ValidationError("write a command, as in pg_isready") }
      return ServiceCheck.command(text)
    })
  var checkCommand: ServiceCheck?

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

  private var checks: [ServiceCheck] { [checkHttp, checkTcp, checkCommand].compactMap(\.self) }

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
    guard checks.count <= 1 else { throw ValidationError("Give only one of \(kinds); a command can combine checks.") }
    let given = [
      ("interval", checkInterval != nil), ("timeout", checkTimeout != nil), ("failures", checkFailures != nil),
      ("successes", checkSuccesses != nil), ("starts-unavailable", checkStartsUnavailable),
    ]
    if checks.isEmpty, let (name, _) = given.first(where: \.1) {
      throw ValidationError("--check-\(name) has no effect without one of \(kinds).")
    }
  }

  /// Returns nil without a check.
  func healthCheck() throws -> HealthCheck? {
    guard let check = checks.first else { return nil }
    let timeout = checkTimeout ?? .seconds(2)
    var health = HealthCheck(
      interval: checkInterval ?? .seconds(2), timeout: timeout, failuresToStepAside: checkFailures ?? 3,
      startsUnavailable: checkStartsUnavailable, try check.prepare(timeout: timeout))
    (health.successesToReturn, health.isForOtherProcess) = (checkSuccesses ?? 2, true)
    return health
  }
}
#endif
