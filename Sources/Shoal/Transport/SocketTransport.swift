import NIOCore
import NIOPosix
import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The default transport: UDP for datagrams and TCP for streams, on one port number.
public struct SocketTransport: Transport {
  /// The largest number of ports that are tried when port 0 is configured. Another port is tried when the number that
  /// TCP got is in use for UDP.
  private static let attempts = 32

  private let kinds: [SocketKind]

  /// Creates the transport. Its sockets are opened when a member or client starts.
  public init() { kinds = [.server, .datagrams] }

  init(only kind: SocketKind) { kinds = [kind] }

  public func open(_ context: TransportContext) async throws -> any TransportPort {
    guard ClientBootstrap(validatingGroup: context.eventLoop) != nil else {
      throw MeshError(
        .invalidConfiguration,
        "sockets need an event loop of NIOPosix; give one, or in a TestCluster wrap the given configuration.transport")
    }
    guard let address = context.address else { return NodeSocketSet(context.reporter) }
    var attemptsLeft = address.port == 0 ? Self.attempts : 1
    while true {
      let port = NodeSocketSet(context.reporter)
      var bound = address
      for kind in kinds {
        do { bound = try await port.bind(kind, to: bound) } catch {
          try? await context.eventLoop.flatSubmit { port.close() }.get()
          attemptsLeft -= 1
          guard kind == .datagrams, attemptsLeft > 0 else {
            throw Self.describe(error, endpoint: bound, transport: kind.name)
          }
          break
        }
        if kind == kinds.last { return port }
      }
    }
  }

  private static func describe(_ error: any Error, endpoint: Endpoint, transport: String) -> MeshError {
    if let error = error as? MeshError { return error }
    guard let code = (error as? IOError)?.errnoCode else {
      return MeshError(.addressUnavailable, "cannot bind \(endpoint): \(error)")
    }
    switch code {
    case EADDRINUSE:
      return MeshError(
        .portInUse,
        "\(transport) port \(endpoint.port) of \(endpoint.host) is in use; stop the other process, or bind another port"
      )
    case EADDRNOTAVAIL:
      return MeshError(
        .addressUnavailable, "\(endpoint.host) is not an address of this machine; bind one that is, or 0.0.0.0")
    case EACCES:
      return MeshError(.addressUnavailable, "port \(endpoint.port) needs privileges that this process lacks")
    default: return MeshError(.addressUnavailable, "cannot bind \(endpoint): \(error)")
    }
  }
}

extension Transport where Self == SocketTransport {
  /// UDP for datagrams and TCP for streams. The default.
  public static var sockets: SocketTransport { SocketTransport() }
}
