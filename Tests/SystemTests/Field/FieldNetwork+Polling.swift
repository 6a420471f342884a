import Foundation
import ShoalAdmin
import ShoalCore
import TestSupport
import Testing

/// Waiting for conditions, and the questions to agents that such conditions ask. None of them starts a program.
extension FieldNetwork {
  /// Repeats a check until it succeeds, and fails after 90 seconds.
  ///
  /// A slow check, such as a command whose output is tested, is repeated less often, so that it leaves the CPU to the
  /// agents.
  func until(_ sentence: String, _ condition: () throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(90)
    while case let start = ContinuousClock.now, try !condition() {
      try #require(start < end, "it did not happen that \(sentence)")
      await pause(for: min(max((.now - start) * 2, .milliseconds(50)), .milliseconds(500)))
    }
  }

  /// Waits for a time that the test case is about, such as the length of an outage.
  func pass(seconds: Int) async throws { await pause(for: .seconds(seconds)) }

  /// What the HTTP API of an agent answers, or nil if the agent does not answer or refuses.
  func report<Report: Decodable>(_ type: Report.Type, _ path: String, at name: String) -> Report? {
    let token = try? AdminTokens.read(from: "\(folder)/\(name)/.local/state/shoal/admin-7947.token").strongest
    let headers = token.map { ["Authorization": $0.bearer] } ?? [:]
    guard let answer = try? machine(name).send(.init(port: 7_947, path: path, headers: headers, seconds: 5)),
      answer.status == 200
    else { return nil }
    return try? ReportCoding.decode(type, from: Data(answer.body.utf8))
  }

  func members(at name: String) -> [MemberReport]? { report(MembersReport.self, "/v1/members", at: name)?.members }

  /// Number of members that an agent holds alive, or nil while the agent does not answer.
  func living(at name: String) -> Int? { members(at: name)?.count { $0.status == .alive } }

  /// Whether an agent has no finding, so that `shoal status` succeeds.
  func isHealthy(_ name: String) -> Bool { report(HealthReport.self, "/v1/health", at: name)?.findings.isEmpty == true }

  func election(at name: String) -> CoordinatorReport? { report(CoordinatorReport.self, "/v1/coordinator", at: name) }

  func placement(at name: String) -> PlacementReport? { report(PlacementReport.self, "/v1/placement", at: name) }
}
