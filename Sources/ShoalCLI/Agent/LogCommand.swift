#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin

struct LogCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "log",
    abstract: "Switch the debug log topics of a running agent on or off.",
    discussion: """
      The named topics are switched on, and all others off. The lines go to the agent's own log, whatever its log \
      level. Without a topic, shows which topics are on.

        shoal log probes gossip
        shoal log off
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(
    help: ArgumentHelp("\(DebugLogTopicsReport.allTopics), all or off.", valueName: "topic"), transform: Self.topics)
  var topics: [[LogTopic]] = []

  @Flag(help: "Print JSON.")
  var json = false

  @Sendable private static func topics(in word: String) throws -> [LogTopic] {
    try word.lowercased().split(separator: ",").flatMap { name -> [LogTopic] in
      if let topic = LogTopic(rawValue: String(name)) { return [topic] }
      guard name == "all" || name == "off" else {
        throw ValidationError("write \(DebugLogTopicsReport.allTopics), all or off")
      }
      return name == "all" ? LogTopic.allCases : []
    }
  }

  func run() async throws {
    let report = try await agent.ask("to change its log", timeout: .seconds(5)) {
      try await $0.log(topics.isEmpty ? nil : topics.flatMap(\.self))
    }
    let names = report.topics.isEmpty ? "no topics" : report.topics.joined(separator: ", ")
    try StandardOutput.say(report, asJSON: json, or: "\(report.name) logs \(names).")
  }
}
#endif
