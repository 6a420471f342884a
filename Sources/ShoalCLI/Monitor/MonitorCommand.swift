#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalCore

struct MonitorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "monitor",
    abstract: "Watch a cluster live: its health, the members in trouble and why, and events.",
    discussion: """
      On a terminal, shows a dashboard until q or Ctrl-C; press ? for a list of keys. While the agent is unreachable, \
      the dashboard is dimmed. NO_COLOR=1 turns colours off. Without a terminal, prints one line per event and exits \
      when the agent stops. The agent's HTTP API serves the same view to browsers, as in http://127.0.0.1:7947.

        shoal monitor
        shoal monitor --json | jq -r .kind
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print each event as one line of JSON.")
  var json = false

  func run() async throws {
    let signals = SignalWatch()
    if !json, Terminal.canDraw {
      var monitor = Monitor(agent: agent)
      return try await monitor.run(until: signals)
    }
    let client = try agent.client()
    let watching = Task { [json] in
      try await client.watch { event in
        if json {
          try StandardOutput.say(jsonLine(event))
        } else if let line = EventLine.text(event) {
          try StandardOutput.say(TerminalText.line(line))
        }
      }
    }
    signals.onFirst { watching.cancel() }
    do { try await watching.value } catch is CancellationError { return }
  }
}

/// Formats events as lines, for output that is not a terminal.
enum EventLine {
  /// Formats an event. Returns nil for the regular reports of status and members.
  static func text(_ event: EventReport) -> String? {
    guard event.kind != "status", event.kind != "members" else { return nil }
    let time = Date(timeIntervalSince1970: Double(event.time) / 1_000).formatted(.iso8601)
    let why = event.health.map { "\($0.levelTitle): \($0.summary)" } ?? event.why
    return "\(time)  \(fact(event))\(why.map { ": \($0)" } ?? "")"
  }

  private static func fact(_ event: EventReport) -> String {
    switch event.kind {
    case "coordinator":
      return event.coordinator.map { "\($0.name) is the coordinator, epoch \($0.epoch)" } ?? "no coordinator"
    case "updated":
      let tags = (event.member?.tags ?? [:]).sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
      return "\(event.member?.name ?? "") updated: \(tags.joined(separator: " "))"
        + (event.member?.isEligible == false ? " not eligible" : "")
    default: return [event.member?.name, event.kind].compactMap(\.self).joined(separator: " ")
    }
  }
}

/// Runs the live display on a terminal. Events, keys and answers are handled one after the other.
private struct Monitor {
  private enum Input: Sendable {
    case event(EventReport)
    /// The first connection has failed, so there is nothing to show.
    case failed(any Error)
    case lost(String)
    case keys([TerminalKeyPress])
    case explanation(MemberStatusExplanation)
    /// How a member came to its status, or why the agent does not tell.
    case why(String, of: String)
    case notice(String)
    case redraw
    case end
  }

  /// When the agent has sent nothing for this time, the monitor connects anew. An agent sends its status every second.
  private static let longestSilence = Duration.seconds(5)
  /// Pause between two attempts to reach the agent.
  private static let pause = Duration.milliseconds(250)
  /// Pause between an event and the next drawing, so that many events are drawn at once.
  private static let drawingDelay = Duration.milliseconds(50)

  private let agent: AdminOptions
  private let inputs: AsyncStream<Input>
  private let sender: AsyncStream<Input>.Continuation
  private var model: MonitorModel
  private var screen = TerminalScreenRenderer()
  private var hasTerminal = false
  private var isDrawingPlanned = false
  private var drawingTime = Duration.zero

  init(agent: AdminOptions) {
    self.agent = agent
    (inputs, sender) = AsyncStream.makeStream()
    model = MonitorModel(hasColours: (ProcessInfo.processInfo.environment["NO_COLOR"] ?? "").isEmpty)
  }

  mutating func run(until signals: SignalWatch) async throws {
    signals.onFirst { [sender] in sender.yield(.end) }
    let following = Task { [agent, sender] in await Self.follow(agent, sender) }
    // Redraws every second, since the display counts how long the agent is silent.
    let ticking = Task { [sender] in
      while (try? await Task.sleep(for: .seconds(1))) != nil { sender.yield(.redraw) }
    }
    let resizing = DispatchSource.makeSignalSource(signal: SIGWINCH, queue: .global())
    resizing.setEventHandler { [sender] in sender.yield(.redraw) }
    resizing.resume()
    defer {
      following.cancel()
      ticking.cancel()
      resizing.cancel()
      Terminal.giveBack()
    }
    for await input in inputs {
      guard try take(input) else { return }
    }
  }

  /// Passes on the agent's events, and connects anew when the connection ends. Gives up only if the first connection
  /// fails.
  private static func follow(_ agent: AdminOptions, _ sender: AsyncStream<Input>.Continuation) async {
    var hasAnswered = false
    while !Task.isCancelled {
      do {
        // Reads the token again for each connection, because an agent that restarts has another token.
        let client = try agent.client()
        try await AdminClient(
          address: client.address, token: client.token, silenceLimit: longestSilence, tls: client.tls
        ).watch { event in
          hasAnswered = true
          sender.yield(.event(event))
        }
      } catch {
        guard hasAnswered else {
          sender.yield(.failed(error))
          return
        }
        // Passes on only the first sentence of the error. The others say how to find an agent, but this agent was found
        // before.
        sender.yield(.lost("\(error)".components(separatedBy: ". ")[0]))
      }
      try? await Task.sleep(for: pause)
    }
  }

  /// Handles an input. Returns false to quit.
  private mutating func take(_ input: Input) throws -> Bool {
    switch input {
    case .event(let event):
      model.take(event, now: Self.now)
      if event.kind == "members" { explain(model.unexplained) }
      return try takeTerminal()
    case .redraw: isDrawingPlanned = false
    case .keys(let keys):
      for key in keys {
        guard let request = model.press(key) else { continue }
        guard perform(request) else { return false }
      }
    case .lost(let reason): model.lose(because: reason)
    case .explanation(let report): model.learn(report)
    case .why(let text, let member): model.show(text.components(separatedBy: "\n"), of: member)
    case .notice(let text): model.notice = text
    case .failed(let error): throw error
    case .end: return false
    }
    try draw()
    return true
  }

  private static var now: UInt64 { UInt64(max(0, Date().timeIntervalSince1970 * 1_000)) }

  // MARK: Drawing

  /// Takes over the terminal at the first event, and plans a redraw soon after each event.
  private mutating func takeTerminal() throws -> Bool {
    if !hasTerminal {
      hasTerminal = true
      try Terminal.take { [sender] keys in sender.yield(keys.map { .keys($0) } ?? .end) }
    }
    guard !isDrawingPlanned else { return true }
    isDrawingPlanned = true
    // Drawing a large cluster takes long. It gets a fifth of the time at most.
    Task { [sender, delay = max(Self.drawingDelay, drawingTime * 4)] in
      try? await Task.sleep(for: delay)
      sender.yield(.redraw)
    }
    return true
  }

  private mutating func draw() throws {
    guard hasTerminal else { return }
    model.size = Terminal.size
    let start = ContinuousClock.now
    let lines = model.lines(now: Self.now)
    drawingTime = ContinuousClock.now - start
    try screen.draw(lines, size: model.size)
  }

  // MARK: Requests to the agent

  /// Carries out what a key asks for. Returns false to quit.
  private func perform(_ request: MonitorModel.Request) -> Bool {
    switch request {
    case .quit: return false
    case .explain(let member):
      Task { [agent, sender] in sender.yield(.why(await Self.why(member, agent), of: member)) }
    case .drain(let member, let drains):
      Task { [agent, sender] in sender.yield(.notice(await Self.drain(member, drains, agent))) }
    }
    return true
  }

  /// Asks the agent since when members are in trouble, and why.
  private func explain(_ members: [String]) {
    Task { [agent, sender] in
      for member in members {
        guard let report = try? await agent.client().explanation(of: member) else { continue }
        sender.yield(.explanation(report))
      }
    }
  }

  private static func why(_ member: String, _ agent: AdminOptions) async -> String {
    do {
      let report = try await agent.client().explanation(of: member)
      return report.records.map { $0.sentences(now: report.now).joined(separator: "\n") }.joined(separator: "\n\n")
    } catch { return "\(error)" }
  }

  private static func drain(_ member: String, _ drains: Bool, _ agent: AdminOptions) async -> String {
    do {
      let report = try await agent.ask("to \(drains ? "drain" : "undrain") \(member)", timeout: .seconds(15)) {
        client in
        try await client.drain(member, timeout: drains ? DrainReport.standardTimeout / .seconds(1) : nil)
      }
      return "\(report.name) \(report.draining ? "is draining" : "is back in service")."
    } catch { return "\(error)" }
  }
}
#endif
