import Foundation
import Programs

/// A process that keeps a network namespace alive, and makes HTTP requests from inside it.
///
/// A test cannot enter a namespace itself. Starting a program there for each poll would take the CPU time that the
/// agents need to answer probes.
final class FieldMachine {
  /// Prints a line when it runs, and then answers each line of JSON with another. It ends with its input.
  private static let relay = """
    import sys
    print(flush=True)
    for line in sys.stdin.buffer:
        import http.client, json
        request = json.loads(line)
        connection = http.client.HTTPConnection('127.0.0.1', request['port'], timeout=request['seconds'])
        try:
            body = request['body'].encode() or None
            connection.request('POST' if body else 'GET', request['path'], body, request['headers'])
            answer = connection.getresponse()
            status, body = answer.status, answer.read().decode(errors='replace')
        except (OSError, http.client.HTTPException) as error:
            status, body = 0, repr(error)
        connection.close()
        print(json.dumps({'status': status, 'body': body}), flush=True)
    """

  /// A GET request to a port of 127.0.0.1, or a POST if it has a body.
  struct Request: Encodable {
    let port: Int
    let path: String
    var headers: [String: String] = [:]
    var body = ""
    /// Limit for each wait for the server.
    let seconds: Int
  }

  struct Answer: Decodable {
    /// The HTTP status, or 0 without an answer. The body then says why.
    let status: Int
    let body: String
  }

  private struct Ended: Error, CustomStringConvertible {
    let description = "the process that holds a network namespace has ended; are python3 and nsenter installed?"
  }

  private let program: StartedProgram
  private let (input, output) = (StartedProgram.makePipe(), StartedProgram.makePipe())

  /// Returns when the namespace exists.
  ///
  /// - Parameter entering: a command that runs its further arguments in a new namespace. Empty for this process's own.
  init(entering: [String]) throws {
    // Otherwise the tests would end when they write to a process that has ended.
    signal(SIGPIPE, SIG_IGN)
    program = try StartedProgram(
      ["/usr/bin/env"] + entering + ["python3", "-I", "-S", "-c", Self.relay], environment: ["PATH": FieldNetwork.path],
      input: .handle(input.fileHandleForReading), output: .handle(output.fileHandleForWriting), errors: .inherited)
    try input.fileHandleForReading.close()
    try output.fileHandleForWriting.close()
    _ = try readLine()
  }

  deinit {
    program.killGroup()
    program.wait()
  }

  var processID: Int32 { program.processID }

  /// A command that runs its further arguments on this machine.
  var inside: [String] { ["nsenter", "--target", "\(processID)", "--user", "--net", "--preserve-credentials"] }

  func send(_ request: Request) throws -> Answer {
    try input.fileHandleForWriting.write(contentsOf: JSONEncoder().encode(request) + [0x0A])
    return try JSONDecoder().decode(Answer.self, from: try readLine())
  }

  private func readLine() throws -> Data {
    var line = Data()
    while line.last != 0x0A {
      let bytes = output.fileHandleForReading.availableData
      guard !bytes.isEmpty else { throw Ended() }
      line += bytes
    }
    return line
  }
}
