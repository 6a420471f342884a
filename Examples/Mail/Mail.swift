import Foundation
import ServiceLifecycle
import Shoal
import ShoalRecipes

/// Three mail relays that share their limits, their queue and their sessions. One is killed, and no accepted mail is
/// lost.
///
///     swift run Mail          passes on 600 mails
///     swift run Mail 5000     passes on 5,000 mails
@main
struct Mail {
  static func main() async throws {
    let arguments = CommandLine.arguments.dropFirst()
    if arguments.first == "relay" {
      try await relay(Array(arguments.dropFirst()))
    } else {
      try await Office(mailCount: arguments.first.flatMap { Int($0) } ?? 600).play()
    }
  }
}

struct Letter: Codable, Sendable {
  var sender: String?
  var recipients: [String] = []
  var text = ""
}

/// Runs a relay, until it gets SIGTERM. It takes mails over SMTP, and passes them on to another server.
func relay(_ arguments: [String]) async throws {
  // Ends this process together with the process that started it: standard input closes then, even after a kill.
  FileHandle.standardInput.readabilityHandler = { if $0.availableData.isEmpty { exit(0) } }
  let server = try await SMTPServer()
  var configuration = try configuration(arguments[0], seeds: [arguments[1]])
  configuration.tags = ["role": "relay", "smtp": "\(server.port)"]
  let destination = Int(arguments[2]) ?? 25

  let mesh = try await Mesh.start(configuration)
  let limiter = RateLimiter("mails", on: mesh, limit: 20, per: .seconds(1))
  let sessions = StickySessions("smtp", on: mesh, of: Letter.self, life: .seconds(300), tagged: ["role": "relay"])
  let queue = JobScheduler("mails", on: mesh, of: Letter.self)

  let serving = Task {
    try await server.run { line, connection in
      let words = line.split(separator: " ").map(String.init)
      switch words.first?.uppercased() {
      // Opens a session, or continues it after its relay has died. If another relay has the session now, the client
      // must go there.
      case "XSESSION" where words.count == 2:
        let session = try await sessions.open(words[1]) { Letter() }
        guard session.member == mesh.id else {
          return "421 4.3.2 continue at port \(mesh.member(session.member)?.tags["smtp"] ?? "?")"
        }
        connection.session = words[1]
        connection.letter = session.state
        return "250 \(session.state.recipients.count) recipients so far"
      case "MAIL":
        let sender = address(in: line)
        guard try await limiter.allows(sender) else {
          return "450 4.7.1 too many mails from \(sender), try again later"
        }
        connection.letter = Letter(sender: sender)
      case "RCPT":
        connection.letter.recipients.append(address(in: line))
      case "DATA":
        guard connection.letter.sender != nil, !connection.letter.recipients.isEmpty else {
          return "503 5.5.1 MAIL and RCPT first"
        }
        try await connection.send("354 end with a dot")
        connection.letter.text = try await connection.text()
        // Stores the mail in at least two processes. Only then may the relay tell the sender that it has accepted the
        // mail.
        try await queue.schedule(UUID().uuidString, connection.letter)
        connection.letter = Letter()
      default:
        return "500 5.5.2 not understood"
      }
      if let session = connection.session, try await !sessions.save(session, connection.letter) {
        return "421 4.3.2 another relay has the session"
      }
      return "250 2.0.0 done"
    }
  }
  let delivering = Task {
    await queue.run { letter, _ in try await SMTPClient.deliver(letter, to: destination) }
  }
  try await ServiceGroup(services: [mesh], gracefulShutdownSignals: [.sigterm], logger: configuration.logger).run()
  serving.cancel()
  delivering.cancel()
}

/// Returns the mail address in a line of SMTP: the text between < and >.
func address(in line: String) -> String {
  String(line.drop { $0 != "<" }.dropFirst().prefix { $0 != ">" })
}

func configuration(_ name: String, seeds: [String]) throws -> MeshConfiguration {
  let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
  var configuration = MeshConfiguration(name: name, key: key, bind: "127.0.0.1:0", seeds: seeds)
  // Two of the three relays must agree, so that only one side of a network partition delivers a mail.
  configuration.coordination.quorum = .voters(["a", "b", "c"])
  configuration.placement = PlacementConfiguration()
  configuration.placement?.storeMemoryLimit = 64 << 20
  configuration.logger.logLevel = .error
  return configuration
}
