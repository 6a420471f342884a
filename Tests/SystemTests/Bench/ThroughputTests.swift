import Programs
import ShoalBench
import TestSupport
import Testing

/// Tests that keep all cores busy. `make test` runs them alone, after all others.
@Suite(.serialized) enum LoadTests {}

extension LoadTests {
  /// Short runs of the benchmarks that make as many calls as they can.
  @Suite struct ThroughputTests {
    @Test(
      "messages, requests and broadcasts are measured beside SwiftNIO over TLS, and a stalled reader's bounds are kept")
    func message() async throws {
      let report = try await onOwnThread { try measureMessages(rounds: 1, seconds: 0.1) }
      for name in [
        "messages_per_second_100", "messages_per_second_65536", "request_p50_1", "task_request_p50_1", "request_p99_64",
      ] {
        #expect(try #require(report.metrics[name]?.p50) > 0)
        #expect(try #require(report.metrics["tls_\(name)"]?.p50) > 0)
        #expect(try #require(report.metrics["\(name)_over_tls"]?.p50) > 0)
      }
      #expect(try #require(report.metrics["broadcast_50"]?.p50) > 0)
      #expect(try #require(report.metrics["stalled_sender_bytes"]?.p50) <= 8_388_608)
      #expect(try #require(report.metrics["stalled_receiver_bytes"]?.p50) <= 1_048_576)
    }

    @Test("calls of actors are measured beside plain calls and requests")
    func actors() async throws {
      let program = try await onOwnThread {
        try Children.run(
          BuiltPrograms.path(of: "shoal-bench"), ["actor", "--rounds", "1", "--actors", "20", "--json", "-"])
      }
      let report = try Report(program.output, name: program.errors)
      for name in [
        "plain_call", "local_call", "request", "remote_call", "remote_call_per_request", "wake",
        "longest_call_in_leave",
      ] {
        #expect(try #require(report.metrics[name]?.p50) > 0)
      }
    }

    #if os(Linux)
    @Test("HTTP is measured with wrk, and 1,000 clients are served without a refusal")
    func api() async throws {
      let program = try await onOwnThread {
        try Children.run(BuiltPrograms.path(of: "shoal-bench"), ["api", "--seconds", "1", "--json", "-"])
      }
      let report = try Report(program.output, name: program.errors)
      let calls = ["writes", "owner_writes", "burst", "reads", "owner_reads", "picks"]
      for name in calls.map({ "shoal_http_\($0)" }) + ["hummingbird_http_empty", "nio_http_empty"] {
        #expect(try #require(report.metrics[name]?.p50) > 0)
        #expect(report.metrics["\(name)_failures"]?.max == 0)
      }
    }
    #endif
  }
}
