import Shoal
import ShoalAdmin
import ShoalRecipes
import ShoalTesting
import Testing

struct JobTextTests {
  private static let valid = [
    "0", "-0.0", "1e2", "1E+400", "10.0", "true", " null\n", #""""#, #""\"\\\/\b\f\n\r\t\u00e9\ud83d\ude00 é""#, "[]",
    "{ }",
    "[ 1 , [ ] , { } ]", #"{"a":{"b":[1,{"c":"]}"}]},"a":2}"#, "{\"\u{E9}\":1,\"e\u{301}\":2}",
    "1461501637330902918203684832716283019655932542976", nested(128),
  ]

  private static func nested(_ depth: Int) -> String {
    String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
  }

  @Test(
    "what RFC 8259 does not allow is refused",
    arguments: [
      "", " ", "01", "1.", ".5", "-", "1e", "+1", "tru", "truex", "NaN", "1 2", "[", "]", "[1,]", "[,1]", "[1 2]",
      "[1}", "{1:2}",
      #"{"a"}"#, #"{"a":}"#, #"{"a":1,}"#, #"{"a":1]"#, "\"", "\"\n\"", #""\x""#, #""\u12""#, #""\u+123""#,
      #""\ud83d""#,
      #""\ude00""#, #""\ud83d\u0041""#, #"1,"interval":5"#, "-true", "1e\"", nested(129), nested(100_000),
    ].enumerated().map { Sample(id: $0, text: $1) })
  private func invalid(sample: Sample) {
    #expect(throws: ValidatedJobJSON.Invalid.self) { try ValidatedJobJSON(Array(sample.text.utf8)) }
  }

  private struct Sample: CustomTestStringConvertible {
    let id: Int
    let text: String
    var testDescription: String { "\(id): \(text.prefix(20))" }
  }

  @Test("bytes that are not UTF-8 are refused")
  func encoding() { #expect(throws: ValidatedJobJSON.Invalid.self) { try ValidatedJobJSON([0x22, 0xFF, 0x22]) } }

  @Test("a worker gets the bytes that were planned, also in later runs", arguments: [nil, Duration.seconds(5)])
  func kept(interval: Duration?) async throws {
    try await TestCluster.run(members: 1) { cluster in
      let jobs = JobScheduler("list", on: cluster[0], of: ValidatedJobJSON.self)
      let dispatcher = JobDispatcher(jobs)
      for text in Self.valid {
        try await jobs.schedule("one", try ValidatedJobJSON(Array(text.utf8)), every: interval)
        let taken = try #require(try await dispatcher.take(for: .seconds(60), waiting: .seconds(60)))
        #expect(taken.job.bytes == Array(text.utf8))
        // Planning a repeated job again changes nothing, so its worker keeps it.
        if interval != nil { try await jobs.schedule("one", taken.job, every: interval) }
        #expect(try await jobs.finish("one", taken.token))
      }
    }
  }

  @Test("Swift programs and other programs read each other's jobs")
  func shared() async throws {
    try await TestCluster.run(members: 1) { cluster in
      let typed = JobScheduler("list", on: cluster[0], of: [String: Int].self)
      let raw = JobScheduler("list", on: cluster[0], of: ValidatedJobJSON.self)
      try await typed.schedule("one", ["a": 1], every: .seconds(5))
      let first = try #require(try await JobDispatcher(raw).take(for: .seconds(60), waiting: .seconds(60)))
      #expect(first.job.bytes == Array(#"{"a":1}"#.utf8))
      #expect(try await raw.finish("one", first.token))
      #expect(try await JobDispatcher(typed).take(for: .seconds(60), waiting: .seconds(60))?.job == ["a": 1])
    }
  }
}
