#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct ListenCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "listen",
    abstract: "Print the messages that an agent receives, one line each, until Ctrl-C.",
    discussion: """
      Shows messages that are sent from now on, by shoal send or as raw bytes by any program. Except with --json, \
      unprintable characters are escaped. A slow reader loses the oldest messages and is told how many. Needs the \
      agent's token.

        shoal listen
        shoal listen --topic prices --topic orders
        shoal listen --topic 'orders.*' --topic 'alarms.>'
        shoal listen --json | jq -r .text
      """)

  @OptionGroup var agent: AdminOptions

  @Option(
    name: .customLong("topic"), parsing: .singleValue,
    help:
      "Subscribe to this pub/sub topic instead; repeatable, up to 16 times. Between dots, * matches one part of a name, and a final > one or more."
  )
  var topics: [String] = []

  @Flag(help: "Take * and > in --topic as ordinary characters.")
  var exact = false

  @OptionGroup var topicOptions: TopicOptions

  @Flag(help: "Also print what programs broadcast or publish through this agent.")
  var local = false

  @Flag(help: "Print each message as one line of JSON.")
  var json = false

  func validate() throws {
    try topicOptions.require(hasTopic: !topics.isEmpty)
  }

  func run() async throws {
    let signals = SignalWatch()
    let client = try agent.client()
    let topics = topics.map {
      exact ? Topic($0, order: topicOptions.order) : Topic(matching: $0, order: topicOptions.order)
    }
    for topic in topics where !exact && !topic.isFilter && topic.name.contains(where: "*>".contains) {
      StandardError.hint(
        "\(topic.name.debugDescription) is taken as a plain name. A wildcard stands alone between dots, and > comes last."
      )
    }
    let listening = Task { [json, local] in
      try await client.listen(to: topics, hearsLocal: local) { report in try Self.show(report, json: json) }
    }
    signals.onFirst { listening.cancel() }
    StandardError.hint("Listening at \(client.address); press Ctrl-C to stop.")
    do {
      try await listening.value
    } catch is CancellationError {
      return
    } catch let error as AdminError {
      throw agent.explained(error, asking: "for its messages", of: client)
    }
  }

  private static func show(_ report: ReceivedMessageReport, json: Bool) throws {
    guard !json else { return try StandardOutput.say(jsonLine(report)) }
    if report.lost > 0 {
      StandardError.say("\(report.lost) messages were dropped, because they arrived faster than they were read.")
    }
    if report.missed > 0 {
      StandardError.say("The agent may have missed publications before this one.")
    }
    if let broken = report.orderBroken {
      StandardError.say(
        "The agent fell behind on totally ordered topics after \(broken), and resumes at the latest publication.")
    }
    let topic = report.topic.map { " [\(TerminalText.line($0))]" } ?? ""
    let cut = report.bytes > ReceivedMessageReport.textLimit ? " … (\(report.bytes) bytes)" : ""
    try StandardOutput.say(
      "\(time(report.time)) \(report.sender.label)\(topic): \(TerminalText.line(report.text))\(cut)")
  }

  /// Formats a time as in the agent's log: `12:00:00.250Z`.
  private static func time(_ milliseconds: UInt64) -> String {
    let date = Date(timeIntervalSince1970: Double(milliseconds) / 1_000)
    return date.formatted(.iso8601.time(includingFractionalSeconds: true)) + "Z"
  }
}
#endif
