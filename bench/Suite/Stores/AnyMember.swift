#if Tools
import Synchronization

/// A connection to one member of a cluster. After an error, the next request goes to another member.
final class AnyMember: Sendable {
  private let ports: [Int]
  private let length: @Sendable ([UInt8]) -> Int?
  private let state: Mutex<(place: Int, connection: Exchange?)>

  /// - Parameters:
  ///   - first: the place of the member that gets the first request.
  ///   - length: as in `Exchange.connect`.
  init(_ ports: [Int], first: Int, length: @escaping @Sendable ([UInt8]) -> Int?) {
    (self.ports, self.length) = (ports, length)
    state = Mutex((first, nil))
  }

  /// - Parameter read: returns nil for an answer that reports a failure.
  func ask<Result>(_ request: String, read: ([UInt8]) -> Result?) async throws -> Result {
    let (place, known) = state.withLock { $0 }
    do {
      let connection = if let known { known } else { try await Exchange.connect(to: ports[place], length: length) }
      state.withLock { $0.connection = connection }
      let answer = try await connection.ask(Array(request.utf8))
      guard let result = read(answer) else { throw Exchange.Broken(description: answer.text()) }
      return result
    } catch {
      known?.close()
      state.withLock { $0 = ((place + 1) % ports.count, nil) }
      throw error
    }
  }
}
#endif
