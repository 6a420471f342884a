import Foundation
import TestSupport
import Testing

/// A section of the manual, as the steps that an operator takes.
///
/// Each `sh` block is a step, and its first line names the machines, as in `# On db-1 and db-2`. A `text` block is the
/// output of the step before it.
struct Procedure {
  /// One block of commands.
  struct Step {
    /// The place among the section's `sh` blocks, from 1.
    let number: Int
    var hosts: [String]
    /// The `yaml` block before the commands, which the operator saves first.
    let settings: String?
    var script: String
    /// What the page shows as the output. Each line must occur in the real output, and `…` stands for omitted text.
    var output: String?

    /// Whether the step only looks at the cluster, so that it can be repeated until the cluster has settled.
    var isQuery: Bool {
      let query = /(kubectl exec \S+ -- )?shoal (status|members|why|placement|stores|recover$)/
      return script.split(separator: "\n").allSatisfy { $0.prefixMatch(of: query) != nil }
    }

    /// The first line of the page's output that the real output lacks; nil if it has all of them, in their order.
    func missingLine(in real: String) -> String? {
      var rest = Self.fixedWording(of: real)[...]
      for line in (output ?? "").split(whereSeparator: { $0 == "\n" || $0 == "…" }) {
        let wording = Self.fixedWording(of: String(line))
        guard let found = rest.firstRange(of: wording) else { return String(line) }
        rest = rest[found.upperBound...]
      }
      return nil
    }

    /// Leaves out what differs between two runs. Names, addresses and the counts of members and entries stay.
    private static func fixedWording(of text: String) -> String {
      text.replacing(/\d{4}-\d\d-\d\d[T ][\d:.]+(Z| UTC)/, with: "TIME")
        .replacing(/(\d+ min )?[\d.]+ m?s ago|lasted [\d.]+ m?s/, with: "DURATION")
        .replacing(/\b[0-9a-f]{8,}\b/.wordBoundaryKind(.simple), with: "ID")
        .replacing(/\d+ bytes/, with: "SIZE")
        // Any server can win the election, and any member can be the first to notice a crash.
        .replacing("coordinator,voter", with: "voter")
        .replacing(/(Suspected by|Evidence:|Declared dead by this agent:) [^.]+\./) { "\($0.1) …" }
        .split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
  }

  let heading: String
  private(set) var steps: [Step] = []

  /// Reads the section with this heading, without its subsections.
  ///
  /// - Parameter page: the name of a page in `docs/operations`.
  init(_ heading: String, in page: String) throws {
    self.heading = heading
    let section = try #require(try Self.sections(of: page)[heading], "\(page) has no section \(heading)")
    var settings: String?
    for block in section.matches(of: /```(\w+)\n([\s\S]*?)```/) {
      switch block.1 {
      case "yaml": settings = String(block.2)
      case "sh":
        let place = try #require(block.2.prefixMatch(of: /# On (.+)\n/), "\(heading): a block names no machine")
        steps.append(
          Step(
            number: steps.count + 1, hosts: place.1.split(separator: #/, | and /#).map(String.init),
            settings: settings.take(), script: String(block.2[place.range.upperBound...])))
      case "text":
        try #require(steps.last.map { $0.output == nil } == true, "\(heading): an output follows no commands")
        steps[steps.count - 1].output = String(block.2)
      default: break
      }
    }
  }

  /// The text of each section and subsection of a page in `docs/operations`, by its heading.
  static func sections(of page: String) throws -> [String: String] {
    let text = try String(contentsOfFile: "\(FieldNetwork.project)/docs/operations/\(page).md", encoding: .utf8)
    let sections = text.split(separator: /\n#{2,3}\s/).map { (String($0.prefix { $0 != "\n" }), String($0)) }
    return Dictionary(sections, uniquingKeysWith: +)
  }

  /// Takes all steps, and compares their output with the page. A query is repeated until it matches, for up to 90 s.
  ///
  /// - Parameters:
  ///   - prepare: is called before each step. It does what the page says in prose, and may change the step.
  ///   - run: runs a step on one machine, and returns its output.
  func perform(
    prepare: (inout Step) async throws -> Void, run: (Step, _ host: String) async throws -> FieldNetwork.Answer
  ) async throws {
    try #require(!steps.isEmpty, "\(heading) has no commands")
    for var step in steps {
      try await prepare(&step)
      let end = ContinuousClock.now + .seconds(90)
      for host in step.hosts {
        var answer = try await run(step, host)
        while step.isQuery, step.missingLine(in: answer.text) != nil, ContinuousClock.now < end {
          await pause(for: .milliseconds(200))
          answer = try await run(step, host)
        }
        let (missing, place) = (step.missingLine(in: answer.text), "\(heading), block \(step.number), on \(host)")
        // `shoal status` exits with 1 when it has a finding to show.
        try #require(step.isQuery || answer.isSuccess, "\(place):\n\(step.script)\n\(answer.text)")
        try #require(missing == nil, "\(place) printed:\n\(answer.text)")
      }
    }
  }
}
