#if Tools
import NIOCore
import NIOPosix

/// A check that passes when the service accepts a connection.
package enum TCPCheck {
  package static func run(at address: AdminAddress, timeout: Duration) async throws(CheckFailure) {
    let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(TimeAmount(timeout))
    do { try await bootstrap.connect(host: address.host, port: Int(address.port)).get().close(promise: nil) } catch {
      throw CheckFailure("the connection to \(address) failed: \(AdminHTTPTransport.reason(for: error))")
    }
  }
}
#endif
